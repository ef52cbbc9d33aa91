//go:build integration

package tfc

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// sendWithWarnings sends a document that must be accepted, and returns the response and its warnings.
func (s server) sendWithWarnings(t *testing.T, token, route, kind, attributes string, relations map[string][2]string) (map[string]any, []string) {
	t.Helper()
	var decoded map[string]any
	if err := json.Unmarshal([]byte("{"+attributes+"}"), &decoded); err != nil {
		t.Fatal(err)
	}
	method, path, _ := strings.Cut(route, " ")
	req := httptest.NewRequest(method, s.URL+"/api/v2/"+path, strings.NewReader(jsonDocument(kind, decoded, relations)))
	req.Header.Set("Authorization", "Bearer "+token)
	res := httptest.NewRecorder()
	s.Config.Handler.ServeHTTP(res, req)
	if res.Code >= 300 {
		t.Fatalf("%s: %d %s", route, res.Code, res.Body)
	}
	var warnings []string
	for _, header := range res.Header().Values("Warning") {
		text, err := strconv.Unquote(strings.TrimPrefix(header, "299 - "))
		if err != nil {
			t.Fatalf("malformed Warning %s", header)
		}
		warnings = append(warnings, text)
	}
	return reply{status: res.Code, body: res.Body.Bytes()}.doc(t), warnings
}

func (s server) unsupportedSettings(t *testing.T) (settings []string) {
	t.Helper()
	uses, err := s.store.Unsupported(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, use := range uses {
		settings = append(settings, use.Setting)
	}
	return settings
}

// The warnings of requests and the report on stored settings must agree.
func TestUnsupportedSettings(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	var all []string
	var relations map[string][2]string
	send := func(want int, route, kind, attributes string) string {
		t.Helper()
		doc, warnings := s.sendWithWarnings(t, ann, route, kind, attributes, relations)
		if len(warnings) != want {
			t.Errorf("%s %s: got %q, want %d warnings", route, attributes, warnings, want)
		}
		all = slices.Sorted(slices.Values(append(all, warnings...)))
		if stored := s.unsupportedSettings(t); !slices.Equal(stored, all) {
			t.Fatalf("after %s:\nstored %q\nwarned %q", route, stored, all)
		}
		return documentID(doc)
	}
	const in = "POST organizations/acme/"
	send(0, "POST organizations", "organizations", `"name":"acme","session-timeout":null,"enforce-hyok":false,"collaborator-auth-policy":"password"`)
	stack := send(0, in+"workspaces", "workspaces", `"name":"net","auto-apply":true,"trigger-prefixes":[],"vcs-repo":null,"file-triggers-enabled":true`)
	if _, got := s.sendWithWarnings(t, ann, "PATCH workspaces/"+stack, "workspaces", `"structured-run-output-enabled":true`, nil); len(got) != 0 {
		t.Errorf("structured output: got %q, want no warning", got)
	}
	send(2, "PATCH organizations/acme", "organizations", `"session-timeout":20,"stacks-enabled":true,"max-ttl-enabled":true`)
	pool := send(0, in+"agent-pools", "agent-pools", `"name":"pool"`)
	send(0, "POST agent-pools/"+pool+"/authentication-tokens", "agent-tokens", `"description":"agent"`)
	send(1, "PATCH workspaces/"+stack, "workspaces", `"execution-mode":"agent","agent-pool-id":"`+pool+`","vcs-repo":{"identifier":"a/b"},"trigger-patterns":["*"]`)
	project := send(1, in+"projects", "projects", `"name":"apps","auto-destroy-activity-duration":"2d"`)
	team := send(1, in+"teams", "teams", `"name":"ops","visibility":"secret","allow-member-token-management":false,"organization-access":{"manage-teams":true}`)
	send(2, "POST teams/"+team+"/notification-configurations", "notification-configurations", `"name":"n","destination-type":"slack","url":"https://hook.test","triggers":["run:created","change_request:created"]`)
	send(1, in+"registry-modules", "registry-modules", `"name":"vpc","provider":"aws","registry-name":"public","namespace":"other"`)
	send(1, in+"oauth-clients", "oauth-clients", `"service-provider":"github","api-url":"https://git.test","http-url":"https://git.test","oauth-token-string":"x"`)
	relations = map[string][2]string{"team": {"teams", team}, "workspace": {"workspaces", stack}, "project": {"projects", project}}
	send(1, "POST team-workspaces", "team-workspaces", `"access":"custom","state-versions":"read","run-tasks":true`)
	send(1, "POST team-projects", "team-projects", `"access":"custom","workspace-access":{"state-versions":"read","sentinel-mocks":"read"}`)
}

// Read access permits state downloads, but a grant from before the state-reader role widens only on request.
func TestReadAccessToState(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ctx := t.Context()
	ann := s.userToken(t, "ann")
	s.sendWithWarnings(t, ann, "POST organizations", "organizations", `"name":"acme"`, nil)
	stack, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/workspaces", "workspaces", `"name":"net"`, nil)
	team, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/teams", "teams", `"name":"apps","visibility":"organization","allow-member-token-management":false`, nil)
	project := stack["data"].(map[string]any)["relationships"].(map[string]any)["project"].(map[string]any)
	relations := map[string][2]string{"team": {"teams", documentID(team)}, "workspace": {"workspaces", documentID(stack)}, "project": {"projects", documentID(project)}}
	owner := identity.Principal{Kind: identity.Person, ID: documentID(s.wantStatus(t, http.StatusOK, ann, "GET", "/api/v2/account/details", ""))}
	for _, c := range [][2]string{
		{"team-workspaces", `"access":"read"`}, {"team-workspaces", `"access":"custom","state-versions":"read"`},
		{"team-projects", `"access":"read"`}, {"team-projects", `"access":"custom","workspace-access":{"state-versions":"read"}`},
	} {
		kind, attributes := c[0], c[1]
		doc, _ := s.sendWithWarnings(t, ann, "POST "+kind, kind, attributes, relations)
		path := kind + "/" + documentID(doc)
		expect := func(role identity.Role, state string) (a postgres.Access) {
			t.Helper()
			err := s.store.View(ctx, func(v *postgres.View) (err error) { a, err = v.Access(ctx, owner, documentID(doc)); return err })
			shown := string(s.do(t, ann, "GET", "/api/v2/"+path, "").body)
			if err != nil || a.Role != role || !strings.Contains(shown, `"state-versions":"`+state+`"`) {
				t.Fatalf("%s: role %s (%v), %s; want %s and %s", c, a.Role, err, shown, role, state)
			}
			return a
		}
		old := expect(identity.StateReader, "read")
		old.Grant = identity.Grant{Role: identity.Reader, Scope: old.Scope}
		if err := s.store.Update(ctx, func(u *postgres.Update) error { _, err := u.PutAccess(ctx, owner, old); return err }); err != nil {
			t.Fatal(err)
		}
		s.sendWithWarnings(t, ann, "PATCH "+path, kind, "", nil)
		expect(identity.Reader, "read-outputs")
		if _, warnings := s.sendWithWarnings(t, ann, "PATCH "+path, kind, attributes, nil); len(warnings) != 1 {
			t.Errorf("%s: widening warned %q", c, warnings)
		}
		expect(identity.StateReader, "read")
		s.wantStatus(t, http.StatusNoContent, ann, "DELETE", "/api/v2/"+path, "")
	}
	_, warnings := s.sendWithWarnings(t, ann, "POST team-workspaces", "team-workspaces", `"access":"custom","state-versions":"read","runs":"apply"`, relations)
	if len(warnings) != 0 {
		t.Errorf("exact access warned %q", warnings)
	}
}

func TestForceDeleteSetting(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	s.sendWithWarnings(t, ann, "POST organizations", "organizations", `"name":"acme"`, nil)
	team, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/teams", "teams",
		`"name":"ops","organization-access":{"manage-workspaces":true,"manage-projects":true,"manage-policy-overrides":true}`, nil)
	maintainer := documentAttribute(s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/teams/"+documentID(team)+"/authentication-token", ""), "token").(string)
	const off, on = `"allow-force-delete-workspaces":false`, `"allow-force-delete-workspaces":true`
	for i, c := range []struct {
		setting, token string
		locked         bool
		want           int
	}{{"", maintainer, true, 204}, {off, maintainer, true, 403}, {off, maintainer, false, 204}, {off, ann, true, 204}, {on, maintainer, true, 204}} {
		s.sendWithWarnings(t, ann, "PATCH organizations/acme", "organizations", c.setting, nil)
		stack, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/workspaces", "workspaces", `"name":"s`+strconv.Itoa(i)+`"`, nil)
		if c.locked {
			s.wantStatus(t, http.StatusOK, ann, "POST", "/api/v2/workspaces/"+documentID(stack)+"/actions/lock", "{}")
		}
		s.wantStatus(t, c.want, c.token, "DELETE", "/api/v2/workspaces/"+documentID(stack), "")
	}
}
