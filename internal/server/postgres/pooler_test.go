//go:build e2e && integration

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
)

// startPgBouncer returns a URL that reaches the same database through PgBouncer.
func startPgBouncer(t *testing.T, url, mode string, size int) string {
	t.Helper()
	target, err := pgx.ParseConfig(url)
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "pgb")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	config := fmt.Sprintf("[databases]\n* = host=%s port=%d\n[pgbouncer]\nunix_socket_dir=%s\nauth_type=scram-sha-256\nauth_file=%[3]s/users\n"+
		"pool_mode=%s\ndefault_pool_size=%d\nserver_round_robin=1\n", target.Host, target.Port, dir, mode, size)
	cmd := exec.Command("../../../.bin/e2e/pgbouncer", dir+"/ini")
	if os.Getuid() == 0 { // PgBouncer refuses root, and only Postgres's user can open its socket
		owner, err := exec.Command("stat", "-c", "%U", target.Host).Output()
		if err != nil {
			t.Fatal(err)
		}
		cmd.Args = append(cmd.Args, "-u", strings.TrimSpace(string(owner)))
	}
	err = errors.Join(os.Chmod(dir, 0o777), os.WriteFile(dir+"/ini", []byte(config), 0o644),
		os.WriteFile(dir+"/users", fmt.Appendf(nil, "%q \"hunter2\"\n", target.User), 0o644), cmd.Start())
	if err != nil {
		t.Fatalf("run tools/install pgbouncer: %v", err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	for range 600 {
		if conn, err := net.Dial("unix", dir+"/.s.PGSQL.6432"); err == nil {
			conn.Close()
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	return fmt.Sprintf("host=%s port=6432 user=%s dbname=%s password=hunter2", dir, target.User, target.Database)
}

func TestPgBouncer(t *testing.T) {
	for mode, size := range map[string]int{"session": 40, "transaction": 3} {
		t.Run(mode, func(t *testing.T) {
			direct := postgrestest.Empty(t)
			url := startPgBouncer(t, direct, mode, size)
			var replicas sync.WaitGroup
			for range 4 {
				replicas.Go(func() {
					if err := postgres.Migrate(t.Context(), url); err != nil {
						t.Error(err)
					}
				})
			}
			replicas.Wait()
			checkMixedUpdates(t, url, connectDatabase(t, direct))
			checkJob(t, url)
			store, nothing := openURL(t, url), func(context.Context, *postgres.Maintenance) error { return nil }
			nested := store.Maintain(t.Context(), func(ctx context.Context, _ *postgres.Maintenance) error { return store.Maintain(ctx, nothing) })
			if after := store.Maintain(t.Context(), nothing); !errors.Is(nested, postgres.ErrSweeping) || after != nil {
				t.Errorf("maintenance during another: %v; afterwards: %v", nested, after)
			}
			if err := postgres.Migrate(t.Context(), url+"x"); err == nil || !strings.Contains(err.Error(), "authentication failed") {
				t.Errorf("wrong password: %v", err)
			}
		})
	}
}

func TestPoolerTooSmall(t *testing.T) {
	url := startPgBouncer(t, postgrestest.Empty(t), "transaction", 1)
	if err := postgres.Migrate(t.Context(), url+" connect_timeout=3"); !strings.Contains(problem.Hint(err), "pool size") {
		t.Error(err)
	}
}
