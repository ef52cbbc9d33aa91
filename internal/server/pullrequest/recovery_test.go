//go:build integration

package pullrequest_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestLostWebhooksAndOutage(t *testing.T) {
	w := newWorld(t, nil, enablePolling)
	w.gh.SetDeliveries(0)
	p := w.openPull("change", setNet("n2"))
	p.awaitComment("Ready")
	applying := w.pauseAt("apply net")
	p.postComment("ann", "assize apply")
	applying()
	w.gh.SetOutage(true)
	applying()
	w.waitUntil("two failed passes", func() (any, bool) {
		n := w.queryCount("SELECT failures FROM rollout_subjects WHERE rollout <> ''")
		return n, n >= 2
	})
	w.expectApplied("net=n2")
	w.gh.SetOutage(false)
	p.awaitComment("Applied 2")
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()
}

// queryCount returns the number that a statement selects.
func (w *world) queryCount(sql string) (n int) {
	conn, err := pgx.Connect(w.t.Context(), w.server.Database)
	w.must(err)
	defer conn.Close(w.t.Context())
	w.must(conn.QueryRow(w.t.Context(), sql).Scan(&n))
	return n
}

const replicaArgument = "__replica"

// serveReplica runs a server with the settings on standard input, until that is closed.
func serveReplica() {
	var s daemon.Settings
	err := json.NewDecoder(os.Stdin).Decode(&s)
	s.Runs.Engines = []policy.Engine{rules.Engine{}}
	if err == nil {
		_, err = daemon.Start(context.Background(), s, slog.Default())
	}
	if err != nil {
		panic(err)
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

func (w *world) startReplica() (kill func()) {
	s := w.settings
	s.Runs.Engines, s.Listen = nil, w.server.Host
	cmd := exec.Command(os.Args[0], replicaArgument)
	cmd.Stderr = w.t.Output()
	stdin, err := cmd.StdinPipe()
	w.must(errors.Join(err, cmd.Start(), json.NewEncoder(stdin).Encode(s)))
	kill = sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	w.t.Cleanup(kill)
	return kill
}

func TestServerKilledBetweenWaves(t *testing.T) {
	w, ctx := newWorld(t, nil, enablePolling), t.Context()
	w.gh.SetDeliveries(0)
	w.must(w.server.Stop(ctx))
	kill := w.startReplica()
	p := w.openPull("change", setNet("n2"))
	p.awaitComment("Ready")
	applying := w.pauseAt("apply net")
	p.postComment("ann", "assize apply")
	applying()
	kill()
	applying()

	// The worst moment: the dead server held the lease.
	w.queryCount("WITH s AS (UPDATE rollout_subjects SET lease = 'dead', leased_until = now() + interval '1 second' RETURNING 1) SELECT count(*) FROM s")
	w.startReplica()
	p.awaitComment("Applied 2")
	p.awaitChecks(forge.Success, forge.Success)
	dead := postgres.Subject{Repository: w.repository, Lease: "dead"}
	if err := w.store.SaveProgress(ctx, forge.Repository{}, dead, postgres.Progress{}); !errors.Is(err, postgres.ErrLeaseLost) {
		t.Errorf("saving with an expired lease: %v", err)
	}
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()
	w.expectApplied("net=n2", "app=a1n2")
	w.waitUntil("retention", func() (any, bool) {
		w.must(w.store.ExpireRollouts(ctx, time.Microsecond))
		return nil, w.queryCount("SELECT count(*) FROM artifact_references WHERE holder LIKE 'rollout%'") == 0
	})
}
