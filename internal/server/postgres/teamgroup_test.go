//go:build integration

package postgres_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestGroupSync(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	ctx := t.Context()
	owner, org := createOrganisation(t, store, "acme")
	var kim identity.Principal
	signIn := func(unknown error, groups ...string) (err error) {
		kim, err = store.SignIn(ctx, postgres.ExternalIdentity{Issuer: "https://idp.test", Subject: "1", Email: "kim@example.com", Verified: true,
			Groups: groups, GroupsErr: unknown}, func(string) bool { return true })
		return err
	}
	expect := func(want string, groups ...string) {
		t.Helper()
		var got string
		err := errors.Join(signIn(nil, groups...), conn.QueryRow(ctx, `SELECT coalesce(string_agg(t.name, ' ' ORDER BY t.name), '') FROM teams t
			JOIN team_memberships x ON x.team_id = t.id JOIN memberships m ON m.id = x.membership WHERE m.user_id = $1`, kim.ID).Scan(&got))
		if err != nil || got != want {
			t.Fatalf("groups %q give teams %q (%v), want %q", groups, got, err, want)
		}
	}
	overage := errors.New("too many groups")
	if err := signIn(overage); err != nil {
		t.Errorf("unknown groups without mappings: %v", err)
	}
	var ops postgres.Team
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		ops, err = u.CreateTeam(ctx, owner, org.Organisation, "ops")
		return errors.Join(err, u.MapTeam(ctx, owner, ops.ID, "/ops"), u.ChangeOrganisation(ctx, owner,
			postgres.Organisation{ID: org.Organisation, Name: "acme", UserTokens: true, Settings: []byte(`{"owners-team-saml-role-id":"admins"}`)}))
	})
	if err := signIn(overage); !errors.Is(err, overage) {
		t.Errorf("unknown groups with mappings: %v", err)
	}
	before := len(auditEntries(t, store, owner, org.Organisation))
	expect("", "", "ops", "owners")
	expect("ops owners", "/ops", "admins")
	expect("ops", "/ops")
	log := auditEntries(t, store, owner, org.Organisation)
	var actions []string
	for _, e := range log[before:] {
		actions = append(actions, e.Action)
	}
	if err := identity.Verify(slices.Values(log)); err != nil || strings.Join(actions, " ") != "team:add_member team:add_member team:remove_member" {
		t.Errorf("audit log: %v, %v", actions, err)
	}

	// A member who was added directly stays, and so does the last owner.
	mustUpdate(t, store, func(u *postgres.Update) error { return u.AddMember(ctx, owner, ops.ID, kim.ID) })
	expect("ops owners", "admins")
	owners := teamNamed(t, store, owner, org.Organisation, "owners")
	mustUpdate(t, store, func(u *postgres.Update) error { return u.RemoveMember(ctx, owner, owners.ID, owner.ID) })
	expect("ops owners")
}

func TestRemovalEndsSingleSignOn(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	ctx := t.Context()
	owner, org := createOrganisation(t, store, "acme")
	signIn := func() (identity.Principal, error) {
		return store.SignIn(ctx, postgres.ExternalIdentity{Issuer: "https://idp.test", Subject: "1", Email: "kim@example.com", Verified: true,
			Groups: []string{"ops"}}, func(string) bool { return true })
	}
	invite := func(u *postgres.Update) error {
		_, err := u.Invite(ctx, owner, org.Organisation, "kim@example.com", nil)
		return err
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		ops, err := u.CreateTeam(ctx, owner, org.Organisation, "ops")
		return errors.Join(err, u.MapTeam(ctx, owner, ops.ID, "ops"))
	})
	kim, err := signIn()
	var membership string
	if err := errors.Join(err, conn.QueryRow(ctx, "SELECT id FROM memberships WHERE user_id = $1", kim.ID).Scan(&membership)); err != nil {
		t.Fatal(err)
	}
	var token identity.Token
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		token, _, err = u.CreateToken(ctx, kim, postgres.TokenRequest{Owner: kim.ID})
		return errors.Join(err, invite(u))
	})

	mustUpdate(t, store, func(u *postgres.Update) error { return u.RemoveMembership(ctx, owner, membership) })
	if _, err := signIn(); err == nil || !strings.Contains(err.Error(), "removed") {
		t.Errorf("the sign-in after the removal: %v", err)
	}

	mustUpdate(t, store, invite)
	if _, err := signIn(); err != nil || queryCount(t, conn, "SELECT count(*) FROM team_memberships WHERE from_group") != 1 {
		t.Errorf("the group has no effect after a new invitation: %v", err)
	}
	if _, err := store.Authenticate(ctx, token); err == nil {
		t.Error("the token has outlived the removal")
	}
}
