//go:build integration

package postgres_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// teamNamed returns the team of an organisation with this name.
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
		"DisableMember":     func(u *postgres.Update) error { return u.DisableMember(ctx, who, w.membership) },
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
		t.Errorf("flags without a role let a member see the stack: %v", err)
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
	var created identity.Credential
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		token, created, err = u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: w.owner.ID})
		return err
	})
	use := func() time.Time {
		t.Helper()
		if _, err := store.Authenticate(t.Context(), token); err != nil {
			t.Fatal(err)
		}
		mustView(t, store, func(v *postgres.View) (err error) {
			created, err = v.Token(t.Context(), w.owner, created.ID)
			return err
		})
		return created.Used
	}
	if !created.Used.IsZero() {
		t.Errorf("the new token is already marked as used at %v", created.Used)
	}
	first := use()
	if first.IsZero() || !use().Equal(first) {
		t.Errorf("used at %v, then at %v", first, created.Used)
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
		"a token with the id of a user": {Kind: identity.Bearer, ID: bob.ID}, "an empty principal": {}, "an unknown user": postgres.NewUser("x"), "the server": postgres.Server(),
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
			"user":  func(u *postgres.Update) error { return u.SetSiteAdmin(ctx, postgres.Server(), text, true) },
		} {
			err := store.Update(ctx, do)
			if code := problem.Code(err); err == nil || code != api.Invalid && code != api.NotFound {
				t.Errorf("%s %.20q: %v (%s)", name, text, err, code)
			}
		}
	}
}
