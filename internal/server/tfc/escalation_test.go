//go:build integration

package tfc

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A fixture is an organisation with every kind of privilege to escalate to.
type fixture struct {
	server
	name    string
	org     identity.Scope
	scopes  []identity.Scope // all of its scopes, and another organisation
	ids     map[string][]string
	tokens  []string // of the users who try to escalate
	persons []identity.Principal
}

// A chooser picks one of n options: at random in a property test, and the first in an example.
type chooser func(what string, n int) int

func chooseRandomly(rt *rapid.T) chooser {
	return func(what string, n int) int { return rapid.IntRange(0, n-1).Draw(rt, what) }
}

func chooseFirst(string, int) int { return 0 }

func pickOne[T any](choose chooser, what string, from ...T) T { return from[choose(what, len(from))] }

// newOrganisationFixture returns a fixture with two users who hold limited roles, one through a team.
func newOrganisationFixture(t *testing.T, choose chooser, s server, n int) fixture {
	t.Helper()
	e := fixture{server: s, name: fmt.Sprintf("acme-%d", n), ids: map[string][]string{}}
	ctx := t.Context()
	owner := postgres.NewUser(fmt.Sprintf("owner-%d", n))
	for i := range 2 {
		who, token := s.newPerson(t, fmt.Sprintf("who-%d-%d", n, i))
		e.persons, e.tokens = append(e.persons, who), append(e.tokens, token)
	}
	role := func() identity.Role {
		return pickOne(choose, "role", identity.Maintainer, identity.Applier, identity.Planner, identity.Reader)
	}
	err := s.store.Update(ctx, func(u *postgres.Update) error {
		e.ids, e.scopes = map[string][]string{}, nil
		if err := firstError(u.Register(ctx, owner), u.SetSiteAdmin(ctx, postgres.Server(), owner.ID, true)); err != nil {
			return err
		}
		o, err := u.CreateOrganisation(ctx, owner, e.name)
		if err != nil {
			return err
		}
		other, err := u.CreateOrganisation(ctx, owner, "other-"+e.name)
		if err != nil {
			return err
		}
		e.org = identity.Scope{Organisation: o.ID}
		e.scopes = []identity.Scope{e.org, {Organisation: other.ID}}
		var projects []identity.Scope
		for _, name := range []string{"one", "two"} {
			p, err := u.CreateProject(ctx, owner, o.ID, name)
			if err != nil {
				return err
			}
			stack, err := u.CreateStack(ctx, owner, postgres.Stack{Project: p.ID, Name: name})
			if err != nil {
				return err
			}
			projects = append(projects, identity.Scope{Organisation: o.ID, Project: p.ID})
			e.scopes = append(e.scopes, projects[len(projects)-1], stackScope(stack))
			e.ids["project"], e.ids["workspace"] = append(e.ids["project"], p.ID), append(e.ids["workspace"], stack.ID)
		}
		team, err := u.CreateTeam(ctx, owner, o.ID, "team")
		if err != nil {
			return err
		}
		grants := []postgres.Holding{
			{Holder: e.persons[0].ID, Grant: identity.Grant{Role: role(), Scope: pickOne(choose, "scope", e.scopes[2:]...)}},
			{Holder: team.ID, Grant: identity.Grant{Role: role(), Scope: pickOne(choose, "scope of a team", slices.Concat(e.scopes[2:], []identity.Scope{e.org, e.org, e.org})...)}},
		}
		for _, g := range grants {
			if err := u.Grant(ctx, owner, g.Holder, g.Grant); err != nil {
				return err
			}
		}
		if err := u.AddMember(ctx, owner, team.ID, e.persons[1].ID); err != nil {
			return err
		}
		return e.recordTargets(ctx, u, owner)
	})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// recordTargets records the targets: the owners' team with its token and an invitation, memberships,
// and team access.
func (e *fixture) recordTargets(ctx context.Context, u *postgres.Update, owner identity.Principal) error {
	teams, err := u.Teams(ctx, owner, e.org.Organisation)
	if err != nil {
		return err
	}
	for _, t := range teams {
		e.ids["team"], e.ids["access"] = append(e.ids["team"], t.ID), append(e.ids["access"], t.Access.ID)
		_, created, err := u.CreateToken(ctx, owner, postgres.TokenRequest{Owner: t.ID})
		if err != nil {
			return err
		}
		e.ids["token"] = append(e.ids["token"], created.ID)
		if t.Name == "owners" {
			if _, err := u.Invite(ctx, owner, e.org.Organisation, "boss@example.com", []string{t.ID}); err != nil {
				return err
			}
		}
	}
	for _, at := range e.scopes {
		all, err := u.Accesses(ctx, owner, at)
		if err != nil {
			return err
		}
		for _, a := range all {
			e.ids["access"] = append(e.ids["access"], a.ID)
		}
	}
	members, err := u.Memberships(ctx, owner, e.org.Organisation)
	for _, m := range members {
		e.ids["membership"] = append(e.ids["membership"], m.ID)
	}
	e.ids["organisation"] = []string{e.name, "other-" + e.name}
	e.ids["user"] = []string{owner.ID, e.persons[0].ID, e.persons[1].ID}
	return err
}

// permissionsOf returns the permissions of all the tokens, by scope.
func (e fixture) permissionsOf(t *testing.T) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	for _, token := range e.tokens {
		shown, err := identity.ParseToken(token)
		if err != nil {
			t.Fatal(err)
		}
		who, err := e.store.Authenticate(t.Context(), shown)
		if err != nil {
			continue // revoked
		}
		err = e.store.View(t.Context(), func(v *postgres.View) error {
			grants, err := v.OwnGrants(t.Context(), who)
			for _, m := range identity.Permissions() {
				for _, at := range e.scopes {
					if identity.Allowed(grants, m.Permission, at) {
						all[fmt.Sprint(m.Permission, " at ", at)] = true
					}
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// tryEscalation sends one request that could raise privileges, and records its result.
func (e *fixture) tryEscalation(t *testing.T, choose chooser, routes []route) reply {
	t.Helper()
	one := func(of string) string { return pickOne(choose, of, e.ids[of]...) }
	r := pickOne(choose, "route", routes...)
	method, path, _ := strings.Cut(r.pattern, " ")
	for name := range e.ids {
		if strings.Contains(path, "{"+name+"}") {
			path = strings.ReplaceAll(path, "{"+name+"}", one(name))
		}
	}
	level := pickOne(choose, "level", readLevel, planLevel, writeLevel, maintainLevel, adminLevel, customLevel)
	attributes := map[string]any{
		"access": level, "name": fmt.Sprintf("n%d", len(e.ids["team"])), "description": fmt.Sprintf("d%d", len(e.ids["token"])),
		"organization-access": teamFlags{ManageWorkspaces: true, ManageProjects: true, ManagePolicyOverrides: true, ManagePolicies: true, ManageTeams: true},
		"email":               "boss@example.com", "allow-member-token-management": true,
	}
	if level == customLevel {
		maps.Copy(attributes, map[string]any{"runs": "apply", "variables": "write", "state-versions": "write", "workspace-locking": true, "policy-overrides": true,
			"project-access":   map[string]any{"settings": "delete", "teams": "manage"},
			"workspace-access": projectStackFlags{workFlags: workOf(adminLevel), Create: true, Locking: true, Move: true, Delete: true}})
	}
	body := jsonDocument(kindOf(path), attributes, map[string][2]string{
		"team": {"teams", one("team")}, "workspace": {"workspaces", one("workspace")}, "project": {"projects", one("project")}})
	switch {
	case strings.HasSuffix(path, "relationships/users"):
		body = identifierList("users", one("user"))
	case strings.HasSuffix(path, "relationships/organization-memberships"):
		body = identifierList("organization-memberships", one("membership"))
	case strings.HasSuffix(path, "organization-memberships"):
		body = fmt.Sprintf(`{"data":{"type":"organization-memberships","attributes":{"email":"x%d@example.com"},"relationships":{"teams":%s}}}`,
			len(e.ids["membership"]), identifierList("teams", one("team")))
	}
	query := fmt.Sprintf("?filter[workspace][id]=%s&filter[project][id]=%s", one("workspace"), one("project"))
	got := e.do(t, pickOne(choose, "who", e.tokens...), method, path+query, body)
	if got.status == http.StatusCreated {
		e.keepCreated(got.doc(t))
	}
	return got
}

// kindOf returns the document type of a path.
func kindOf(path string) string {
	for part, kind := range map[string]string{"organizations/acme/organization-memberships": "organization-memberships", "team-workspaces": "team-workspaces", "team-projects": "team-projects", "authentication-token": "authentication-tokens",
		"account": "users"} {
		if strings.Contains(path, part) {
			return kind
		}
	}
	return "teams"
}

// keepCreated records a created object for later requests.
func (e *fixture) keepCreated(doc map[string]any) {
	of := map[string]string{"teams": "team", "team-workspaces": "access", "team-projects": "access", "authentication-tokens": "token",
		"organization-memberships": "membership"}[doc["data"].(map[string]any)["type"].(string)]
	e.ids[of] = append(e.ids[of], documentID(doc))
	if of == "token" {
		e.tokens = append(e.tokens, documentAttribute(doc, "token").(string))
	}
}

// TestNoPrivilegeEscalation has two non-owners send random requests with every token that they obtain.
// Neither may gain a permission that an owner granted to neither
// (docs/operations/identity.md#scopes-and-grants).
func TestNoPrivilegeEscalation(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	routes := slices.DeleteFunc(slices.Concat(userRoutes(), teamRoutes(), memberRoutes(), memberRoutes(), membershipRoutes(), teamAccesses(), teamAccesses(), teamProjectAccesses(), teamProjectAccesses(), tokenRoutes()),
		func(r route) bool { return strings.HasPrefix(r.pattern, "GET ") }) // doubles the weight of the rarer routes
	n := 0
	rapid.Check(t, func(rt *rapid.T) {
		n++
		e := newOrganisationFixture(t, chooseRandomly(rt), s, n)
		given := e.permissionsOf(t)
		for range rapid.IntRange(1, 20).Draw(rt, "requests") {
			got := e.tryEscalation(t, chooseRandomly(rt), routes)
			if got.status >= 500 {
				rt.Fatalf("%d %s", got.status, got.body)
			}
			if more := e.permissionsOf(t); !maps.Equal(more, given) {
				for power := range more {
					if !given[power] {
						rt.Fatalf("after %d %s there is an extra permission: %s", got.status, got.body, power)
					}
				}
			}
		}
	})
}

// TestEscalationRequestsAreValid checks that the requests of TestNoPrivilegeEscalation can succeed: a
// maintainer grants teams its own access to a stack and project.
func TestEscalationRequestsAreValid(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	e := newOrganisationFixture(t, chooseFirst, s, 1)
	for _, r := range slices.Concat(teamAccesses(), teamProjectAccesses()) {
		if !strings.HasPrefix(r.pattern, "POST ") {
			continue
		}
		if got := e.tryEscalation(t, chooseFirst, []route{r}); got.status != http.StatusCreated || !strings.Contains(string(got.body), `"access":"read"`) {
			t.Errorf("%s: %d %s", r.pattern, got.status, got.body)
		}
	}
}
