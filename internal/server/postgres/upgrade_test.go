//go:build integration

package postgres_test

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// upTo returns the migrations up to a number.
func upTo(t *testing.T, number uint) fs.FS {
	t.Helper()
	entries, err := os.ReadDir("migrations")
	if err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{}
	for _, e := range entries {
		var n uint
		if _, err := fmt.Sscanf(e.Name(), "%06d_", &n); err != nil {
			t.Fatal(err)
		}
		if n > number {
			continue
		}
		text, err := os.ReadFile("migrations/" + e.Name())
		if err != nil {
			t.Fatal(err)
		}
		files["migrations/"+e.Name()] = &fstest.MapFile{Data: text}
	}
	return files
}

// first is data in the first schema: an organisation with a project and two users, one in a team, with
// tokens and roles.
const first = `
	INSERT INTO organisations VALUES ('org_0000000000000000000001', 'acme', now());
	INSERT INTO projects VALUES ('prj_0000000000000000000001', 'org_0000000000000000000001', 'network', now());
	INSERT INTO users VALUES ('usr_0000000000000000000001', 'ann', now()), ('usr_0000000000000000000002', 'bob', now());
	INSERT INTO teams VALUES ('team_0000000000000000000001', 'org_0000000000000000000001', 'operators', now());
	INSERT INTO team_members VALUES ('team_0000000000000000000001', 'usr_0000000000000000000002');
	INSERT INTO audit_heads (chain) VALUES ('org_0000000000000000000001');
	INSERT INTO grants (user_id, role, organisation) VALUES ('usr_0000000000000000000001', 'owner', 'org_0000000000000000000001');
	INSERT INTO grants (team_id, role, organisation, project)
		VALUES ('team_0000000000000000000001', 'maintainer', 'org_0000000000000000000001', 'prj_0000000000000000000001');
	INSERT INTO tokens (id, kind, user_id, description, digest, created_at)
		VALUES ('tok_0000000000000000000001', 'user', 'usr_0000000000000000000001', 'of the first version', 'DIGEST', now());
	INSERT INTO tokens (id, kind, team_id, organisation, description, digest, created_at)
		VALUES ('tok_0000000000000000000002', 'team', 'team_0000000000000000000001', 'org_0000000000000000000001', '',
			'sha256:0000000000000000000000000000000000000000000000000000000000000000', now());`

// TestUpgrade checks that users keep their tokens, organisation and roles after an upgrade
// (docs/operations/upgrade.md). It stops at the first schema, those of the releases, and the previous one.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	latest, err := postgres.Latest()
	if err != nil {
		t.Fatal(err)
	}
	for _, number := range []uint{1, 10, 25, 46, 55, 60, 63, 64, latest - 1} {
		url := postgrestest.Empty(t)
		token := identity.NewToken(identity.UserToken, [32]byte{1: byte(number)})
		if err := postgres.MigrateWith(t.Context(), url, upTo(t, 1)); err != nil {
			t.Fatal(err)
		}
		conn := connectDatabase(t, url)
		executeSQL(t, conn, strings.ReplaceAll(first, "DIGEST", token.Digest()))
		if err := postgres.MigrateWith(t.Context(), url, upTo(t, number)); err != nil {
			t.Fatalf("from 1 to %d: %v", number, err)
		}
		if err := postgres.Migrate(t.Context(), url); err != nil {
			t.Fatalf("from %d on: %v", number, err)
		}
		store, err := postgres.Open(t.Context(), url)
		if err != nil {
			t.Fatal(err)
		}
		checkUpgraded(t, store, token)
		store.Close()
	}
}

// checkUpgraded reads the original rows with the current methods.
func checkUpgraded(t *testing.T, store *postgres.Store, token identity.Token) {
	t.Helper()
	ann, err := store.Authenticate(t.Context(), token)
	if err != nil || ann.Name != "ann" {
		t.Fatalf("%+v %v", ann, err)
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		acme, err := u.Organisation(t.Context(), ann, "acme")
		if err != nil {
			t.Fatal(err)
		}
		teams, err := u.Teams(t.Context(), ann, acme.ID)
		if err != nil || len(teams) == 0 {
			t.Errorf("%+v %v", teams, err)
		}
		if _, err := u.CreateProject(t.Context(), ann, acme.ID, "made today"); err != nil {
			t.Error(err)
		}
		bob := identity.Principal{Kind: identity.Person, ID: "usr_0000000000000000000002", Name: "bob"}
		_, err = u.CreateStack(t.Context(), bob, postgres.Stack{Project: "prj_0000000000000000000001", Name: "app"})
		return err
	})
	if _, created, err := store.Administrator(t.Context(), "default"); err != nil || !created {
		t.Errorf("an administrator: %v %v", created, err)
	}
}
