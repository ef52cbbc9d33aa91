//go:build integration

package tfc

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// jsonDocument returns a JSON:API document.
func jsonDocument(kind string, attributes map[string]any, relations map[string][2]string) string {
	related := map[string]any{}
	for name, to := range relations {
		related[name] = map[string]any{"data": map[string]any{"type": to[0], "id": to[1]}}
	}
	text, err := json.Marshal(map[string]any{"data": map[string]any{"type": kind, "attributes": attributes, "relationships": related}})
	if err != nil {
		panic(err) // a mistake in the test
	}
	return string(text)
}

// identifierList returns a list of identifiers.
func identifierList(kind string, ids ...string) string {
	var all []string
	for _, id := range ids {
		all = append(all, fmt.Sprintf(`{"type":%q,"id":%q}`, kind, id))
	}
	return `{"data":[` + strings.Join(all, ",") + `]}`
}

// wantStatus does a request that must end with this status, and returns its document.
func (s server) wantStatus(t *testing.T, status int, token, method, path, body string) map[string]any {
	t.Helper()
	got := s.do(t, token, method, path, body)
	if got.status != status {
		t.Fatalf("%s %s %s: %d %s, want %d", method, path, body, got.status, got.body, status)
	}
	if len(got.body) == 0 {
		return nil
	}
	return got.doc(t)
}

func documentID(doc map[string]any) string { return doc["data"].(map[string]any)["id"].(string) }

func documentAttribute(doc map[string]any, name string) any {
	return doc["data"].(map[string]any)["attributes"].(map[string]any)[name]
}

// TestTokens checks that each kind of token is shown once, works until it expires or is revoked, and
// is hidden from other users.
func TestTokens(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann, bob := s.userToken(t, "ann"), s.userToken(t, "bob")
	s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations", jsonDocument("organizations", map[string]any{"name": "acme"}, nil))
	s.wantStatus(t, http.StatusCreated, bob, "POST", "/api/v2/organizations", jsonDocument("organizations", map[string]any{"name": "other"}, nil))
	team := documentID(s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations/acme/teams", jsonDocument("teams", map[string]any{"name": "ops"}, nil)))
	me := documentID(s.wantStatus(t, http.StatusOK, ann, "GET", "/api/v2/account/details", ""))
	paths := map[string]string{
		"user": "/api/v2/users/" + me + "/authentication-tokens", "organisation": "/api/v2/organizations/acme/authentication-token",
		"team": "/api/v2/teams/" + team + "/authentication-token", "named": "/api/v2/teams/" + team + "/authentication-tokens",
	}
	soon, expiring := time.Now().Add(6*time.Second), map[string]string{}
	for name, path := range paths {
		body := jsonDocument("authentication-tokens", map[string]any{"expired-at": soon, "description": "expiring"}, nil)
		expiring[name] = documentAttribute(s.wantStatus(t, http.StatusCreated, ann, "POST", path, body), "token").(string)
	}
	time.Sleep(time.Until(soon))
	for name, token := range expiring {
		if got := s.do(t, token, "GET", "/api/v2/account/details", ""); got.status != http.StatusUnauthorized {
			t.Errorf("%s: an expired token: %d %s", name, got.status, got.body)
		}
	}
	for name, path := range paths {
		body := jsonDocument("authentication-tokens", map[string]any{"expired-at": time.Now().Add(time.Hour), "description": name}, nil)
		if got := s.do(t, bob, "POST", path, body); got.status != http.StatusNotFound {
			t.Errorf("%s: another user created a token: %d %s", name, got.status, got.body)
		}
		created := s.wantStatus(t, http.StatusCreated, ann, "POST", path, body)
		token := documentAttribute(created, "token").(string)
		for _, where := range []string{"/api/v2/authentication-tokens/" + documentID(created), path, "/api/v2/organizations/acme/team-tokens"} {
			if got := s.do(t, ann, "GET", where, ""); strings.Contains(string(got.body), token[9:20]) || got.status != http.StatusOK {
				t.Errorf("%s: %s is %d %s", name, where, got.status, got.body)
			}
		}
		for _, method := range []string{"GET", "DELETE"} {
			if got := s.do(t, bob, method, "/api/v2/authentication-tokens/"+documentID(created), ""); got.status != http.StatusNotFound {
				t.Errorf("%s: %s by another user: %d %s", name, method, got.status, got.body)
			}
		}
		s.wantStatus(t, http.StatusOK, token, "GET", "/api/v2/account/details", "")
		created = s.wantStatus(t, http.StatusCreated, ann, "POST", path, jsonDocument("authentication-tokens", map[string]any{"description": "2"}, nil))
		s.wantStatus(t, http.StatusNoContent, ann, "DELETE", "/api/v2/authentication-tokens/"+documentID(created), "")
		if got := s.do(t, documentAttribute(created, "token").(string), "GET", "/api/v2/account/details", ""); got.status != http.StatusUnauthorized {
			t.Errorf("%s: a revoked token: %d %s", name, got.status, got.body)
		}
	}
	if got := s.do(t, ann, "POST", "/api/v2/organizations/acme/authentication-token?token=audit-trails", ""); got.status != http.StatusUnprocessableEntity {
		t.Errorf("a token of a kind that there is not: %d %s", got.status, got.body)
	}
}

// TestSingleToken checks that a team's unnamed token is replaced by the next one.
func TestSingleToken(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations", jsonDocument("organizations", map[string]any{"name": "acme"}, nil))
	team := documentID(s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations/acme/teams", jsonDocument("teams", map[string]any{"name": "ops"}, nil)))
	for _, path := range []string{"/api/v2/teams/" + team, "/api/v2/organizations/acme"} {
		first := s.wantStatus(t, http.StatusCreated, ann, "POST", path+"/authentication-token", "")
		second := s.wantStatus(t, http.StatusCreated, ann, "POST", path+"/authentication-token", "")
		if got := s.do(t, documentAttribute(first, "token").(string), "GET", "/api/v2/account/details", ""); got.status != http.StatusUnauthorized {
			t.Errorf("%s: the token that was replaced: %d", path, got.status)
		}
		if got := documentID(s.wantStatus(t, http.StatusOK, ann, "GET", path+"/authentication-token", "")); got != documentID(second) {
			t.Errorf("%s: it is %s, want %s", path, got, documentID(second))
		}
	}
}

// TestOtherOrganisation checks that these routes reveal nothing to another organisation's owner.
func TestOtherOrganisation(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann, bob := s.userToken(t, "ann"), s.userToken(t, "bob")
	org := func(token, name string) {
		s.wantStatus(t, http.StatusCreated, token, "POST", "/api/v2/organizations", jsonDocument("organizations", map[string]any{"name": name}, nil))
	}
	org(ann, "acme")
	org(bob, "other")
	created := func(path, kind string, attributes map[string]any, relations map[string][2]string) string {
		return documentID(s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/"+path, jsonDocument(kind, attributes, relations)))
	}
	team := created("organizations/acme/teams", "teams", map[string]any{"name": "ops"}, nil)
	workspace := created("organizations/acme/workspaces", "workspaces", map[string]any{"name": "net"}, nil)
	location := map[string][2]string{"team": {"teams", team}, "workspace": {"workspaces", workspace}}
	ids := map[string]string{
		"organisation": "acme", "team": team, "user": documentID(s.wantStatus(t, http.StatusOK, ann, "GET", "/api/v2/account/details", "")),
		"token":      created("teams/"+team+"/authentication-tokens", "authentication-tokens", map[string]any{"description": "ci"}, nil),
		"membership": created("organizations/acme/organization-memberships", "organization-memberships", map[string]any{"email": "x@example.com"}, nil),
		"access":     created("team-workspaces", "team-workspaces", map[string]any{"access": "read"}, location),
	}
	for _, r := range slices.Concat(teamRoutes(), memberRoutes(), membershipRoutes(), teamAccesses(), teamProjectAccesses(), tokenRoutes()) {
		method, path, _ := strings.Cut(r.pattern, " ")
		for name, id := range ids {
			path = strings.ReplaceAll(path, "{"+name+"}", id)
		}
		attributes := map[string]any{"access": "read", "name": "mine", "email": "y@example.com"}
		location["project"] = [2]string{"projects", "prj_0000000000000000000000"}
		body := jsonDocument(kindOf(path), attributes, location)
		switch {
		case strings.HasSuffix(path, "relationships/users"):
			body = identifierList("users", ids["user"])
		case strings.HasSuffix(path, "relationships/organization-memberships"):
			body = identifierList("organization-memberships", ids["membership"])
		}
		if got := s.do(t, bob, method, path+"?filter[workspace][id]="+workspace, body); got.status != http.StatusNotFound {
			t.Errorf("%s %s: %d %s", method, path, got.status, got.body)
		}
	}
}
