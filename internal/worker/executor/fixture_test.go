//go:build integration

package executor_test

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

// A fixture is a server without capacity, and a second replica's view of its database.
type fixture struct {
	executortest.Target
	t       *testing.T
	server  *daemontest.Server
	store   *postgres.Store
	control *control.Control
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) { s.Runs.Capacity, s.Runs.ProviderMirror = 0, t.TempDir() }})
	keys, errKeys := artifact.ParseRing(s.ArtifactKey)
	artifacts, errTree := artifact.CreateTree(filepath.Join(s.Data, "artifacts"), keys)
	store, errStore := postgres.Open(t.Context(), s.Database)
	f := &fixture{t: t, server: s, store: store, control: control.New(store, artifacts, keys)}
	f.must(cmp.Or(errKeys, errTree, errStore))
	t.Cleanup(func() { store.Close(); _ = artifacts.Close() })
	f.Client = f.newClient(s.Token)
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) newClient(token string) *client.Client {
	c, err := client.New(client.Server{URL: f.server.URL, Token: token, CA: f.server.CA})
	f.must(err)
	return c
}

func (f *fixture) execSQL(statement string, args ...any) {
	conn, err := pgx.Connect(f.t.Context(), f.server.Database)
	f.must(err)
	defer conn.Close(f.t.Context())
	_, err = conn.Exec(f.t.Context(), statement, args...)
	f.must(err)
}

func (f *fixture) startRun() *executortest.Run { return f.Start(f.t, executortest.Succeeds) }

// usePool sends later runs to a new pool, and returns its queue.
func (f *fixture) usePool(name string) executor.Remote {
	var pool v1.AgentPool
	var token v1.AgentToken
	f.Ask(f.t, v1.CreateAgentPool{Organisation: "default", Name: name, AgentPoolScope: v1.AgentPoolScope{AllStacks: true}}, &pool)
	f.Ask(f.t, v1.CreateAgentToken{Pool: pool.ID}, &token)
	f.AgentPool = pool.ID
	return executor.Remote{Client: f.newClient(token.Token)}
}

func newWorker(process, host string) attempt.Worker {
	return attempt.Worker{Protocol: attempt.Protocol, Version: "1", Name: process, Process: process, Host: host, Placement: host, Capacity: 20, Timeout: 3600}
}

// A claim is the result of one poll. The assignment is zero if nothing was claimed.
type claim struct {
	attempt.Assignment
	token identity.Token
	owned int
}

func (f *fixture) claimAttempt(q executor.Queue, w attempt.Worker) claim {
	f.t.Helper()
	c := claim{token: mint.RunToken()}
	all, err := q.Poll(f.t.Context(), attempt.Poll{Worker: w, Digest: c.token.Digest(), NoWait: true})
	f.must(err)
	for _, a := range all.Items {
		c.owned++
		if a.New {
			c.Assignment = a
		}
	}
	return c
}

// executeAttempt plays the runner. It completes a plan or policy attempt, and only starts an apply.
func (f *fixture) executeAttempt(c claim) {
	f.t.Helper()
	ctx, session := f.t.Context(), mint.RunToken()
	_, errOpen := f.control.OpenSession(ctx, c.token, attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: session.Digest(), ToolDigest: mint.RunToken().Digest()})
	a, err := f.control.AuthenticateRunner(ctx, session)
	f.must(cmp.Or(errOpen, err))
	if a.Phase == run.PhaseApply {
		_, err = f.control.GrantApply(ctx, a)
		f.must(err)
		return
	}
	f.must(f.control.PinTool(ctx, a, attempt.PinTool{Pin: attempt.Pin{Name: "tofu", Version: "1.12.0", Digest: "sha256:" + strings.Repeat("0", 64)}}))
	for _, file := range map[run.Phase][]run.File{run.PhasePlan: {run.FilePlan, run.FileDependencies}, run.PhasePolicy: {run.FilePlanJSON}}[a.Phase] {
		f.must(f.control.StoreAttemptFile(ctx, a, file, strings.NewReader(`{"format_version":"1.2","planned_values":{}}`)))
	}
	f.must(f.control.EndAttempt(ctx, a, attempt.Result{Outcome: run.OutcomeSucceeded, Changes: true}))
}
