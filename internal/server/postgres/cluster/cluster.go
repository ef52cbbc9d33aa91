// Package cluster runs a private PostgreSQL instance from the installed binaries, for
// tests and for servers without DATABASE_URL. It listens only on a Unix socket in a
// private directory.
package cluster

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Cluster is a running PostgreSQL instance. It stops when this process exits, even by a crash or
// kill (docs/operations/database.md#private-postgres).
type Cluster struct {
	sockets   string        // directory of the socket
	keepAlive *os.File      // Postgres stops when the last holder closes this
	ended     chan struct{} // closed once all its processes have exited
	gaveUp    bool          // valid once ended is closed

	programs Programs // programs and dir are kept for Restart
	dir      string
}

// supervise runs Postgres until its standard input, a keep-alive pipe, is closed, either by Stop or by
// the kernel when the parent dies. It then removes the scratch directory, unless Postgres failed and
// may be restarted. Pdeathsig is no substitute: it tracks a thread rather than a process, and does no
// clean-up.
const supervise = `
signal=$1 scratch=$2; shift 2
exec 4<&0 </dev/null
"$@" 4<&- & server=$!
{ read -r _ <&4; kill -s "$signal" "$server"; } & leash=$!
wait "$server"; code=$?
kill "$leash" 2>/dev/null
[ "$code" = 1 ] || rm -rf "$scratch"
exit "$code"`

// Start runs a cluster with its data in dir, creating dir if necessary. It waits for a cluster that
// is still stopping, and returns a conflict if another process runs one in dir.
func Start(ctx context.Context, programs Programs, dir string) (*Cluster, error) {
	as, err := databaseAccount()
	if err != nil {
		return nil, err
	}
	if err := as.mkdir(dir); err != nil {
		return nil, err
	}
	lock, err := lockDirectory(ctx, filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}
	defer lock.Close() // the supervisor process keeps its own copy of the lock file open
	data := filepath.Join(dir, "data")
	if err := ensureCluster(ctx, programs, as, data); err != nil {
		return nil, err
	}
	sockets, err := as.makeTemp("assize-postgres-")
	if err != nil {
		return nil, err
	}
	c, err := runDurable(ctx, programs, as, lock, dir, sockets)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(sockets))
	}
	c.programs, c.dir = programs, dir
	return c, nil
}

// GaveUp reports whether a stopped cluster exited on its own, as on a full disk.
func (c *Cluster) GaveUp() bool {
	<-c.ended
	return c.gaveUp
}

// Restart restarts a cluster from [Start] that exited on its own. The new Cluster has the same URL;
// call Stop on it, not on c.
func (c *Cluster) Restart(ctx context.Context) (*Cluster, error) {
	as, err := databaseAccount()
	if err != nil {
		return nil, err
	}
	lock, err := lockDirectory(ctx, filepath.Join(c.dir, "lock"))
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	next, err := runDurable(ctx, c.programs, as, lock, c.dir, c.sockets)
	if err != nil {
		return nil, err
	}
	c.haltServer()
	next.programs, next.dir = c.programs, c.dir
	return next, nil
}

func runDurable(ctx context.Context, programs Programs, as user, lock *os.File, dir, sockets string) (*Cluster, error) {
	// After a crash Postgres syncs its data, by default file by file, which is too slow on a busy
	// disk.
	return run(ctx, programs, as, lock, layout{data: filepath.Join(dir, "data"), sockets: sockets, log: filepath.Join(dir, "log"), scratch: sockets, signal: "INT"},
		"-c", "recovery_init_sync_method=syncfs")
}

// Scratch runs a temporary cluster for tests. It trades durability for speed and is removed when it
// stops.
func Scratch(ctx context.Context, programs Programs) (*Cluster, error) {
	as, err := databaseAccount()
	if err != nil {
		return nil, err
	}
	sweepScratch()
	dir, err := as.makeTemp("assize-postgres-")
	if err != nil {
		return nil, err
	}
	lock, err := lockDirectory(ctx, filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	data := filepath.Join(dir, "data")
	if err := copyTemplate(ctx, programs, as, data); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	c, err := run(ctx, programs, as, lock, layout{data: data, sockets: dir, log: filepath.Join(dir, "log"), scratch: dir, signal: "QUIT"},
		"-c", "fsync=off", "-c", "full_page_writes=off", "-c", "synchronous_commit=off", "-c", "autovacuum=off",
		"-c", "max_connections=300", "-c", "shared_buffers=64MB")
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return c, nil
}

// A layout holds a cluster's directories.
type layout struct {
	data, sockets, log string
	scratch            string // removed at the end
	signal             string // the signal that stops Postgres
}

// run starts Postgres under its supervisor and waits until it accepts connections.
func run(ctx context.Context, programs Programs, as user, lock *os.File, at layout, options ...string) (*Cluster, error) {
	log, err := as.openAppend(at.log)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	held, keepAlive, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer held.Close()
	// A lock file left by a killed run may name a reused PID. Our own lock proves that the
	// directory is unused.
	if err := os.Remove(filepath.Join(at.data, "postmaster.pid")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	args := append([]string{"-c", supervise, "assize-postgres", at.signal, at.scratch, programs.pathOf("postgres"),
		"-D", at.data, "-k", at.sockets, "-c", "listen_addresses=", "-c", "unix_socket_permissions=0700"}, options...)
	cmd := as.newCommand(context.Background(), "/bin/sh", args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = held, log, log, []*os.File{lock}
	detachProcess(cmd) // Ctrl-C must reach only this process, which then stops Postgres
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, keepAlive.Close())
	}
	c := &Cluster{sockets: at.sockets, keepAlive: keepAlive, ended: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the log has the exit reason
		c.gaveUp = cmd.ProcessState.ExitCode() == 1
		close(c.ended)
	}()
	if err := c.waitReady(ctx, at); err != nil {
		c.haltServer()
		return nil, err
	}
	return c, nil
}

// waitReady waits until postmaster.pid reports readiness, as pg_ctl does.
func (c *Cluster) waitReady(ctx context.Context, at layout) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return problem.New(api.Unavailable, "Postgres did not start in time: %w", ctx.Err())
		case <-c.ended:
			return problem.New(api.Unavailable, "Postgres did not start: %s", lastLines(at.log)).
				WithHint("see its log: %s", at.log)
		case <-tick.C:
			status, err := os.ReadFile(filepath.Join(at.data, "postmaster.pid"))
			if lines := bytes.Split(status, []byte("\n")); err == nil && len(lines) > 7 && bytes.HasPrefix(lines[7], []byte("ready")) {
				return nil
			}
		}
	}
}

// lastLines returns the tail of a log for error messages, since a scratch cluster's log is deleted
// when it stops.
func lastLines(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return "no log was written"
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-3):], "; ")
}

// URL returns the superuser's connection URL for a database. The database postgres always exists.
func (c *Cluster) URL(database string) string {
	query := url.Values{"host": {c.sockets}, "user": {superuser}, "sslmode": {"disable"}}
	return (&url.URL{Scheme: "postgres", Path: "/" + database, RawQuery: query.Encode()}).String()
}

// Stop stops Postgres and waits for all its processes to exit. Open connections are dropped. A
// persistent cluster keeps its committed data.
func (c *Cluster) Stop() {
	c.haltServer()
	_ = os.RemoveAll(c.sockets) // left only if Postgres gave up
}

func (c *Cluster) haltServer() {
	_ = c.keepAlive.Close() // a second call only reports that it is closed
	<-c.ended
}

// Ended returns a channel that is closed once Postgres has exited, for any reason.
func (c *Cluster) Ended() <-chan struct{} { return c.ended }

// lockDirectory locks a cluster's directory. Child processes inherit the lock with the open file, so it is
// released only when the last process of an earlier cluster exits.
func lockDirectory(ctx context.Context, path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	for until := time.Now().Add(20 * time.Second); ; {
		err := filelock.TryLock(file, filelock.Exclusive)
		if err == nil {
			return file, nil
		}
		if !errors.Is(err, filelock.ErrLocked) || ctx.Err() != nil || time.Now().After(until) {
			return nil, errors.Join(problem.New(api.Conflict, "another process is using the database in %s", filepath.Dir(path)).
				WithHint("stop the server that uses it; a second server needs its own --data"), file.Close())
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// sweepScratch removes unlocked scratch directories, left by processes that were killed before Postgres
// started or together with the supervisor. Directories that cannot be removed belong to another
// user. The one-hour minimum age far exceeds the time a start needs to take its lock.
func sweepScratch() {
	locks, err := filepath.Glob(filepath.Join(tempDir(), "assize-postgres-*", "lock"))
	if err != nil {
		return
	}
	for _, path := range locks {
		info, err := os.Stat(path)
		if err != nil || time.Since(info.ModTime()) < time.Hour {
			continue
		}
		file, err := os.Open(path)
		if err != nil {
			continue
		}
		if filelock.TryLock(file, filelock.Exclusive) == nil {
			_ = os.RemoveAll(filepath.Dir(path))
		}
		_ = file.Close()
	}
}

// runProgram runs a program to completion and includes its output in any error.
func runProgram(cmd *exec.Cmd) error {
	output, err := cmd.CombinedOutput()
	if err != nil {
		return problem.New(api.Unavailable, "%s: %w: %s", filepath.Base(cmd.Path), err, strings.TrimSpace(string(output)))
	}
	return nil
}
