//go:build integration

package tfc

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// An operation is a request that needs one of HCP Terraform's documented permissions.
type operation struct{ name, route, body string }

// accessFixture is an organisation with one team whose access is tried.
type accessFixture struct {
	server
	t                                *testing.T
	owner, org, team, project, stack string
}

func (f accessFixture) create(path, kind string, attributes map[string]any, relations map[string][2]string) string {
	f.t.Helper()
	return f.expectStatus(f.t, http.StatusCreated, f.owner, "POST", "/api/v2/"+path, jsonDocument(kind, attributes, relations)).id(f.t)
}

func withName(name string) map[string]any { return map[string]any{"name": name} }

func newAccessFixture(t *testing.T, s server, name string) accessFixture {
	f := accessFixture{server: s, t: t, owner: s.userToken(t, name), org: "organizations/" + name}
	s.createOrganisation(t, f.owner, name)
	f.team, f.project = f.create(f.org+"/teams", "teams", withName("tried"), nil), f.create(f.org+"/projects", "projects", withName("retail"), nil)
	f.stack = s.remoteWorkspace(t, f.owner, name)
	s.expectStatus(t, http.StatusOK, f.owner, "PATCH", "/api/v2/workspaces/"+f.stack, jsonDocument("workspaces", nil, map[string][2]string{"project": {"projects", f.project}}))
	return f
}

func (f accessFixture) stackOperations() []operation {
	w, state := "workspaces/"+f.stack, `{"version":4,"serial":1,"lineage":"l"}`
	write := versionOf(1, state, `,"state":"`+base64.StdEncoding.EncodeToString([]byte(state))+`"`)
	f.expectStatus(f.t, http.StatusOK, f.owner, "POST", "/api/v2/"+w+"/actions/lock", "{}")
	version := f.expectStatus(f.t, http.StatusCreated, f.owner, "POST", "/api/v2/"+w+"/state-versions", write)
	_, download, _ := strings.Cut(textAttribute(f.t, version, "hosted-state-download-url"), "/api/v2/")
	policies := f.create(f.org+"/policy-sets", "policy-sets", map[string]any{"name": "all", "kind": "opa", "global": true}, nil)
	upload := f.expectStatus(f.t, http.StatusCreated, f.owner, "POST", "/api/v2/policy-sets/"+policies+"/versions", "").uploadPath(f.t)
	f.expectStatus(f.t, http.StatusOK, "", "PUT", upload, packArchive(f.t, map[string]string{"p.rego": "package main\ndeny contains \"no\" if false\n"}))
	run := f.create("runs", "runs", nil, map[string][2]string{"workspace": {"workspaces", f.stack}})
	other := f.create(f.org+"/teams", "teams", withName("other"), nil)

	return []operation{
		{"read-runs", "GET " + w + "/runs", ""},
		{"plan", "POST runs", runBody(f.stack, nil)},
		{"apply", "POST runs/" + run + "/actions/apply", ""},
		{"override", "POST policy-checks/" + strings.Replace(run, "run-", "polchk-", 1) + "/actions/override", ""},
		{"read-variables", "GET " + w + "/vars", ""},
		{"write-variables", "POST " + w + "/vars", variableDocument("size", `"2"`, false)},
		{"outputs", "GET " + w + "/current-state-version-outputs", ""},
		{"read-state", "GET " + download, ""},
		{"write-state", "POST " + w + "/state-versions", write},
		{"lock", "POST " + w + "/actions/lock", "{}"},
		{"force-unlock", "POST " + w + "/actions/force-unlock", ""},
		{"settings", "PATCH " + w, jsonDocument("workspaces", map[string]any{"auto-apply": true}, nil)},
		{"stack-teams", "POST team-workspaces", jsonDocument("team-workspaces", map[string]any{"access": "custom"},
			map[string][2]string{"team": {"teams", other}, "workspace": {"workspaces", f.stack}})},
		{"project-teams", "POST team-projects", jsonDocument("team-projects", map[string]any{"access": "custom"},
			map[string][2]string{"team": {"teams", other}, "project": {"projects", f.project}})},
		{"delete", "POST " + w + "/actions/safe-delete", ""},
	}
}

func (f accessFixture) projectOperations(destination string) []operation {
	p, inProject := "projects/"+f.project, map[string][2]string{"project": {"projects", f.project}}
	set := f.create(f.org+"/varsets", "varsets", withName("set"), map[string][2]string{"parent": {"projects", f.project}})
	moved := f.create(f.org+"/workspaces", "workspaces", withName("moved"), inProject)

	return []operation{
		{"read-project", "GET " + p, ""},
		{"update-project", "PATCH " + p, jsonDocument("projects", withName("renamed"), nil)},
		{"delete-project", "DELETE " + p, ""},
		{"read-teams", "GET team-projects?filter[project][id]=" + f.project, ""},
		{"read-sets", "GET varsets/" + set + "/relationships/vars", ""},
		{"write-sets", "POST varsets/" + set + "/relationships/vars", variableDocument("size", `"2"`, false)},
		{"create", "POST " + f.org + "/workspaces", jsonDocument("workspaces", map[string]any{"name": "new", "tag-names": []string{"a"}}, inProject)},
		{"move", "PATCH workspaces/" + moved, jsonDocument("workspaces", nil, map[string][2]string{"project": {"projects", destination}})},
	}
}

func (f accessFixture) organisationOperations() []operation {
	visible := f.create(f.org+"/teams", "teams", map[string]any{"name": "visible", "visibility": "organization"}, nil)
	secret := f.create(f.org+"/teams", "teams", withName("secret"), nil)
	listed := func(path string) string {
		return f.wantStatus(f.t, http.StatusOK, f.owner, "GET", "/api/v2/"+f.org+path, "")["data"].([]any)[0].(map[string]any)["id"].(string)
	}
	owners, founder := listed("/teams?filter[names]=owners"), listed("/organization-memberships")
	join := func(name, team string) operation {
		return operation{name, "POST teams/" + team + "/relationships/organization-memberships", identifierList("organization-memberships", founder)}
	}
	add := func(name, kind string, attributes map[string]any) operation {
		return operation{name, "POST " + f.org + "/" + kind, jsonDocument(kind, attributes, nil)}
	}

	return []operation{
		{"read-modules", "GET " + f.org + "/registry-modules", ""},
		add("create-default", "workspaces", withName("default")),
		add("create-project", "projects", withName("new")),
		add("policies", "policy-sets", withName("new")),
		add("ssh-keys", "ssh-keys", map[string]any{"name": "new", "value": "key"}),
		add("pools", "agent-pools", withName("new")),
		add("modules", "registry-modules", map[string]any{"name": "new", "provider": "aws", "registry-name": "private"}),
		add("invite", "organization-memberships", map[string]any{"email": "new@example.com"}),
		add("teams", "teams", withName("new")),
		join("join", visible), join("join-secret", secret), join("join-owners", owners),
		{"team-token", "POST teams/" + visible + "/authentication-token", ""},
		{"owners-token", "POST teams/" + owners + "/authentication-token", ""},
		{"organisation-token", "POST " + f.org + "/authentication-token", ""},
		{"remove-owner", "DELETE organization-memberships/" + founder, ""},
		{"organisation-access", "PATCH teams/" + visible, jsonDocument("teams", map[string]any{"organization-access": map[string]any{"manage-membership": true}}, nil)},
	}
}

// The operations of the fixed levels.
const (
	mayRead     = " read-runs read-variables outputs read-state"
	mayWrite    = mayRead + " plan apply write-variables write-state lock"
	mayAdmin    = mayWrite + " force-unlock settings stack-teams delete"
	mayProject  = mayAdmin + " read-project create move update-project delete-project read-teams project-teams read-sets write-sets"
	mayCustom   = " read-runs read-project"
	customStack = `"access":"custom",`
	customWork  = `"access":"custom","workspace-access":`
	customOwn   = `"access":"custom","project-access":`
)

// accessCases follow the workspace, project and organisation pages of
// https://developer.hashicorp.com/terraform/cloud-docs/users-teams-organizations/permissions.
var accessCases = []struct{ scope, attributes, allowed string }{
	{"workspace", `"access":"read"`, mayRead},
	{"workspace", `"access":"plan"`, mayRead + " plan"},
	{"workspace", `"access":"write"`, mayWrite},
	{"workspace", `"access":"admin"`, mayAdmin},
	{"workspace", customStack + `"runs":"plan","state-versions":"read-outputs"`, "read-runs plan outputs"},
	{"workspace", customStack + `"runs":"apply","variables":"read"`, "read-runs plan apply read-variables"},
	{"workspace", customStack + `"variables":"write","workspace-locking":true`, "read-runs read-variables write-variables lock"},
	{"workspace", customStack + `"state-versions":"write","policy-overrides":true`, "read-runs outputs read-state write-state override"},
	{"project", `"access":"read"`, mayRead + " read-project"},
	{"project", `"access":"write"`, mayWrite + " read-project"},
	{"project", `"access":"maintain"`, mayAdmin + " read-project create"},
	{"project", `"access":"admin"`, mayProject},
	{"project", customWork + `{"create":true,"locking":true}`, mayCustom + " create lock"},
	{"project", customWork + `{"move":true,"variables":"write"}`, mayCustom + " move read-variables write-variables"},
	{"project", customWork + `{"delete":true,"runs":"plan"}`, mayCustom + " delete plan"},
	{"project", customOwn + `{"settings":"update","teams":"manage","variable-sets":"read"}`, mayCustom + " update-project read-teams project-teams read-sets"},
	{"project", customOwn + `{"settings":"delete","teams":"read","variable-sets":"write"}`, mayCustom + " update-project delete-project read-teams read-sets write-sets"},
	{"organisation", ``, ""},
	{"organisation", `"read-projects":true`, "read-project"},
	{"organisation", `"read-workspaces":true`, mayRead},
	{"organisation", `"manage-workspaces":true`, mayAdmin + " create-default read-sets write-sets"},
	{"organisation", `"manage-projects":true`, mayProject + " create-default create-project"},
	{"organisation", `"manage-policies":true`, "read-runs policies"},
	{"organisation", `"manage-policy-overrides":true`, "read-runs override"},
	{"organisation", `"manage-vcs-settings":true`, "ssh-keys"},
	{"organisation", `"manage-agent-pools":true`, mayRead + " read-project pools"},
	{"organisation", `"manage-modules":true`, "modules"},
	{"organisation", `"manage-membership":true`, "invite join"},
	{"organisation", `"manage-teams":true`, "invite join teams team-token"},
	{"organisation", `"manage-organization-access":true,"access-secret-teams":true`, "invite join join-secret teams team-token organisation-access"},
}

func TestAccessLevels(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for i, c := range accessCases {
		f := newAccessFixture(t, s, fmt.Sprint("org", i))
		var attributes map[string]any
		if err := json.Unmarshal([]byte("{"+c.attributes+"}"), &attributes); err != nil {
			t.Fatal(err)
		}

		destination := f.create(f.org+"/projects", "projects", withName("destination"), nil)
		for _, id := range map[string][]string{"workspace": {f.stack}, "project": {f.project, destination}}[c.scope] {
			f.create("team-"+c.scope+"s", "team-"+c.scope+"s", attributes, map[string][2]string{"team": {"teams", f.team}, c.scope: {c.scope + "s", id}})
		}
		if c.scope == "organisation" {
			s.expectStatus(t, http.StatusOK, f.owner, "PATCH", "/api/v2/teams/"+f.team, jsonDocument("teams", map[string]any{"organization-access": attributes}, nil))
		}
		token := textAttribute(t, s.expectStatus(t, http.StatusCreated, f.owner, "POST", "/api/v2/teams/"+f.team+"/authentication-token", ""), "token")

		for _, o := range slices.Concat(f.organisationOperations(), f.projectOperations(destination), f.stackOperations()) {
			method, path, _ := strings.Cut(o.route, " ")
			got := s.do(t, token, method, "/api/v2/"+path, o.body)
			want := []int{http.StatusForbidden, http.StatusNotFound}
			if slices.Contains(strings.Fields(c.allowed+" read-modules"), o.name) { // a conflict follows the permission check
				want = []int{http.StatusOK, http.StatusCreated, http.StatusNoContent, http.StatusConflict}
			}
			if !slices.Contains(want, got.status) {
				t.Errorf("%s {%s}, %s: got %d %.200s, want %v", c.scope, c.attributes, o.name, got.status, got.body, want)
			}
		}
	}
}
