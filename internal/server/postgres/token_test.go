//go:build integration

package postgres_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestTeamAndTokens checks that members and a team's token have the team's permissions, that an
// organisation's token has its own role, and that a user's token acts as the user.
func TestTeamAndTokens(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	grantRole(t, store, w.owner, w.team, identity.Maintainer, w.org)
	tokens := map[string]identity.Token{}
	mustUpdate(t, store, func(u *postgres.Update) error {
		if err := u.AddMember(t.Context(), w.owner, w.team, w.member.ID); err != nil {
			return err
		}
		for _, r := range []struct {
			who identity.Principal
			postgres.TokenRequest
		}{
			{w.member, postgres.TokenRequest{Owner: w.member.ID, Description: "mine"}},
			{w.owner, postgres.TokenRequest{Owner: w.team, Description: "ours"}},
			{w.owner, postgres.TokenRequest{Owner: w.org.Organisation, Role: identity.Maintainer, Description: "of all"}},
		} {
			token, created, err := u.CreateToken(t.Context(), r.who, r.TokenRequest)
			if err != nil {
				return err
			}
			if created.Digest != token.Digest() {
				t.Errorf("%s: the digest is not the token's", r.Description)
			}
			tokens[r.Description] = token
		}
		return nil
	})
	for name, token := range tokens {
		who, err := store.Authenticate(t.Context(), token)
		if err != nil {
			t.Fatal(err)
		}
		createProject(t, store, who, w.org.Organisation, strings.ReplaceAll(name, " ", "-"))
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.DeleteTeam(t.Context(), w.owner, w.team) })
	_, err := store.Authenticate(t.Context(), tokens["ours"])
	if problem.Code(err) != api.Unauthenticated {
		t.Errorf("the token of a team that is gone: %v", err)
	}
}

// TestTokensAreNotStored also checks that no user can create a token for another.
func TestTokensAreNotStored(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	var token identity.Token
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		token, _, err = u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: w.owner.ID, Expires: time.Now().Add(time.Hour)})
		return err
	})
	for _, table := range []string{"tokens", "audit_entries", "river_job"} {
		if n := queryCount(t, conn, "SELECT count(*) FROM "+table+" x WHERE x::text LIKE '%' || $1 || '%'", token.Reveal()[9:30]); n != 0 {
			t.Errorf("%s holds the token", table)
		}
	}
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		_, _, err := u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: w.member.ID})
		return err
	})
	if problem.Code(err) != api.NotFound {
		t.Errorf("an owner creates a token for another user: %v", err)
	}
}

// TestExpired checks that a token stops working at its expiry, and that its scheduled job deletes it
// (docs/operations/database.md#transactions).
func TestExpired(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	var token identity.Token
	var created identity.Credential
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		token, created, err = u.CreateToken(t.Context(), w.owner,
			postgres.TokenRequest{Owner: w.org.Organisation, Role: identity.Reader, Expires: time.Now().Add(300 * time.Millisecond)})
		return err
	})
	if n := queryCount(t, conn, "SELECT count(*) FROM river_job WHERE kind = 'token_expire' AND args->>'token' = $1", created.ID); n != 1 {
		t.Fatalf("%d jobs were left with the token", n)
	}
	time.Sleep(time.Until(created.Expires))
	_, err := store.Authenticate(t.Context(), token)
	if problem.Code(err) != api.Unauthenticated || !strings.Contains(err.Error(), "expired") {
		t.Errorf("%v, want that it expired", err)
	}
	ctx, stop := context.WithCancel(t.Context())
	worked := make(chan error)
	go func() { worked <- store.Work(ctx) }()
	for until := time.Now().Add(2 * time.Minute); queryCount(t, conn, "SELECT count(*) FROM tokens WHERE id = $1", created.ID) != 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(until) {
			t.Fatal("the token is still there")
		}
	}
	stop()
	if err := <-worked; err != nil {
		t.Error(err)
	}
	log := auditEntries(t, store, w.owner, w.org.Organisation)
	if last := log[len(log)-1]; last.Action != "token:expire" || last.Object != created.ID || last.Principal.Kind != "server" {
		t.Errorf("the last entry is %+v", last)
	}
}
