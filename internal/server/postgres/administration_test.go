//go:build integration

package postgres_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

var errUndo = errors.New("undo it")

// TestSiteAdministration checks that only a site administrator can create organisations, appoint
// administrators and read the site's audit chain (docs/operations/identity.md#site-administrators).
func TestSiteAdministration(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	admin, org := createOrganisation(t, store, "acme")
	other := registerUser(t, store, "other")
	team := postgres.TokenRequest{Owner: teamNamed(t, store, admin, org.Organisation, "owners").ID}
	var token identity.Credential
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		_, token, err = u.CreateToken(t.Context(), admin, team)
		return err
	})
	for name, who := range map[string]identity.Principal{
		"a user": other, "a token of an administrator's team": token.Principal(""), "an empty principal": {},
		"a token with the id of an administrator": {Kind: identity.Bearer, ID: admin.ID}, "a job": {Kind: identity.Job, ID: admin.ID},
	} {
		for what, do := range map[string]func(*postgres.Update) error{
			"creates an organisation":   func(u *postgres.Update) error { _, err := u.CreateOrganisation(t.Context(), who, "own"); return err },
			"appoints an administrator": func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), who, other.ID, true) },
			"lists the administrators":  func(u *postgres.Update) error { _, err := u.Administrators(t.Context(), who); return err },
			"dismisses one":             func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), who, admin.ID, false) },
			"reads the server's chain":  func(u *postgres.Update) error { _, err := u.AuditAfter(t.Context(), who, "", 0, 1); return err },
		} {
			if err := store.Update(t.Context(), do); problem.Code(err) != api.Forbidden {
				t.Errorf("%s %s: %v", name, what, err)
			}
		}
	}
	log := auditEntries(t, store, admin, "")
	if last := log[len(log)-1]; last.Outcome != "forbidden" || last.Detail["permission"] != "site:admin" {
		t.Errorf("the last entry of the server's chain is %+v", last)
	}
	if err := identity.Verify(slices.Values(log)); err != nil {
		t.Error(err)
	}
	second, neighbour := createOrganisation(t, store, "neighbour")
	err := store.View(t.Context(), func(v *postgres.View) error {
		_, err := v.Teams(t.Context(), admin, neighbour.Organisation)
		return err
	})
	if problem.Code(err) != api.NotFound {
		t.Errorf("a site administrator in another user's organisation: %v", err)
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), admin, second.ID, false) })
	err = store.Update(t.Context(), func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), admin, admin.ID, false) })
	if problem.Code(err) != api.Conflict {
		t.Errorf("the last site administrator was dismissed: %v", err)
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), admin, other.ID, true) })
	mustUpdate(t, store, func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), other, admin.ID, false) })
	if err := store.View(t.Context(), func(v *postgres.View) error {
		_, err := v.AuditAfter(t.Context(), admin, "", 0, 1)
		return err
	}); problem.Code(err) != api.Forbidden {
		t.Errorf("a dismissed administrator can still read: %v", err)
	}
}

// TestInvitation checks that an invitation belongs to no user until one proves its email address
// (docs/operations/identity.md#members).
func TestInvitation(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	grantRole(t, store, w.owner, w.team, identity.Maintainer, w.org)
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, err := u.Invite(t.Context(), w.owner, w.org.Organisation, "Ann@Example.com", []string{w.team})
		return err
	})
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		_, err := u.Invite(t.Context(), w.owner, w.org.Organisation, "ann@example.COM", nil)
		return err
	})
	if problem.Code(err) != api.Conflict || !strings.Contains(err.Error(), "already invited") {
		t.Errorf("a second invitation: %v", err)
	}
	ann := registerUser(t, store, "ann")
	may := func() bool {
		err := store.View(t.Context(), func(v *postgres.View) error { _, err := v.Project(t.Context(), ann, w.project.Project); return err })
		return err == nil
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.ChangeUser(t.Context(), ann, "ann", "ann@example.com") })
	if may() {
		t.Error("a user with an unverified email address got the invitation")
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, err := u.Invite(t.Context(), w.owner, w.org.Organisation, "kelly@example.com", []string{w.team})
		return err
	})
	for _, address := range []string{"x@example.com\n", "\u212aelly@example.com", "Kelly <kelly@example.com>", "kelly@example.com,ann@example.com"} {
		err := store.Update(t.Context(), func(u *postgres.Update) error { return u.ConfirmEmail(t.Context(), w.member, address) })
		if problem.Code(err) != api.Invalid {
			t.Errorf("the address %q: %v", address, err)
		}
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.ConfirmEmail(t.Context(), ann, "ANN@example.com") })
	if !may() {
		t.Fatal("a user with a verified email address did not get the invitation")
	}
	members := func() []postgres.Membership {
		var all []postgres.Membership
		mustView(t, store, func(v *postgres.View) (err error) {
			all, err = v.Memberships(t.Context(), w.owner, w.org.Organisation)
			return err
		})
		return slices.DeleteFunc(all, func(m postgres.Membership) bool { return m.User != ann.ID })
	}
	if got := members(); len(got) != 1 || got[0].Email != "ann@example.com" || !slices.Contains(got[0].Teams, w.team) {
		t.Errorf("the memberships are %+v", got)
	}
	// An existing member gets the next invitation's access, and keeps one membership.
	var second postgres.Team
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		if second, err = u.CreateTeam(t.Context(), w.owner, w.org.Organisation, "second"); err != nil {
			return err
		}
		_, err = u.Invite(t.Context(), w.owner, w.org.Organisation, "ann@example.com", []string{second.ID, w.team})
		return err
	})
	mustUpdate(t, store, func(u *postgres.Update) error { return u.ConfirmEmail(t.Context(), ann, "ann@example.com") })
	got := members()
	if len(got) != 1 || !slices.Contains(got[0].Teams, second.ID) || !slices.Contains(got[0].Teams, w.team) {
		t.Fatalf("the memberships are %+v", got)
	}
	// Removing the membership removes all access, and that of the tokens which the member has seen.
	grantRole(t, store, w.owner, ann.ID, identity.Owner, w.org)
	tokens := map[identity.Principal]identity.Token{}
	for _, creator := range []identity.Principal{ann, w.owner} {
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			tokens[creator], _, err = u.CreateToken(t.Context(), creator, postgres.TokenRequest{Owner: w.org.Organisation, Role: identity.Reader})
			return err
		})
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.RemoveMembership(t.Context(), w.owner, got[0].ID) })
	if may() || len(members()) != 0 {
		t.Error("a removed member still has a role")
	}
	for creator, token := range tokens {
		if _, err := store.Authenticate(t.Context(), token); (err != nil) != (creator == ann) {
			t.Errorf("the token that %s created: got %v", creator.Name, err)
		}
	}
	if err := identity.Verify(slices.Values(auditEntries(t, store, w.owner, w.org.Organisation))); err != nil {
		t.Error(err)
	}
}
