package web

import (
	"testing"

	"github.com/assize-iac/assize/internal/identity"
)

func TestDescribeEntry(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		action string
		detail map[string]string
		want   string
	}{
		{"stack:change", map[string]string{"name": "new", "was": "old"}, "ada renamed stack old to new."},
		{"stack:change", map[string]string{"name": "{was}"}, "ada saved stack {was}."},
		{"stack:change", map[string]string{"name": "app", "project": "prj_1", "settings": "description, tool"},
			"ada moved stack app to project prj_1 and changed description, tool of stack app."},
		{"stack:change", map[string]string{"name": "app", "settings": "agent-pool-id, auto-apply, description", "settings.agent-pool-id": "stk_2", "settings.auto-apply": "false"},
			"ada changed the settings of stack app: agent-pool-id to dns, auto-apply to off, description."},
		{"token:create", map[string]string{"description": "CI", "owner": "acme", "role": "reader", "permissions": "+run:apply"}, "ada created token CI for acme as reader +run:apply."},
		{"ssh_key:delete", map[string]string{"name": "deploy"}, "ada deleted SSH key deploy."},
		{"team:add_member", map[string]string{"name": "sre", "user": "usr_1"}, "ada added grace to team sre."},
		{"team:remove_member", map[string]string{"name": "sre", "user": "usr_gone"}, "ada removed usr_gone from team sre."},
		{"variable:create", map[string]string{"key": "region", "set": "vset_1"}, "ada created variable region in variable set aws."},
		{"variable_set:apply", map[string]string{"name": "aws", "to": "stk_1 stk_2"}, "ada applied variable set aws to app, dns."},
		{"state:write", map[string]string{"name": "app", "serial": "4"}, "ada wrote state serial 4 of stack app."},
		{"team:change", map[string]string{"name": "sre", "now": "ops"}, "ada renamed team sre to ops."},
		{"team:change", map[string]string{"name": "sre", "now": "sre", "group": "admins"}, "ada changed team sre."},
		{"team:change", map[string]string{"name": "sre", "group": "admins"}, "ada mapped group admins to team sre."},
		{"team:change", map[string]string{"name": "sre"}, "ada removed the group of team sre."},
		{"variable:change", map[string]string{"key": "a", "now": "b", "set": "vset_1"}, "ada changed variable a in variable set aws and renamed it to b."},
		{"variable:delete", map[string]string{"key": "a", "repository": "acme/app"}, "ada deleted variable a in repository acme/app."},
		{"agent_pool:delete", nil, "ada deleted an agent pool."},
		{"user:sign_in", nil, "ada signed in."},
	} {
		e := identity.Entry{Principal: identity.Principal{Kind: identity.Person, Name: "ada"}, Action: tc.action, Outcome: "done", Detail: tc.detail}
		if got := describeEntry(e, map[string]string{"usr_1": "grace", "vset_1": "aws", "stk_1": "app", "stk_2": "dns"}); got.Sentence != tc.want || got.Result != "" {
			t.Errorf("%s: got %q, %q; want %q", tc.action, got.Sentence, got.Result, tc.want)
		}
	}
}
