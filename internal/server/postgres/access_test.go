//go:build integration

package postgres_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// teamNamed is the team of an organisation with this name.
func teamNamed(t *testing.T, store *postgres.Store, who identity.Principal, organisation, name string) postgres.Team {
	t.Helper()
	var found postgres.Team
	mustView(t, store, func(v *postgres.View) error {
		teams, err := v.Teams(t.Context(), who, organisation)
		for _, team := range teams {
			if team.Name == name {
				found = team
			}
		}
		return err
	})
	return found
}

// teamAccess returns the access of a world's team to its stack.
func (w world) teamAccess(role identity.Role) postgres.Access {
	at := identity.Scope{Organisation: w.stack.Organisation, Project: w.stack.Project, Stack: w.stack.ID}
	return postgres.Access{Holding: postgres.Holding{Holder: w.team, Grant: identity.Grant{Role: role, Scope: at}}}
}

func (w world) accessCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	org, reader := w.org.Organisation, w.teamAccess(identity.Reader)
	return map[string]func(*postgres.Update) error{
		"MapTeam": func(u *postgres.Update) error { return u.MapTeam(ctx, who, w.team, "group") },
		"DeliveryResponses": func(u *postgres.Update) error {
			_, err := u.DeliveryResponses(ctx, who, w.resources[postgres.Notification].ID)
			return err
		},
		"Team":        func(u *postgres.Update) error { _, err := u.Team(ctx, who, w.team); return err },
		"ChangeTeam":  func(u *postgres.Update) error { return u.ChangeTeam(ctx, who, w.team, "new", json.RawMessage(`{}`)) },
		"Memberships": func(u *postgres.Update) error { _, err := u.Memberships(ctx, who, org); return err },
		"Membership":  func(u *postgres.Update) error { _, err := u.Membership(ctx, who, w.membership); return err },
		"Invite": func(u *postgres.Update) error {
			_, err := u.Invite(ctx, who, org, "somebody@example.com", []string{w.team})
			return err
		},
		"CreateMember": func(u *postgres.Update) error {
			_, _, err := u.CreateMember(ctx, who, org, postgres.NewMember{Name: "new", Teams: []string{w.team}})
			return err
		},
		"RemoveMembership":  func(u *postgres.Update) error { return u.RemoveMembership(ctx, who, w.membership) },
		"AddMemberships":    func(u *postgres.Update) error { return u.AddMemberships(ctx, who, w.team, []string{w.membership}) },
		"RemoveMemberships": func(u *postgres.Update) error { return u.RemoveMemberships(ctx, who, w.team, []string{w.membership}) },
		"Access":            func(u *postgres.Update) error { _, err := u.Access(ctx, who, w.given); return err },
		"Accesses":          func(u *postgres.Update) error { _, err := u.Accesses(ctx, who, reader.Scope); return err },
		"AddAccess": func(u *postgres.Update) error {
			there := reader
			there.Scope = w.project
			_, err := u.AddAccess(ctx, who, there)
			return err
		},
		"PutAccess":    func(u *postgres.Update) error { _, err := u.PutAccess(ctx, who, reader); return err },
		"RemoveAccess": func(u *postgres.Update) error { return u.RemoveAccess(ctx, who, w.given) },
		"Token":        func(u *postgres.Update) error { _, err := u.Token(ctx, who, w.token); return err },
		"TeamTokens":   func(u *postgres.Update) error { _, err := u.TeamTokens(ctx, who, org); return err },
	}
}

func TestOwnerMayManageAccess(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	for name, do := range w.accessCalls(t.Context(), w.owner) {
		err := store.Update(t.Context(), func(u *postgres.Update) error { return errors.Join(do(u), errUndo) })
		if err == nil || err.Error() != errUndo.Error() {
			t.Errorf("%s: %v", name, err)
		}
	}
}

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
		"a user": other, "a token of an administrator's team": token.Principal(""), "nobody": {},
		"a token with the id of an administrator": {Kind: identity.Bearer, ID: admin.ID}, "a job": {Kind: identity.Job, ID: admin.ID},
	} {
		for what, do := range map[string]func(*postgres.Update) error{
			"makes an organisation":     func(u *postgres.Update) error { _, err := u.CreateOrganisation(t.Context(), who, "own"); return err },
			"appoints an administrator": func(u *postgres.Update) error { return u.Appoint(t.Context(), who, other.ID, true) },
			"asks who administers":      func(u *postgres.Update) error { _, err := u.Administrators(t.Context(), who); return err },
			"dismisses one":             func(u *postgres.Update) error { return u.Appoint(t.Context(), who, admin.ID, false) },
			"reads the server's chain": func(u *postgres.Update) (err error) {
				for _, err = range u.Audit(t.Context(), who, "") {
					break
				}
				return err
			},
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
		t.Errorf("a site administrator in somebody else's organisation: %v", err)
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.Appoint(t.Context(), admin, second.ID, false) })
	err = store.Update(t.Context(), func(u *postgres.Update) error { return u.Appoint(t.Context(), admin, admin.ID, false) })
	if problem.Code(err) != api.Conflict {
		t.Errorf("the last site administrator was dismissed: %v", err)
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.Appoint(t.Context(), admin, other.ID, true) })
	mustUpdate(t, store, func(u *postgres.Update) error { return u.Appoint(t.Context(), other, admin.ID, false) })
	if err := store.View(t.Context(), func(v *postgres.View) error {
		for _, err := range v.Audit(t.Context(), admin, "") {
			return err
		}
		return nil
	}); problem.Code(err) != api.Forbidden {
		t.Errorf("who was dismissed reads on: %v", err)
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
		t.Error("who only says that the address is theirs has the invitation")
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
		t.Fatal("who has proved the address has no invitation")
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
	// Removing the membership removes all access.
	grantRole(t, store, w.owner, ann.ID, identity.Maintainer, w.project)
	mustUpdate(t, store, func(u *postgres.Update) error { return u.RemoveMembership(t.Context(), w.owner, got[0].ID) })
	if may() || len(members()) != 0 {
		t.Error("who is no member any more still has a role")
	}
	if err := identity.Verify(slices.Values(auditEntries(t, store, w.owner, w.org.Organisation))); err != nil {
		t.Error(err)
	}
}

// TestOtherOrganisation checks that one organisation's objects cannot be used in another.
func TestOtherOrganisation(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	owner, org := createOrganisation(t, store, "neighbour")
	team := teamNamed(t, store, owner, org.Organisation, "owners")
	for name, do := range map[string]func(*postgres.Update) error{
		"a member": func(u *postgres.Update) error {
			return u.AddMemberships(t.Context(), owner, team.ID, []string{w.membership})
		},
		"an invitation to a team": func(u *postgres.Update) error {
			_, err := u.Invite(t.Context(), owner, org.Organisation, "x@example.com", []string{w.team})
			return err
		},
		"a user in a team": func(u *postgres.Update) error {
			_, _, err := u.CreateMember(t.Context(), owner, org.Organisation, postgres.NewMember{Name: "new", Teams: []string{w.team}})
			return err
		},
		"a team by its role": func(u *postgres.Update) error {
			return u.Grant(t.Context(), owner, w.team, identity.Grant{Role: identity.Reader, Scope: org})
		},
		"a token by its role": func(u *postgres.Update) error {
			return u.Grant(t.Context(), owner, w.token, identity.Grant{Role: identity.Reader, Scope: org})
		},
		"a team": func(u *postgres.Update) error {
			a := postgres.Access{Holding: postgres.Holding{Holder: w.team, Grant: identity.Grant{Role: identity.Reader, Scope: org}}}
			_, err := u.PutAccess(t.Context(), owner, a)
			return err
		},
		"a stack": func(u *postgres.Update) error {
			a := w.teamAccess(identity.Reader)
			a.Holder = team.ID
			_, err := u.AddAccess(t.Context(), owner, a)
			return err
		},
	} {
		if err := store.Update(t.Context(), do); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestFlagsWithoutRole checks that stored flags which amount to no role grant nothing, and that a
// later role replaces them.
func TestFlagsWithoutRole(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	a := w.teamAccess("")
	a.Level, a.Flags = "custom", json.RawMessage(`{"runs": "read"}`)
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		if a, err = u.PutAccess(t.Context(), w.owner, a); err != nil {
			return err
		}
		return u.AddMember(t.Context(), w.owner, w.team, w.member.ID)
	})
	sees := func() error {
		return store.View(t.Context(), func(v *postgres.View) error { _, err := v.Stack(t.Context(), w.member, w.stack.ID); return err })
	}
	if err := sees(); problem.Code(err) != api.NotFound {
		t.Errorf("flags without a role let somebody see the stack: %v", err)
	}
	grantRole(t, store, w.owner, w.team, identity.Reader, a.Scope)
	if err := sees(); err != nil {
		t.Errorf("a reader sees nothing: %v", err)
	}
	mustView(t, store, func(v *postgres.View) error {
		got, err := v.Access(t.Context(), w.owner, a.ID)
		if got.Level != "" || got.Flags != nil || got.Role != identity.Reader {
			t.Errorf("the flags are still there: %+v", got)
		}
		return err
	})
}

// TestTokenLastUse checks that the time is written at most once a minute, without disturbing the
// request (docs/operations/identity.md#tokens).
func TestTokenLastUse(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	var token identity.Token
	var made identity.Credential
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		token, made, err = u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: w.owner.ID})
		return err
	})
	use := func() time.Time {
		t.Helper()
		if _, err := store.Authenticate(t.Context(), token); err != nil {
			t.Fatal(err)
		}
		mustView(t, store, func(v *postgres.View) (err error) { made, err = v.Token(t.Context(), w.owner, made.ID); return err })
		return made.Used
	}
	if !made.Used.IsZero() {
		t.Errorf("it was used at %v before anybody had it", made.Used)
	}
	first := use()
	if first.IsZero() || !use().Equal(first) {
		t.Errorf("used at %v, then at %v", first, made.Used)
	}
	executeSQL(t, conn, "UPDATE tokens SET last_used_at = last_used_at - interval '61 seconds'")
	if second := use(); second.Before(first) {
		t.Errorf("used again, and it is still %v", second)
	}
}

// TestUsersEditOnlyThemselves checks that users can edit only themselves, and cannot take another user's address as
// their name (docs/operations/identity.md#invitations).
func TestUsersEditOnlyThemselves(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	ann, bob := registerUser(t, store, "ann"), registerUser(t, store, "bob")
	mustUpdate(t, store, func(u *postgres.Update) error { return u.ConfirmEmail(t.Context(), ann, "ann@example.com") })
	for name, want := range map[string]api.Code{
		"Ann Other": "", "ANN@example.com": "", "bob@example.com": api.Invalid, "@": api.Invalid, "bob": api.Conflict, "": api.Invalid, "a\nb": api.Invalid,
	} {
		err := store.Update(t.Context(), func(u *postgres.Update) error { return u.ChangeUser(t.Context(), ann, name, "") })
		if err == nil && want != "" || err != nil && problem.Code(err) != want {
			t.Errorf("%q: %v, want %q", name, err, want)
		}
	}
	for what, who := range map[string]identity.Principal{
		"a token with the id of a user": {Kind: identity.Bearer, ID: bob.ID}, "nobody": {}, "somebody who is none": postgres.NewUser("x"), "the server": postgres.Server(),
	} {
		for name, do := range map[string]func(*postgres.Update) error{
			"reads":             func(u *postgres.Update) error { _, err := u.User(t.Context(), who); return err },
			"changes":           func(u *postgres.Update) error { return u.ChangeUser(t.Context(), who, "new", "") },
			"has an address of": func(u *postgres.Update) error { return u.ConfirmEmail(t.Context(), who, "x@example.com") },
		} {
			if err := store.Update(t.Context(), do); problem.Code(err) != api.NotFound {
				t.Errorf("%s %s a user: %v", what, name, err)
			}
		}
	}
}

// TestInvalidAccessInput checks that bad input is rejected as invalid, never with an internal error.
func TestInvalidAccessInput(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	ctx := t.Context()
	for _, text := range []string{"", "\x00", "a\x00b", "\xff\xfe", "'; DROP TABLE users; --", strings.Repeat("x", 1<<20), "../../etc", "a@b\x00", "@", w.team + "\x00"} {
		for name, do := range map[string]func(*postgres.Update) error{
			"team's name": func(u *postgres.Update) error { return u.ChangeTeam(ctx, w.owner, w.team, text, json.RawMessage(`{}`)) },
			"team":        func(u *postgres.Update) error { _, err := u.Team(ctx, w.owner, text); return err },
			"settings": func(u *postgres.Update) error {
				return u.ChangeTeam(ctx, w.owner, w.team, "name", json.RawMessage(`"`+text+`"`))
			},
			"address": func(u *postgres.Update) error {
				_, err := u.Invite(ctx, w.owner, w.org.Organisation, text, nil)
				return err
			},
			"confirmed":   func(u *postgres.Update) error { return u.ConfirmEmail(ctx, w.owner, text) },
			"own name":    func(u *postgres.Update) error { return u.ChangeUser(ctx, w.owner, text+"\x00", "") },
			"own address": func(u *postgres.Update) error { return u.ChangeUser(ctx, w.owner, "name", text+"\x00") },
			"team of an invitation": func(u *postgres.Update) error {
				_, err := u.Invite(ctx, w.owner, w.org.Organisation, "x@example.com", []string{text})
				return err
			},
			"membership": func(u *postgres.Update) error { return u.AddMemberships(ctx, w.owner, w.team, []string{text}) },
			"access":     func(u *postgres.Update) error { return u.RemoveAccess(ctx, w.owner, text) },
			"level": func(u *postgres.Update) error {
				a := w.teamAccess(identity.Reader)
				a.Level = text + "!"
				_, err := u.PutAccess(ctx, w.owner, a)
				return err
			},
			"flags": func(u *postgres.Update) error {
				a := w.teamAccess("")
				a.Level, a.Flags = "custom", json.RawMessage(text+"[]")
				_, err := u.PutAccess(ctx, w.owner, a)
				return err
			},
			"token": func(u *postgres.Update) error { _, err := u.Token(ctx, w.owner, text); return err },
			"user":  func(u *postgres.Update) error { return u.Appoint(ctx, postgres.Server(), text, true) },
		} {
			err := store.Update(ctx, do)
			if code := problem.Code(err); err == nil || code != api.Invalid && code != api.NotFound {
				t.Errorf("%s %.20q: %v (%s)", name, text, err, code)
			}
		}
	}
}
