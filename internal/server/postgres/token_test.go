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
	if _, err := conn.Exec(t.Context(), "UPDATE tokens SET created_at = created_at - interval '91 days', expires_at = expires_at - interval '91 days'"); err != nil {
		t.Fatal(err)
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

func TestDefaultExpiryAndRenewal(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	ctx := t.Context()
	admin, _, err := store.Administrator(ctx, "acme")
	if err != nil {
		t.Fatal(err)
	}
	stranger, _ := createOrganisation(t, store, "other")
	var bob postgres.Membership
	var first, ofAgent identity.Token
	var shared identity.Credential
	var agent postgres.AgentToken
	mustUpdate(t, store, func(u *postgres.Update) error {
		home, err := u.Home(ctx, admin, "acme")
		if err != nil {
			return err
		}
		if bob, first, err = u.CreateMember(ctx, admin, home.ID, postgres.NewMember{Name: "bob"}); err != nil {
			return err
		}
		if _, shared, err = u.CreateToken(ctx, admin, postgres.TokenRequest{Owner: home.ID, Role: identity.Reader}); err != nil {
			return err
		}
		pool, err := u.CreateAgentPool(ctx, admin, postgres.AgentPool{Organisation: home.ID, Name: "pool"})
		if err != nil {
			return err
		}
		ofAgent, agent, err = u.CreateAgentToken(ctx, admin, pool.ID, "", time.Time{})
		return err
	})
	const day = 24 * time.Hour
	if user, organisation, pool := bob.TokenExpires.Sub(bob.Created), shared.Expires.Sub(shared.Created), agent.Expires.Sub(agent.Created); user != 90*day || organisation != 365*day || pool != 365*day {
		t.Errorf("the tokens last %s, %s and %s", user, organisation, pool)
	}
	if _, _, err := store.AuthenticateAgent(ctx, ofAgent); err != nil {
		t.Error(err)
	}

	var renewed identity.Token
	renew := func(who identity.Principal) error {
		return store.Update(ctx, func(u *postgres.Update) (err error) {
			renewed, _, err = u.CreateToken(ctx, who, postgres.TokenRequest{Owner: bob.User})
			return err
		})
	}
	if err := renew(admin); problem.Code(err) != api.NotFound {
		t.Errorf("a token for a user who has one: %v", err)
	}
	for _, table := range []string{"tokens", "agent_tokens"} {
		if _, err := conn.Exec(ctx, "UPDATE "+table+" SET created_at = now() - interval '2 days', expires_at = now() - interval '1 day'"); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := store.AuthenticateAgent(ctx, ofAgent); err == nil || !strings.Contains(problem.Hint(err), "assize agent token create") {
		t.Errorf("an expired agent token: %v", err)
	}
	if _, err := store.Authenticate(ctx, first); err == nil || !strings.Contains(problem.Hint(err), "--owner "+bob.User) {
		t.Errorf("an expired user token: %v", err)
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.SetSiteAdmin(ctx, admin, stranger.ID, true) })
	if err := renew(stranger); err == nil {
		t.Error("a site administrator has got a token for another organisation")
	}
	if err := renew(admin); err != nil {
		t.Fatal(err)
	}
	if who, err := store.Authenticate(ctx, renewed); err != nil || who.ID != bob.User {
		t.Errorf("the new token acts as %v: %v", who, err)
	}
}
