//go:build integration

package postgres_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestTwoMigrators checks that one of several concurrent processes migrates, and that all of them
// succeed (docs/operations/database.md#migrations).
func TestTwoMigrators(t *testing.T) {
	t.Parallel()
	url := postgrestest.Empty(t)
	if _, err := postgres.Open(t.Context(), url); problem.Code(err) != api.Conflict {
		t.Errorf("an empty database: %v, want a conflict", err)
	}
	var all sync.WaitGroup
	for range 3 {
		all.Go(func() {
			if err := postgres.Migrate(t.Context(), url+"&pool_max_conns=1"); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	store, err := postgres.Open(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	store.Close()
}

// TestNewerSchema checks that a build older than the schema does not start.
func TestNewerSchema(t *testing.T) {
	t.Parallel()
	url := postgrestest.URL(t)
	executeSQL(t, connectDatabase(t, url), "UPDATE schema_migrations SET version = version + 1")
	latest, err := postgres.Latest()
	if err != nil {
		t.Fatal(err)
	}
	_, errOpen := postgres.Open(t.Context(), url)
	for _, err := range []error{errOpen, postgres.Migrate(t.Context(), url)} {
		if problem.Code(err) != api.Refused || !strings.Contains(err.Error(), fmt.Sprint(latest+1)) || problem.Hint(err) == "" {
			t.Errorf("%v (%s), want a refusal that says which version is needed", err, problem.Hint(err))
		}
	}
}

// TestFailedMigration checks that a failed migration is rolled back entirely, that the error gives the
// cause, and that the next start retries it.
func TestFailedMigration(t *testing.T) {
	t.Parallel()
	url := postgrestest.Empty(t)
	conn := connectDatabase(t, url)
	files := fstest.MapFS{
		"migrations/000001_one.up.sql": {Data: []byte("CREATE TABLE one (n int);\nINSERT INTO one VALUES (1);\nALTER TABLE mine ADD COLUMN n int;")},
		"migrations/000002_two.up.sql": {Data: []byte("CREATE TABLE two (n int);\nINSERT INTO two VALUES (1);\nALTER TABLE thine ADD COLUMN n int;")},
	}
	for number, table := range []string{"mine", "thine"} {
		for range 2 {
			err := postgres.MigrateWith(t.Context(), url, files)
			which := fmt.Sprintf("migration %d ", number+1)
			why := fmt.Sprintf("relation %q does not exist", table)
			if problem.Code(err) != api.Unavailable || !strings.Contains(err.Error(), which) || !strings.Contains(err.Error(), why) {
				t.Fatalf("%v, want that %sfailed, and why", err, which)
			}
			if n := queryCount(t, conn, "SELECT count(*) FROM pg_class WHERE relname IN ('one', 'two')"); n != number {
				t.Errorf("there are %d tables: half of the migration was kept", n)
			}
		}
		executeSQL(t, conn, "CREATE TABLE "+table+" ()")
	}
	if err := postgres.MigrateWith(t.Context(), url, files); err != nil {
		t.Fatal(err)
	}
	if n := queryCount(t, conn, "SELECT (SELECT count(*) FROM one) + (SELECT count(*) FROM two)"); n != 2 {
		t.Errorf("they left %d rows, want one each", n)
	}
}

// TestDirtyVersion resumes a migration that an earlier release began and rolled back.
func TestDirtyVersion(t *testing.T) {
	t.Parallel()
	url := postgrestest.Empty(t)
	conn := connectDatabase(t, url)
	executeSQL(t, conn, "CREATE TABLE one (); CREATE TABLE schema_migrations AS SELECT 2::bigint AS version, true AS dirty")
	files := fstest.MapFS{
		"migrations/000001_one.up.sql": {Data: []byte("CREATE TABLE one ()")},
		"migrations/000002_two.up.sql": {Data: []byte("CREATE TABLE two AS SELECT 1 AS n")},
	}
	if err := postgres.MigrateWith(t.Context(), url, files); err != nil {
		t.Fatal(err)
	}
	if n := queryCount(t, conn, "SELECT count(*) FROM two, schema_migrations m WHERE version = 2 AND NOT dirty AND two.xmin = m.xmin"); n != 1 {
		t.Error("the migration and its version were not committed together")
	}
}

// TestMigrationCreatesMemberships checks that users with a role or team become members and keep their
// permissions.
func TestMigrationCreatesMemberships(t *testing.T) {
	t.Parallel()
	url := postgrestest.Empty(t)
	before := fstest.MapFS{}
	for _, name := range []string{"migrations/000001_identity.up.sql", "migrations/000002_stack.up.sql"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		before[name] = &fstest.MapFile{Data: text}
	}
	if err := postgres.MigrateWith(t.Context(), url, before); err != nil {
		t.Fatal(err)
	}
	ann, bob := postgres.NewUser("ann"), postgres.NewUser("bob")
	const org, team, project = "org_0000000000000000000000", "team_0000000000000000000000", "prj_0000000000000000000000"
	conn := connectDatabase(t, url)
	for _, sql := range []string{
		fmt.Sprintf("INSERT INTO users VALUES ('%s', 'ann', now()), ('%s', 'bob', now())", ann.ID, bob.ID),
		"INSERT INTO organisations VALUES ('" + org + "', 'acme', now())",
		"INSERT INTO audit_heads (chain) VALUES ('" + org + "')",
		"INSERT INTO projects VALUES ('" + project + "', '" + org + "', 'one', now())",
		"INSERT INTO teams VALUES ('" + team + "', '" + org + "', 'ops', now())",
		fmt.Sprintf("INSERT INTO team_members VALUES ('%s', '%s'), ('%s', '%s')", team, ann.ID, team, bob.ID),
		fmt.Sprintf("INSERT INTO grants (user_id, role, organisation) VALUES ('%s', 'owner', '%s')", ann.ID, org),
		fmt.Sprintf("INSERT INTO grants (team_id, role, organisation, project) VALUES ('%s', 'reader', '%s', '%s')", team, org, project),
	} {
		executeSQL(t, conn, sql)
	}
	if err := postgres.Migrate(t.Context(), url); err != nil {
		t.Fatal(err)
	}
	store, err := postgres.Open(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	mustView(t, store, func(v *postgres.View) error {
		members, err := v.Memberships(t.Context(), ann, org)
		if len(members) != 2 || !slices.Contains(members[0].Teams, team) || !slices.Contains(members[1].Teams, team) {
			t.Errorf("the members are %+v, %v", members, err)
		}
		_, err = v.Project(t.Context(), bob, project)
		return err
	})
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, err := u.CreateProject(t.Context(), ann, org, "two")
		return err
	})
}
