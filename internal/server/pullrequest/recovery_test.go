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

func TestDuplicatedAndReorderedWebhooks(t *testing.T) {
	w := newWorld(t, nil)
	w.gh.SetDeliveries(2)
	w.Lag()
	p := w.open("change", setDNS("d2"))
	p.shows("Ready")
	w.gh.SetDeliveries(0)
	p.say("ann", "assize apply") // meant for d2
	p.push(setDNS("d3"))
	p.push(setDNS("d4"))
	w.gh.SetDeliveries(2)
	w.gh.Redeliver()
	p.replied("Apply refused", "no plan yet")
	p.shows("Ready")
	p.say("ann", "assize apply")
	p.shows("Applied")
	w.gh.Redeliver()
	p.say("ann", "assize help", "Commands:")
	w.applied("dns=d4")
}

func TestLostWebhooksAndOutage(t *testing.T) {
	w := newWorld(t, nil, polling)
	w.gh.SetDeliveries(0)
	p := w.open("change", setNet("n2"))
	p.shows("Ready")
	applying := w.pause("apply net")
	p.say("ann", "assize apply")
	applying()
	w.gh.SetOutage(true)
	applying()
	w.until("two failed passes", func() (any, bool) {
		n := w.query("SELECT failures FROM rollout_subjects WHERE rollout <> ''")
		return n, n >= 2
	})
	w.applied("net=n2")
	w.gh.SetOutage(false)
	p.shows("Applied 2")
	w.ok(w.Merge(p.number, "ann"))
	w.idle()
}

// query returns the number that a statement selects.
func (w *world) query(sql string) (n int) {
	conn, err := pgx.Connect(w.t.Context(), w.server.Database)
	w.ok(err)
	defer conn.Close(w.t.Context())
	w.ok(conn.QueryRow(w.t.Context(), sql).Scan(&n))
	return n
}

const replicaArgument = "__replica"

// serveReplica runs a server with the settings on standard input, until that is closed.
func serveReplica() {
	var s daemon.Settings
	err := json.NewDecoder(os.Stdin).Decode(&s)
	if s.Runs.Engines = []policy.Engine{rules.Engine{}}; err == nil {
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
	w.ok(errors.Join(err, cmd.Start(), json.NewEncoder(stdin).Encode(s)))
	kill = sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	w.t.Cleanup(kill)
	return kill
}

func TestServerKilledBetweenWaves(t *testing.T) {
	w, ctx := newWorld(t, nil, polling), t.Context()
	w.gh.SetDeliveries(0)
	w.ok(w.server.Stop(ctx))
	kill := w.startReplica()
	p := w.open("change", setNet("n2"))
	p.shows("Ready")
	applying := w.pause("apply net")
	p.say("ann", "assize apply")
	applying()
	kill()
	applying()

	// The worst moment: the dead server held the lease.
	w.query("WITH s AS (UPDATE rollout_subjects SET lease = 'dead', leased_until = now() + interval '1 second' RETURNING 1) SELECT count(*) FROM s")
	w.startReplica()
	p.shows("Applied 2")
	p.checks(forge.Success, forge.Success)
	dead := postgres.Subject{Repository: w.repository, Lease: "dead"}
	if err := w.store.SaveProgress(ctx, forge.Repository{}, dead, postgres.Progress{}); !errors.Is(err, postgres.ErrLeaseLost) {
		t.Errorf("saving with an expired lease: %v", err)
	}
	w.ok(w.Merge(p.number, "ann"))
	w.idle()
	w.applied("net=n2", "app=a1n2")
	w.until("retention", func() (any, bool) {
		w.ok(w.store.ExpireRollouts(ctx, time.Microsecond))
		return nil, w.query("SELECT count(*) FROM artifact_references WHERE holder LIKE 'rollout%'") == 0
	})
}
