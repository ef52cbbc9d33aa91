//go:build integration

package daemon_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// populatedServer starts a server with states, a secret and an unsupported setting.
func populatedServer(t *testing.T) (daemon.Maintenance, writer) {
	var m daemon.Maintenance
	s := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) { m.Settings = *s }})
	w := writer{t, s.Client(t), s.URL, s.Token}
	w.createAndLock()
	w.writeVersion(1)
	w.writeVersion(2)
	w.do("POST", "/api/v2/organizations/default/ssh-keys", `{"data":{"type":"ssh-keys","attributes":{"name":"git","value":"secret"}}}`)
	w.do("POST", "/api/v2/organizations/default/workspaces",
		`{"data":{"type":"workspaces","attributes":{"name":"other","description":"é\t\\N\n\\.\n","auto-destroy-activity-duration":"1d"}}}`)
	return m, w
}

// queryText returns the single text value of a query, or "" for a statement without rows.
func queryText(t *testing.T, database, sql string) (text string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), database)
	wantError(t, err, "")
	defer conn.Close(t.Context())
	if err := conn.QueryRow(t.Context(), sql).Scan(&text); !errors.Is(err, pgx.ErrNoRows) {
		wantError(t, err, "")
	}
	return text
}

const everythingStored = `SELECT string_agg(line, E'\n' ORDER BY line) FROM (
	SELECT query_to_xml(format('SELECT t::text FROM %I t ORDER BY 1', tablename), true, true, '')::text
		FROM pg_tables WHERE schemaname = 'public' AND tablename !~ '^(river_|Operator|launch_controls|store_claim)'
	UNION ALL SELECT concat(conname, pg_get_constraintdef(oid)) FROM pg_constraint WHERE contype = 'f'
	UNION ALL SELECT concat(tgname, tgenabled) FROM pg_trigger WHERE NOT tgisinternal
	UNION ALL SELECT concat(sequencename, last_value) FROM pg_sequences WHERE sequencename !~ '^(river_|Operator)') s (line)`

// hideHeader moves the first matching artifact header away, and returns a function that puts it back.
func hideHeader(t *testing.T, store, pattern string) (restore func()) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(store, "header", pattern))
	if len(files) == 0 {
		t.Fatalf("no %s in %s", pattern, store)
	}
	hidden := filepath.Join(t.TempDir(), "header")
	run(t, "mv", files[0], hidden)
	return func() { run(t, "mv", hidden, files[0]) }
}

// backUpUnchanged returns a backup and its content. It repeats the backup if a background job
// of the server, such as the resource index, wrote meanwhile.
func backUpUnchanged(t *testing.T, m daemon.Maintenance) (location, stored string) {
	t.Helper()
	for range 20 {
		location, stored = t.TempDir(), queryText(t, m.Settings.Database, everythingStored)
		_, err := m.Backup(t.Context(), location)
		wantError(t, err, "")
		if stored == queryText(t, m.Settings.Database, everythingStored) {
			return location, stored
		}
	}
	t.Fatal("the database keeps changing")
	return "", ""
}

func TestRestore(t *testing.T) {
	t.Parallel()
	source, w := populatedServer(t)
	queryText(t, source.Settings.Database, `SELECT count(setval(oid, 1000))::text FROM pg_class WHERE relkind = 'S'`)
	queryText(t, source.Settings.Database, `CREATE TABLE "Operator's notes" (id serial)`)
	location, want := backUpUnchanged(t, source)
	w.writeVersion(3)
	for location, want := range map[string]string{location: "not empty", source.Settings.Artifacts + "/b": "outside", "": "outside", "gs://b": "unsupported"} {
		_, err := source.Backup(t.Context(), location)
		wantError(t, err, want)
	}
	_, err := source.Restore(t.Context(), location)
	wantError(t, err, "database is not empty")

	// No failure prevents the next attempt.
	target := daemon.Maintenance{Settings: newSettings(t, postgrestest.Empty(t), artifact.NewKey())}
	_, err = target.Restore(t.Context(), location)
	wantError(t, err, "missing key")
	target.Settings.ArtifactKey += " " + source.Settings.ArtifactKey
	for _, c := range [][2]string{{"backup/manifest/*", "invalid backup"}, {"state/*/*", "was not restored"}, {"backup/table/*", "not found"}} {
		unhide := hideHeader(t, location, c[0])
		_, err = target.Restore(t.Context(), location)
		wantError(t, err, c[1])
		unhide()
	}
	wantError(t, startAndStop(t, target.Settings), "another database")
	report, err := target.Restore(t.Context(), location)
	if err != nil || report.Secrets != 1 || !strings.Contains(fmt.Sprint(report.Warnings), "Operator's notes") {
		t.Fatalf("%+v, %v", report, err)
	}
	if diff := cmp.Diff(want, queryText(t, target.Settings.Database, everythingStored)); diff != "" {
		t.Error(diff)
	}

	s := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) { *s = target.Settings; s.NewAdminToken = true }})
	if got := (writer{t, s.Client(t), s.URL, s.Token}).currentSerial(); got != 2 {
		t.Errorf("restored serial %d, want 2", got)
	}
	if queryText(t, target.Settings.Database, `SELECT restore_paused()::text`) != "true" {
		t.Error("the restored server is not paused")
	}
}

func TestRestoreIDPausesOnce(t *testing.T) {
	t.Parallel()
	settings := newSettings(t, postgrestest.URL(t), artifact.NewKey())
	for _, start := range []struct{ id, paused string }{{"", "false"}, {"a", "true"}, {"b", "true"}, {"a", "false"}} {
		settings.RestoreID = start.id
		wantError(t, startAndStop(t, settings), "")
		if got := queryText(t, settings.Database, `SELECT restore_paused()::text`); got != start.paused {
			t.Errorf("--restore-id %q: paused is %s", start.id, got)
		}
		queryText(t, settings.Database, `UPDATE launch_controls SET restored = false`)
	}
}

func TestVerify(t *testing.T) {
	t.Parallel()
	m, _ := populatedServer(t)
	if r, err := m.Verify(t.Context()); err != nil || r.References != 2 || !strings.Contains(fmt.Sprint(r.Unsupported), "auto-destroy") {
		t.Fatalf("%+v, %v", r, err)
	}
	hideHeader(t, m.Settings.Artifacts, "state/*/*")
	states, _ := filepath.Glob(filepath.Join(m.Settings.Artifacts, "header/state/*/*"))
	wantError(t, os.Truncate(states[0], 100), "")
	queryText(t, m.Settings.Database, `UPDATE ssh_keys SET value = value || 'x'::bytea`)
	_, err := m.Backup(t.Context(), t.TempDir())
	wantError(t, err, "cannot be restored: 3 problems")

	m.Settings.AllowMissingArtifacts = true
	_, err = m.Verify(t.Context())
	wantError(t, err, "verification failed: 3 problems")
	location := t.TempDir()
	_, err = m.Backup(t.Context(), location)
	wantError(t, err, "")
	target := daemon.Maintenance{Settings: newSettings(t, postgrestest.URL(t), m.Settings.ArtifactKey)}
	_, err = target.Restore(t.Context(), location)
	wantError(t, err, "verification failed: 3 problems")
}

func TestReportListsKeysInUse(t *testing.T) {
	t.Parallel()
	m, _ := populatedServer(t)
	m.Settings.ArtifactKey = artifact.NewKey() + " " + m.Settings.ArtifactKey + " " + artifact.NewKey()
	verified, err := m.Verify(t.Context())
	wantError(t, err, "")
	saved, err := m.Backup(t.Context(), t.TempDir()) // the first key encrypts it
	wantError(t, err, "")
	if len(verified.Keys) != 1 || len(saved.Keys) != 2 || saved.Keys[1] != verified.Keys[0] {
		t.Errorf("the server uses %v, and its backup %v", verified.Keys, saved.Keys)
	}
}
