//go:build integration

package postgres_test

import (
	"errors"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestAccountAdministration(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	ctx := t.Context()
	builtIn, _, err := store.Administrator(ctx, "default")
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(t, store)
	stranger := registerUser(t, store, "stranger")
	for name, do := range map[string]func(*postgres.Update) error{
		"Users":               func(u *postgres.Update) error { _, err := u.Users(ctx, stranger); return err },
		"DisableUser":         func(u *postgres.Update) error { _, err := u.DisableUser(ctx, stranger, w.owner.ID, true); return err },
		"EnableUser":          func(u *postgres.Update) error { return u.EnableUser(ctx, stranger, w.owner.ID) },
		"MaxTokenLifetime":    func(u *postgres.Update) error { _, err := u.MaxTokenLifetime(ctx, stranger); return err },
		"SetMaxTokenLifetime": func(u *postgres.Update) error { _, err := u.SetMaxTokenLifetime(ctx, stranger, 0); return err },
	} {
		if err := store.Update(ctx, do); problem.Code(err) != api.Forbidden {
			t.Errorf("%s by a stranger: %v", name, err)
		}
	}
	err = store.Update(ctx, func(u *postgres.Update) error { _, err := u.DisableUser(ctx, w.owner, builtIn.ID, false); return err })
	if problem.Code(err) != api.Conflict {
		t.Errorf("disabling the built-in administrator: %v", err)
	}
	expectCreated := func(counts map[identity.Principal]int) {
		t.Helper()
		mustView(t, store, func(v *postgres.View) error {
			for who, want := range counts {
				if got, err := v.TokensCreatedBy(ctx, who, w.owner.ID); err != nil || len(got) != want {
					t.Errorf("%s sees %d tokens (%v), want %d", who.Name, len(got), err, want)
				}
			}
			return nil
		})
	}
	expectCreated(map[identity.Principal]int{stranger: 0, builtIn: 2}) // a team's and an agent's
	mustUpdate(t, store, func(u *postgres.Update) error { _, err := u.DisableUser(ctx, builtIn, w.owner.ID, false); return err })
	expectCreated(map[identity.Principal]int{builtIn: 0})
	mustView(t, store, func(v *postgres.View) error {
		// Temporary URLs act as the user without a token.
		if _, err := v.Stack(ctx, w.owner, w.stack.ID); problem.Code(err) != api.NotFound {
			t.Errorf("a disabled owner reads a stack: %v", err)
		}
		return nil
	})
}

func TestDisablingEndsTheTokensOfCreatedUsers(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	ctx := t.Context()
	leaver, org := createOrganisation(t, store, "acme")
	admin, _, err := store.Administrator(ctx, "default")
	if err != nil {
		t.Fatal(err)
	}
	var member postgres.Membership
	var token identity.Token
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		member, token, err = u.CreateMember(ctx, leaver, org.Organisation, postgres.NewMember{Name: "new"})
		return err
	})
	if _, err := store.Authenticate(ctx, token); err != nil {
		t.Fatal(err)
	}

	mustUpdate(t, store, func(u *postgres.Update) error { _, err := u.DisableUser(ctx, admin, leaver.ID, false); return err })
	if _, err := store.Authenticate(ctx, token); problem.Code(err) != api.Unauthenticated {
		t.Errorf("the token that the leaver has seen: %v", err)
	}
	if queryCount(t, conn, `SELECT count(*) FROM tokens WHERE user_id = $1`, member.User) != 1 {
		t.Error("the expired token is gone, so its user cannot be given a new one")
	}
}

func TestMaxTokenLifetime(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	ctx := t.Context()
	owner, org := createOrganisation(t, store, "acme")
	create := func(u *postgres.Update, expires time.Time) error {
		_, _, err := u.CreateToken(ctx, owner, postgres.TokenRequest{Owner: owner.ID, Expires: expires})
		return err
	}
	soon, late := time.Now().Add(time.Hour), time.Now().AddDate(2, 0, 0)
	createBoth := func(u *postgres.Update) error { return errors.Join(create(u, time.Time{}), create(u, soon)) }
	mustUpdate(t, store, createBoth)
	mustUpdate(t, store, func(u *postgres.Update) error { return create(u, late) })
	mustUpdate(t, store, func(u *postgres.Update) error {
		shortened, err := u.SetMaxTokenLifetime(ctx, owner, 24*3600)
		if err == nil && shortened != 2 {
			t.Errorf("%d tokens were shortened, want 2", shortened)
		}
		return err
	})
	mustUpdate(t, store, createBoth)
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, _, err := u.CreateMember(ctx, owner, org.Organisation, postgres.NewMember{Name: "new"})
		return err
	})
	for hours, want := range map[int]int{1: 2, 24: 4} {
		if got := queryCount(t, conn, `SELECT count(*) FROM tokens WHERE round(extract(epoch FROM expires_at - created_at) / 3600) = $1`, hours); got != want {
			t.Errorf("%d tokens last %d hours, want %d", got, hours, want)
		}
	}
}
