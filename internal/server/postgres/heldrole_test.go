//go:build integration

package postgres_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestCreateMember checks that the caller must be both site administrator and owner, and that the new
// user's first token works and is not stored (docs/operations/identity.md#members).
func TestCreateMember(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	stranger, _ := createOrganisation(t, store, "neighbour") // administers the server
	grantRole(t, store, w.owner, w.member.ID, identity.Owner, w.org)
	make := func(who identity.Principal, n postgres.NewMember) (m postgres.Membership, token identity.Token, err error) {
		err = store.Update(t.Context(), func(u *postgres.Update) (err error) {
			m, token, err = u.CreateMember(t.Context(), who, w.org.Organisation, n)
			return err
		})
		return m, token, err
	}
	for name, refused := range map[string]struct {
		who     identity.Principal
		created postgres.NewMember
		want    api.Code
	}{
		"an owner of the organisation": {w.member, postgres.NewMember{Name: "bob"}, api.Forbidden},
		"an administrator of the site": {stranger, postgres.NewMember{Name: "bob"}, api.NotFound},
		"an address":                   {w.owner, postgres.NewMember{Name: "bob@example.com"}, api.Invalid},
		"no name":                      {w.owner, postgres.NewMember{}, api.Invalid},
		"a name that is taken":         {w.owner, postgres.NewMember{Name: "MEMBER"}, api.Conflict},
		"a token that has ended":       {w.owner, postgres.NewMember{Name: "bob", Expires: time.Now().Add(-time.Hour)}, api.Invalid},
	} {
		if _, _, err := make(refused.who, refused.created); problem.Code(err) != refused.want {
			t.Errorf("%s: %v, want %s", name, err, refused.want)
		}
	}
	m, token, err := make(w.owner, postgres.NewMember{Name: "bob", Teams: []string{w.team}, Expires: time.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	if m.Name != "bob" || m.Invited() || !slices.Equal(m.Teams, []string{w.team}) {
		t.Errorf("%+v", m)
	}
	bob, err := store.Authenticate(t.Context(), token)
	if err != nil {
		t.Fatal(err)
	}
	if bob.ID != m.User || bob.Name != "bob" {
		t.Errorf("the token is of %+v", bob)
	}
	for _, table := range []string{"tokens", "audit_entries", "river_job"} {
		if n := queryCount(t, conn, "SELECT count(*) FROM "+table+" x WHERE x::text LIKE '%' || $1 || '%'", token.Reveal()[9:30]); n != 0 {
			t.Errorf("%s holds the token", table)
		}
	}
	log := auditEntries(t, store, w.owner, w.org.Organisation)
	if last := log[len(log)-2]; last.Action != "membership:create" || last.Principal != w.owner || last.Object != bob.ID {
		t.Errorf("the entry is %+v", last)
	}
}

// TestVisibleGrants checks that users see all of their own grants, and only the permitted ones of
// others (docs/operations/identity.md#scopes-and-grants).
func TestVisibleGrants(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	at := identity.Scope{Organisation: w.stack.Organisation, Project: w.stack.Project, Stack: w.stack.ID}
	scopes := []identity.Scope{w.org, w.project, {Organisation: at.Organisation, Project: at.Project}, at}
	users := []identity.Principal{w.member, registerUser(t, store, "ann"), registerUser(t, store, "bob")}
	holders := []string{w.team, users[0].ID, users[1].ID, users[2].ID}
	rapid.Check(t, func(rt *rapid.T) {
		holder := rapid.SampledFrom(holders).Draw(rt, "holder")
		g := identity.Grant{Role: rapid.SampledFrom(identity.Roles()).Draw(rt, "role"), Scope: rapid.SampledFrom(scopes).Draw(rt, "place")}
		who, requested := rapid.SampledFrom(users).Draw(rt, "who"), rapid.SampledFrom(scopes).Draw(rt, "asked")
		in := rapid.Bool().Draw(rt, "in the team")
		mustUpdate(t, store, func(u *postgres.Update) error {
			if in {
				return u.AddMember(t.Context(), w.owner, w.team, who.ID)
			}
			return u.RemoveMember(t.Context(), w.owner, w.team, who.ID)
		})
		err := store.Update(t.Context(), func(u *postgres.Update) error {
			if rapid.IntRange(0, 3).Draw(rt, "take") > 0 {
				return u.Revoke(t.Context(), w.owner, holder, g)
			}
			return u.Grant(t.Context(), w.owner, holder, g)
		})
		if err != nil && problem.Code(err) != api.NotFound { // there may be nothing to revoke
			rt.Fatal(err)
		}
		mustView(t, store, func(v *postgres.View) error {
			own, err := v.OwnGrants(t.Context(), who)
			if err != nil {
				return err
			}
			standing, err := v.HeldRoles(t.Context(), who)
			if err != nil {
				return err
			}
			granted := slices.DeleteFunc(slices.Clone(own), func(g identity.Grant) bool { return g.Role == "member" })
			if diff := gocmp.Diff(sortedGrants(granted), sortedGrants(grantsOf(standing))); diff != "" {
				rt.Fatalf("the listed grants differ from the actual ones:\n%s", diff)
			}
			everything, err := v.Grants(t.Context(), w.owner, requested)
			if err != nil {
				return err
			}
			seen, err := v.Grants(t.Context(), who, requested)
			if err != nil && identity.Allowed(own, readPermission(requested), requested) {
				rt.Fatalf("%+v may see %+v: %v", own, requested, err)
			}
			want := slices.DeleteFunc(everything, func(s postgres.HeldRole) bool {
				return !identity.Allowed(own, readPermission(requested), requested) || !identity.Allowed(own, readPermission(s.Scope), s.Scope)
			})
			if diff := gocmp.Diff(sortedGrants(grantsOf(want)), sortedGrants(grantsOf(seen))); diff != "" {
				rt.Fatalf("of others they are shown:\n%s", diff)
			}
			return nil
		})
	})
}

// readPermission returns the permission to read a scope.
func readPermission(at identity.Scope) identity.Permission {
	switch at.Level() {
	case identity.Stack:
		return identity.StackRead
	case identity.Project:
		return identity.ProjectRead
	}
	return identity.OrganisationRead
}

func grantsOf(all []postgres.HeldRole) []identity.Grant {
	grants := []identity.Grant{}
	for _, s := range all {
		grants = append(grants, s.Grant)
	}
	return grants
}

func sortedGrants(grants []identity.Grant) []identity.Grant {
	return slices.SortedFunc(slices.Values(grants), func(a, b identity.Grant) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
}
