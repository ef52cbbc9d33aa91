//go:build integration

package web

import (
	"testing"
)

func TestMembersTeamsAndRoles(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.owner.submit(acme+"/teams", "name", "platform").has(200, "No members yet").find(`/teams/(\w+)/delete`)
	team := acme + "/teams/" + id
	who, err := f.Authenticate(t.Context(), f.owner.post(acme+"/members/create", "name", "reviewer", "days", "7", "teams", id).find(`<pre>(.+)</pre>`))
	f.ok(err)
	user, member := f.signIn(who), f.owner.get(team).find(`name="member" value="(\w+)"`)
	grant := []string{"holder", id, "role", "reader", "project", f.org.Project}
	for _, step := range []struct {
		path   string
		fields []string
		status int // of the stack's page for the user afterwards
	}{
		{acme + "/roles/grant", grant, 200},
		{team + "/remove", []string{"member", member}, 404},
		{team + "/add", []string{"member", member}, 200},
		{acme + "/roles/revoke", grant, 404},
		{acme + "/roles/grant", grant, 200},
		{acme + "/members/" + member + "/remove", nil, 404},
	} {
		f.owner.submit(step.path, step.fields...).has(200)
		user.get(network).has(step.status)
	}
	f.owner.submit(acme+"/members/invite", "email", "new@example.com", "teams", id).has(200, "new@example.com", "Invited", team)
	f.owner.submit(team+"/group", "group", "sre").has(200, `value="sre"`)
	f.owner.submit(team + "/delete").has(200).lacks(id)
	f.owner.get(acme+"/audit").has(200, "team:delete")
	f.owner.get(acme+"/audit?q=DELETE+platform").has(200, "team:delete").lacks("team:create")
	f.owner.get(acme + "/audit?after=2").has(200).lacks("team:delete")
}

func TestTokenForms(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	team := f.owner.get(acme + "/tokens").find(`value="(team_\w+)"`)
	for owner, detail := range map[string]string{f.owner.who.ID: "Acts as you", team: "of owners", f.org.ID + ":planner": "planner role"} {
		token := f.owner.post(acme+"/tokens", "owner", owner, "description", "deploy", "days", "1").has(200, "deploy", "assize login https://example.com").find(`<pre>(.+)</pre>`)
		f.ok(f.Authenticate(t.Context(), token))
		f.owner.submit(f.owner.get(acme+"/tokens").has(200, "deploy", "by admin", detail).lacks(token).find(`action="([^"]+/revoke)"`))
		if _, err := f.Authenticate(t.Context(), token); err == nil {
			t.Errorf("the revoked token of %s still works", owner)
		}
	}
}
