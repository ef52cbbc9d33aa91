//go:build integration

package cluster_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestMain is also the process that starts a cluster and is then killed.
func TestMain(m *testing.M) {
	if os.Getenv("ASSIZE_TEST_VICTIM") == "" {
		os.Exit(m.Run())
	}
	programs, err := cluster.Find(binDir())
	if err != nil {
		panic(err)
	}
	c, err := cluster.Scratch(context.Background(), programs)
	if err != nil {
		panic(err)
	}
	fmt.Println(c.URL("postgres"))
	select {}
}

// binDir returns the directory in which the tests' Postgres is linked.
func binDir() string { return filepath.Join("..", "..", "..", "..", ".bin", "postgres") }

func findPrograms(t *testing.T) cluster.Programs {
	t.Helper()
	programs, err := cluster.Find(binDir())
	if err != nil {
		t.Fatal(err)
	}
	return programs
}

// queryText returns the first column of the first row that a query gives.
func queryText(t *testing.T, url, sql string) string {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.WithoutCancel(t.Context()))
	var value string
	if err := conn.QueryRow(t.Context(), sql).Scan(&value); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return value
}

// socketDir returns the directory of the socket that a URL names.
func socketDir(t *testing.T, text string) string {
	t.Helper()
	u, err := url.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return u.Query().Get("host")
}

func TestScratch(t *testing.T) {
	c, err := cluster.Scratch(t.Context(), findPrograms(t))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Stop()
	if got := queryText(t, c.URL("postgres"), "SHOW listen_addresses"); got != "" {
		t.Errorf("it listens on %q, want no network at all", got)
	}
	dir := socketDir(t, c.URL("postgres"))
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory of the socket is %v (%v), want one that is closed to others", info.Mode(), err)
	}
	c.Stop()
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after Stop %s is still there: %v", dir, err)
	}
}

// TestSweep checks that a start removes the leftovers of a process killed before Postgres ran, but
// never a directory in use.
func TestSweep(t *testing.T) {
	tmp := t.TempDir()
	makePassable(t, tmp)
	t.Setenv("TMPDIR", tmp)
	long := time.Now().Add(-48 * time.Hour)
	running, err := cluster.Scratch(t.Context(), findPrograms(t))
	if err != nil {
		t.Fatal(err)
	}
	defer running.Stop()
	held, left, fresh := socketDir(t, running.URL("")), filepath.Join(tmp, "assize-postgres-left"), filepath.Join(tmp, "assize-postgres-fresh")
	for _, dir := range []string{left, fresh} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "lock"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{held, left} {
		if err := os.Chtimes(filepath.Join(dir, "lock"), long, long); err != nil {
			t.Fatal(err)
		}
	}
	next, err := cluster.Scratch(t.Context(), findPrograms(t))
	if err != nil {
		t.Fatal(err)
	}
	next.Stop()
	for dir, want := range map[string]bool{held: true, left: false, fresh: true} {
		if _, err := os.Stat(dir); (err == nil) != want {
			t.Errorf("%s exists: %v, want %v", dir, err == nil, want)
		}
	}
}

// TestKilled kills the process that started a cluster, as a time-out of go test
// or the kernel would: neither a process nor a directory may be left
// (docs/operations/database.md#private-postgres).
func TestKilled(t *testing.T) {
	victim := exec.Command(os.Args[0])
	victim.Env = append(os.Environ(), "ASSIZE_TEST_VICTIM=1")
	victim.Stderr = os.Stderr
	out, err := victim.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := victim.Start(); err != nil {
		t.Fatal(err)
	}
	defer victim.Wait()
	defer victim.Process.Kill()
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	dir := socketDir(t, strings.TrimSpace(line))
	status, err := os.ReadFile(filepath.Join(dir, "data", "postmaster.pid"))
	if err != nil {
		t.Fatal(err)
	}
	process := filepath.Join("/proc", strings.SplitN(string(status), "\n", 2)[0])
	if err := victim.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{process, dir} {
		gone := func() bool { _, err := os.Stat(path); return errors.Is(err, fs.ErrNotExist) }
		for until := time.Now().Add(2 * time.Minute); !gone(); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(until) {
				t.Fatalf("%s is still there", path)
			}
		}
	}
}

// TestPersistentCluster checks that data survives a restart, that one process uses it at a time, that
// a second start waits, and that a failed start gives the cause.
func TestPersistentCluster(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "some", "where")
	makePassable(t, filepath.Dir(filepath.Dir(dir)))
	first, err := cluster.Start(t.Context(), findPrograms(t), dir)
	if err != nil {
		t.Fatal(err)
	}
	queryText(t, first.URL("postgres"), "SELECT lo_from_bytea(4711, 'yes')::text")
	hurry, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := cluster.Start(hurry, findPrograms(t), dir); problem.Code(err) != api.Conflict {
		t.Errorf("a second cluster in one directory: %v, want a conflict", err)
	}
	go first.Stop()
	second, err := cluster.Start(t.Context(), findPrograms(t), dir)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Stop()
	if got := queryText(t, second.URL("postgres"), "SELECT convert_from(lo_get(4711), 'UTF8')"); got != "yes" {
		t.Errorf("the large object holds %q", got)
	}
	second.Stop()
	if second.GaveUp() {
		t.Error("a stopped cluster counts as failed")
	}

	conf := filepath.Join(dir, "data", "postgresql.conf")
	if err := os.WriteFile(conf, []byte("no_such_setting = 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = cluster.Start(t.Context(), findPrograms(t), dir)
	if problem.Code(err) != api.Unavailable || !strings.Contains(err.Error(), "no_such_setting") {
		t.Errorf("%v, want what Postgres says", err)
	}
}

// makePassable lets every user traverse the test's temporary directories.
func makePassable(t *testing.T, dir string) {
	t.Helper()
	for ; dir != os.TempDir() && dir != "/"; dir = filepath.Dir(dir) {
		if err := os.Chmod(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOtherVersion checks that data of another major version is neither modified nor started.
func TestOtherVersion(t *testing.T) {
	dir := t.TempDir()
	makePassable(t, dir)
	if err := os.Mkdir(filepath.Join(dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "data", "PG_VERSION"), []byte("9\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := cluster.Start(t.Context(), findPrograms(t), dir)
	if problem.Code(err) != api.Conflict || !strings.Contains(problem.Hint(err), "PostgreSQL 9") {
		t.Errorf("%v (%s), want a conflict that says which programs are needed", err, problem.Hint(err))
	}
}

func TestFind(t *testing.T) {
	old := t.TempDir()
	for name, script := range map[string]string{"initdb": "#!/bin/sh\n", "postgres": "#!/bin/sh\necho 'postgres (PostgreSQL) 14.9'\n"} {
		if err := os.WriteFile(filepath.Join(old, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", old)
	if programs, err := cluster.Find(binDir()); err != nil || strings.Contains(programs.Version(), "14.9") {
		t.Errorf("%q (%v), want the old one passed over", programs.Version(), err)
	}
	t.Setenv("ASSIZE_POSTGRES_BIN", old)
	if _, err := cluster.Find(binDir()); problem.Code(err) != api.Invalid || !strings.Contains(err.Error(), old) {
		t.Errorf("%v, want an error that names the configured directory", err)
	}
}
