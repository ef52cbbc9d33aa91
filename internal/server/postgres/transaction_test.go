//go:build integration

package postgres_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestViewCannotWrite checks that a view's transaction is read-only
// (docs/operations/database.md#transactions).
func TestViewCannotWrite(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	err := store.View(t.Context(), func(v *postgres.View) error {
		_, err := v.Tx().Exec(t.Context(), "DELETE FROM users")
		return err
	})
	if err == nil || problem.Code(err) != api.Internal {
		t.Errorf("%v, want an error", err)
	}
}

func TestViewIsASnapshot(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	owner, org := createOrganisation(t, store, "acme")
	mustView(t, store, func(v *postgres.View) error {
		for range 2 {
			projects, err := v.Projects(t.Context(), owner, org.Organisation)
			if err != nil || len(projects) != 1 {
				t.Errorf("the view sees %v (%v), want the default one", projects, err)
			}
			createProject(t, store, owner, org.Organisation, "later"+fmt.Sprint(time.Now().UnixNano()))
		}
		return nil
	})
}

// TestRolledBack checks that a failed update leaves no change, audit entry or job
// (docs/operations/database.md#transactions).
func TestRolledBack(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	owner, org := createOrganisation(t, store, "acme")
	before := len(auditEntries(t, store, owner, org.Organisation))
	changed := errors.New("changed my mind")
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		if _, err := u.CreateProject(t.Context(), owner, org.Organisation, "p"); err != nil {
			return err
		}
		_, _, err := u.CreateToken(t.Context(), owner, postgres.TokenRequest{Owner: owner.ID, Expires: time.Now().Add(time.Hour)})
		if err != nil {
			return err
		}
		return changed
	})
	if !errors.Is(err, changed) || err.Error() != changed.Error() {
		t.Errorf("%v, want the error of the function as it is", err)
	}
	for _, table := range []string{"projects WHERE name = 'p'", "tokens", "river_job"} {
		if n := queryCount(t, conn, "SELECT count(*) FROM "+table); n != 0 {
			t.Errorf("%d rows are left in %s", n, table)
		}
	}
	if after := len(auditEntries(t, store, owner, org.Organisation)); after != before {
		t.Errorf("%d entries are left in the audit log", after-before)
	}
}

// TestRetried checks that one of two conflicting transactions is retried, and that neither caller sees
// an error.
func TestRetried(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	executeSQL(t, conn, "CREATE TABLE doctors (name text PRIMARY KEY, on_call bool); INSERT INTO doctors VALUES ('a', true), ('b', true)")
	var both, all sync.WaitGroup
	both.Add(2)
	var mu sync.Mutex
	runs := 0
	for _, name := range []string{"a", "b"} {
		first := true
		all.Go(func() {
			mustUpdate(t, store, func(u *postgres.Update) error {
				mu.Lock()
				runs++
				mu.Unlock()
				var others int
				if err := u.Tx().QueryRow(t.Context(), "SELECT count(*) FROM doctors WHERE on_call AND name <> $1", name).Scan(&others); err != nil {
					return err
				}
				if first { // both have read before either writes
					first = false
					both.Done()
					both.Wait()
				}
				if others == 0 {
					return nil
				}
				_, err := u.Tx().Exec(t.Context(), "UPDATE doctors SET on_call = false WHERE name = $1", name)
				return err
			})
		})
	}
	all.Wait()
	if runs != 3 {
		t.Errorf("the functions ran %d times, want one of them twice", runs)
	}
	if n := queryCount(t, conn, "SELECT count(*) FROM doctors WHERE on_call"); n != 1 {
		t.Errorf("%d are on call, want 1", n)
	}
}

// TestHiddenConflictIsRetried checks that a conflict causes a retry whatever the function does with the error.
func TestHiddenConflictIsRetried(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	notFound := problem.New(api.NotFound, "not found")
	for name, result := range map[string]error{"replaced": notFound, "ignored": nil} {
		runs := 0
		err := store.Update(t.Context(), func(u *postgres.Update) error {
			runs++
			if runs > 1 {
				return nil
			}
			_, _ = u.Tx().Exec(t.Context(), "DO $$ BEGIN RAISE SQLSTATE '40001'; END $$")
			return result
		})
		if runs != 2 || err != nil {
			t.Errorf("%s: %d runs and %v, want 2 and no error", name, runs, err)
		}
	}

	runs := 0
	err := store.Update(t.Context(), func(*postgres.Update) error {
		runs++
		return notFound
	})
	if runs != 1 || !errors.Is(err, notFound) {
		t.Errorf("without a conflict: %d runs and %v, want one and its own error", runs, err)
	}
}

// TestRetriesEnd checks that retries are limited.
func TestRetriesEnd(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	runs := 0
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		runs++
		_, err := u.Tx().Exec(t.Context(), "DO $$ BEGIN RAISE SQLSTATE '40001'; END $$")
		return err
	})
	if runs != 10 || problem.Code(err) != api.Limited || problem.Hint(err) == "" {
		t.Errorf("%d runs and %v, want 10, and that there is a limit", runs, err)
	}
}

// TestConnectionLostBeforeCommit drops the connection before the commit. Nothing is stored, the error says so,
// and the store keeps working (docs/operations/database.md#transactions).
func TestConnectionLostBeforeCommit(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	owner, org := createOrganisation(t, store, "acme")
	runs := 0
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		runs++
		if _, err := u.CreateProject(t.Context(), owner, org.Organisation, "lost"); err != nil {
			return err
		}
		killBackend(t, conn, int(u.Tx().Conn().PgConn().PID()))
		_, err := u.CreateProject(t.Context(), owner, org.Organisation, "lost-too")
		return err
	})
	if runs != 1 || problem.Code(err) != api.Unavailable || errors.Is(err, postgres.ErrNotKnown) {
		t.Errorf("%d runs and %v, want one and unavailable", runs, err)
	}
	createProject(t, store, owner, org.Organisation, "kept")
	if n := queryCount(t, conn, "SELECT count(*) FROM projects"); n != 2 {
		t.Errorf("there are %d projects, want the default one and the last one", n)
	}
	if err := identity.Verify(slices.Values(auditEntries(t, store, owner, org.Organisation))); err != nil {
		t.Error(err)
	}
}

// TestConnectionLostDuringCommit drops the connection during the commit. The outcome is unknown, so it is not
// retried (docs/operations/database.md#transactions).
func TestConnectionLostDuringCommit(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	owner, org := createOrganisation(t, store, "acme")
	executeSQL(t, conn, `CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(60); RETURN NULL; END $$`)
	executeSQL(t, conn, `CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON projects DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()`)
	pid := make(chan int, 1)
	var killer sync.WaitGroup
	defer killer.Wait()
	killer.Go(func() {
		victim := <-pid
		for t.Context().Err() == nil {
			var committing bool
			err := conn.QueryRow(t.Context(), "SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $1 AND wait_event IS NOT NULL", victim).Scan(&committing)
			if err == nil && committing {
				killBackend(t, conn, victim)
				return
			}
			time.Sleep(5 * time.Millisecond)
		}
	})
	runs := 0
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		runs++
		pid <- int(u.Tx().Conn().PgConn().PID())
		_, err := u.CreateProject(t.Context(), owner, org.Organisation, "who-knows")
		return err
	})
	if runs != 1 || !errors.Is(err, postgres.ErrNotKnown) || problem.Code(err) != api.Unavailable || !strings.Contains(err.Error(), "may or may not have been saved") {
		t.Errorf("%d runs and %v, want one and an error that says that the outcome is not known", runs, err)
	}
}

// TestLostCommitResponse checks that the change is stored once, and that the caller is told that the
// outcome is unknown.
func TestLostCommitResponse(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	owner, org := createOrganisation(t, store, "acme")
	behind, err := postgres.Open(t.Context(), postgrestest.Between(t, conn.Config().ConnString(), dropCommitResponse))
	if err != nil {
		t.Fatal(err)
	}
	defer behind.Close()
	runs := 0
	err = behind.Update(t.Context(), func(u *postgres.Update) error {
		runs++
		_, err := u.CreateProject(t.Context(), owner, org.Organisation, fmt.Sprint("run-", runs))
		return err
	})
	if !errors.Is(err, postgres.ErrNotKnown) || problem.Hint(err) == "" {
		t.Errorf("%v, want an error that says that the outcome is not known", err)
	}
	if n := queryCount(t, conn, "SELECT count(*) FROM projects WHERE name LIKE 'run-%'"); n != 1 || runs != 1 {
		t.Errorf("%d projects after %d runs, want one and one", n, runs)
	}
}

// dropCommitResponse relays traffic, but disconnects instead of forwarding the server's confirmation of a
// commit.
func dropCommitResponse(client, server net.Conn) {
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	buffer := make([]byte, 1<<16)
	for {
		n, err := server.Read(buffer)
		if err != nil || bytes.Contains(buffer[:n], []byte("COMMIT\x00")) {
			return
		}
		if _, err := client.Write(buffer[:n]); err != nil {
			return
		}
	}
}

func killBackend(t *testing.T, conn *pgx.Conn, pid int) {
	if _, err := conn.Exec(t.Context(), "SELECT pg_terminate_backend($1, 5000)", pid); err != nil {
		t.Error(err)
	}
}

// TestCanceledCallerReleasesLocks also checks that its changes are rolled back.
func TestCanceledCallerReleasesLocks(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	owner, org := createOrganisation(t, store, "acme")
	ctx, cancel := context.WithCancel(t.Context())
	err := store.Update(ctx, func(u *postgres.Update) error {
		if _, err := u.CreateProject(ctx, owner, org.Organisation, "p"); err != nil {
			return err
		}
		cancel()
		return ctx.Err()
	})
	if problem.Code(err) != api.Limited {
		t.Errorf("%v, want limited", err)
	}
	createProject(t, store, owner, org.Organisation, "p")
	if n := queryCount(t, conn, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"); n != 0 {
		t.Errorf("%d locks are left", n)
	}
}

// TestUnreachable checks that no error shows the URL with its password.
func TestUnreachable(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"postgres://user:hunter2@127.0.0.1:1/db?connect_timeout=2", "postgres://user:hunter2@%zz/"} {
		_, errOpen := postgres.Open(t.Context(), address)
		for _, err := range []error{errOpen, postgres.Migrate(t.Context(), address)} {
			if err == nil || problem.Code(err) == api.Internal || strings.Contains(err.Error()+problem.Hint(err), "hunter2") {
				t.Errorf("%s: %s: %v", address, problem.Code(err), err)
			}
		}
	}
}

// TestPanicReleasesQueue checks that an update that panics, or is canceled while it waits, does not
// block the stack.
func TestPanicReleasesQueue(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	lock := func(ctx context.Context) error {
		return store.UpdateStack(ctx, w.stack.ID, func(u *postgres.Update) error {
			_, err := u.LockStack(ctx, w.owner, w.stack.ID, postgres.LockRequest{Reason: "a test"})
			return err
		})
	}
	if err := lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	func() {
		defer func() { _ = recover() }()
		_ = store.UpdateStack(t.Context(), w.stack.ID, func(*postgres.Update) error {
			waits, cancel := context.WithCancel(t.Context())
			cancel()
			if err := lock(waits); problem.Code(err) != api.Limited {
				t.Errorf("with a cancelled context: %v", err)
			}
			panic("a test")
		})
	}()
	if err := lock(t.Context()); problem.Code(err) != api.Locked {
		t.Errorf("%v, want that it is locked", err)
	}
}
