//go:build integration

package postgres_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/state"
)

func TestRetention(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), postgrestest.URL(t)
	store, err := postgres.Open(ctx, url)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	w, conn := newWorld(t, store), connectDatabase(t, url)

	versions, uploads := make([]string, 4), make([]string, 4)
	for i := range 4 {
		mustUpdate(t, store, func(u *postgres.Update) error {
			digest := "sha256:" + strings.Repeat(strconv.Itoa(i+2), 64)
			c, _, errCreate := u.CreateConfiguration(ctx, w.owner, w.stack.ID, postgres.Configuration{Source: "tfe-api"})
			_, errUpload := u.KeepConfiguration(ctx, w.owner, c.ID, postgres.Archive{Digest: digest, Size: 1})
			_, errLock := u.LockStack(ctx, w.owner, w.stack.ID, postgres.LockRequest{})
			v, err := u.WriteState(ctx, w.owner, w.stack.ID, postgres.NewState{Write: state.Write{Serial: int64(i + 2), MD5: digest[7:39]},
				Intermediate: i == 3, Kept: &postgres.Kept{Artifact: digest}})
			versions[i], uploads[i] = v.ID, c.ID
			return errors.Join(errCreate, errUpload, errLock, err, u.UnlockStack(ctx, w.owner, w.stack.ID, ""))
		})
	}
	for i, r := range []struct{ stage, record string }{
		{"applied", `{"granted":{}}`},
		{"applied", `{"granted":{},"request":{"configuration":"` + uploads[0] + `"}}`},
		{"failed", `{"granted":{}}`},
		{"discarded", `{}`},
		{"discarded", `{}`},
		{"needs_approval", `{"before":{"id":"` + versions[0] + `"},"request":{"configuration":"` + uploads[1] + `"}}`},
	} {
		_, err := conn.Exec(ctx, `INSERT INTO runs (id, organisation, stack, operation, source, stage, waiting, accepted, expired, record, created_at, ended_at)
			VALUES ($1, $2, $3, 'plan_and_apply', 'api', $4, false, $4 = 'applied', false, $5, now(), CASE WHEN $4 <> 'needs_approval' THEN now() END)`,
			fmt.Sprintf("run_%032d", i), w.org.Organisation, w.stack.ID, r.stage, r.record)
		if err != nil {
			t.Fatal(err)
		}
	}

	expect := func(keep time.Duration, want string) {
		t.Helper()
		var got string
		err := errors.Join(store.ApplyRetention(ctx, postgres.Retention{Uploads: keep, Runs: keep, States: keep}), conn.QueryRow(ctx, `SELECT concat_ws(' ',
			(SELECT string_agg(right(id, 1), '' ORDER BY id) FROM runs),
			(SELECT string_agg(right(digest, 1), '' ORDER BY digest) FROM configurations WHERE id = ANY($1)),
			(SELECT string_agg(serial::text, '' ORDER BY serial) FROM state_history WHERE id = ANY($2)))`, uploads, versions).Scan(&got))
		if err != nil || got != want {
			t.Errorf("keeping %v leaves the runs, uploads and states %q, %v; want %q", keep, got, err, want)
		}
	}
	expect(0, "012345a 2345 2345")
	expect(time.Hour, "012345a 2345 2345")
	expect(time.Microsecond, "1245a 235 245")

	references, err := store.References(ctx, time.Now())
	if err != nil || slices.Contains(references, postgres.Reference{Kind: "state", Owner: w.stack.ID, Digest: "sha256:" + strings.Repeat("3", 64)}) {
		t.Errorf("a backup still needs the deleted version: %v", err)
	}
	for _, id := range versions {
		if err := store.Update(ctx, func(u *postgres.Update) error { return u.DeleteState(ctx, w.owner, id) }); err == nil {
			t.Errorf("deleted %s, which is needed or gone", id)
		}
	}
}

func TestCompatibleSchemas(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), postgrestest.URL(t)
	conn := connectDatabase(t, url)
	var declared bool
	if err := conn.QueryRow(ctx, "SELECT compatible_schemas() @> version FROM schema_migrations").Scan(&declared); !declared {
		t.Fatalf("the last migration must restate compatible_schemas: %v", err)
	}

	for _, later := range []struct {
		statement string
		works     bool
	}{
		{"UPDATE schema_migrations SET version = 900", false},
		{"CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql RETURN int8range(800, 901)", false},
		{"CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql RETURN int8range(1, 901)", true},
	} {
		if _, err := conn.Exec(ctx, later.statement); err != nil {
			t.Fatal(err)
		}
		store, err := postgres.Open(ctx, url)
		if err == nil {
			err = errors.Join(postgres.Migrate(ctx, url), store.Ready(ctx))
			store.Close()
		}
		if (err == nil) != later.works {
			t.Errorf("after %s: %v", later.statement, err)
		}
	}
}
