//go:build integration

package control_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// resumeAgo ends a database's pause after a restore, as if that had happened a while ago.
func resumeAgo(t *testing.T, url string, ago time.Duration) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	testkit.Must(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), `UPDATE launch_controls SET restored = false, resumed_at = now() - $1::interval`, ago)
	testkit.Must(t, err)
}

// startReplica returns a new process's view of a database and of the artifacts in w.dir.
func (w world) startReplica(t *testing.T, url string) world {
	t.Helper()
	artifacts, err := artifact.OpenTree(w.dir, w.keys)
	testkit.Must(t, err)
	t.Cleanup(func() { _ = artifacts.Close() })
	w.store, err = postgres.Open(t.Context(), url)
	testkit.Must(t, err)
	t.Cleanup(w.store.Close)
	w.Control, w.url = control.New(w.store, artifacts, w.keys), url
	return w
}

func (w world) expectClaim(t *testing.T, when string, want bool) {
	t.Helper()
	held, err := w.ClaimStore(t.Context())
	if paused := w.store.CheckResumed(t.Context()) != nil; err != nil || held != want || paused == want {
		t.Errorf("%s: holds the claim: %t, paused: %t, %v", when, held, paused, err)
	}
}

func TestReplicasShareTheClaim(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var replicas sync.WaitGroup
	for range 3 {
		replica := w.startReplica(t, w.url)
		replicas.Go(func() {
			for range 10 {
				replica.expectClaim(t, "beside other replicas", true)
			}
		})
	}
	replicas.Wait()
	w.startReplica(t, w.url).expectClaim(t, "after a restart", true)
}

func TestRestoredCopyCollectsOnlyAlone(t *testing.T) {
	t.Parallel()
	keys, err := artifact.ParseRing(artifact.NewKey())
	testkit.Must(t, err)
	site, url := world{dir: t.TempDir(), keys: keys}, postgrestest.URL(t)
	snapshot := postgrestest.Copy(t, url)
	original, drill := site.startReplica(t, url), site.startReplica(t, snapshot)
	artifacts, err := artifact.OpenTree(site.dir, keys)
	testkit.Must(t, err)
	defer artifacts.Close()
	expectSwept := func(when string, w world, want int) {
		t.Helper()
		_, _, err := artifacts.Add(t.Context(), postgres.KindPlan, "stack", strings.NewReader("unreferenced"))
		testkit.Must(t, err)
		site.ageArtifacts(t, 2*control.SweepGrace)
		if swept, err := w.Sweep(t.Context(), control.SweepGrace); err != nil || swept.Artifacts != want {
			t.Errorf("%s: swept %d, want %d; %v", when, swept.Artifacts, want, err)
		}
	}

	original.expectClaim(t, "first start", true)
	drill.expectClaim(t, "start of the snapshot", false)
	expectSwept("paused drill", drill, 0)
	site.startReplica(t, url).expectClaim(t, "restart beside a paused drill", true)

	drill.expectClaim(t, "review of the pause", false)
	resumeAgo(t, snapshot, 0)
	drill.expectClaim(t, "resumed drill", true)
	expectSwept("resumed drill", drill, 0)
	expectSwept("original beside a resumed drill", original, 1)
	resumeAgo(t, snapshot, 25*time.Hour)
	expectSwept("drill after the original took its claim back", drill, 0)
	drill.expectClaim(t, "drill after the original took its claim back", false)

	resumeAgo(t, snapshot, 25*time.Hour)
	expectSwept("restored database without its original", drill, 1)
	site.startReplica(t, url).expectClaim(t, "return to the original", false)
}
