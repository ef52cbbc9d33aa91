package daemon

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/executor"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// startRuns starts the executor and the periodic work of runs, until ctx ends.
func (s *Server) startRuns(ctx context.Context) error {
	o := s.settings.Runs
	allow, err := egress.Parse(o.AllowNetwork)
	if err != nil {
		return err
	}
	e, err := o.newExecutor(ctx, s.executorProcess())
	if err != nil {
		return err
	}
	stopping := make(chan struct{})
	s.http.RegisterOnShutdown(sync.OnceFunc(func() { close(stopping) }))
	toForges := s.settings.Forge.allowForge(allow)
	rollouts := s.newRolloutEngine(toForges)
	s.control.ConfigureRuns(control.RunOptions{URL: s.URL(), Engines: o.Engines, DefaultExecutionMode: o.DefaultMode, Stopping: stopping, Outbound: allow,
		ProviderHost: o.ProviderHost, Observe: s.observeRuns(), CheckStorage: s.checkStorage, Forges: s.startForges(ctx, toForges),
		ChangedRepositories: rollouts.ChangedRepositories, ReplayRules: rollouts.ReplayRules, Authority: s.settings.authorityFile(), ReviewLinks: o.ReviewLinks,
		Guests: o.Guests, Poll: o.Poll, CheckExecutor: func(ctx context.Context) error { return s.checkExecutor(ctx, e.Backend) }})
	s.repeatTask(ctx, "record rejected certificates", rejectionsInterval, s.recordRejections)
	s.shareProviderCache(ctx, e.Backend)
	s.startExecutor(ctx, e)
	s.watchStorage(ctx)
	s.registerOperatorMetrics()
	s.repeatTask(ctx, "prune agents", 10*time.Minute, s.store.PruneAgents)
	s.startRollouts(ctx, rollouts)
	s.startActions(ctx)
	s.pollTask(ctx, "reconcile runs", time.Second, s.runReconciler())
	s.repeatTask(ctx, "start drift runs", min(o.DriftInterval/10, time.Minute), func(ctx context.Context) error { return s.control.StartDriftRuns(ctx, o.DriftInterval) })
	s.repeatTask(ctx, "expire provider schemas", time.Hour, s.store.ExpireSchemas)
	if h := o.History; h != (postgres.Retention{}) {
		s.repeatTask(ctx, "apply retention", min(cmp.Or(h.States, h.Runs, h.Uploads), time.Hour), func(ctx context.Context) error { return s.store.ApplyRetention(ctx, h) })
	}
	if o.Retention > 0 {
		s.repeatTask(ctx, "expire runs", min(o.Retention, 5*time.Minute), func(ctx context.Context) error {
			err := s.store.ExpireRuns(ctx, o.Retention)
			_, errDelete := s.control.DeleteReleased(ctx)
			return errors.Join(err, errDelete)
		})
	}
	return nil
}

// checkExecutor returns the reason why this server cannot execute runs, or nil.
func (s *Server) checkExecutor(ctx context.Context, backend executor.Backend) error {
	switch local, isLocal := backend.(*executor.Local); {
	case s.settings.Runs.Capacity == 0:
		return errors.New("its --run-capacity is 0")
	case strings.HasPrefix(s.URL(), "http://"):
		return errors.New("it has no HTTPS")
	case isLocal && (runtime.GOOS != "linux" || sandbox.Diagnose() != ""): // a trial sandbox is too slow for every stack
		return local.Sandboxes.Check(ctx)
	}
	return nil
}

// startExecutor runs e until ctx ends or s.stopExecutor is called.
func (s *Server) startExecutor(ctx context.Context, e *executor.Executor) {
	e.Grace, e.Abort = s.settings.Grace, ctx.Done()
	ctx, stop := context.WithCancel(ctx)
	stopped := make(chan struct{})
	s.working.Go(func() {
		defer close(stopped)
		_ = e.Run(ctx, ctx) // Run fails only if the server rejects an agent, and this executor is not one
	})
	s.stopExecutor = func(ctx context.Context) {
		stop()
		select {
		case <-stopped:
		case <-ctx.Done():
		}
	}
}

func (s *Server) repeatTask(ctx context.Context, task string, every time.Duration, do func(context.Context) error) {
	s.repeatAfter(ctx, task, func() bool { return retry.Sleep(ctx, every) }, do)
}

// pollTask is [Server.repeatTask] for a task that looks for changes in the database. It slows down while the server is idle.
func (s *Server) pollTask(ctx context.Context, task string, every time.Duration, do func(context.Context) error) {
	s.repeatAfter(ctx, task, func() bool { return s.store.AwaitPoll(ctx, every) }, do)
}

func (s *Server) repeatAfter(ctx context.Context, task string, wait func() bool, do func(context.Context) error) {
	s.working.Go(func() {
		for wait() {
			if err := do(ctx); err != nil && ctx.Err() == nil {
				s.log.Warn("cannot "+task, "error", err)
			}
		}
	})
}

// runnerSilence is how long an attempt can go unheard before it counts as lost.
const runnerSilence = 2 * time.Minute

// runReconciler returns a function that advances runs and abandons the attempts of silent runners. It counts silence
// only while the database is reachable and its disk has space, because runners cannot report during an outage.
func (s *Server) runReconciler() func(context.Context) error {
	reachable := time.Now()
	return func(ctx context.Context) error {
		err := s.store.AdvanceRuns(ctx)
		if err != nil && problem.Code(err) == api.Unavailable || s.storageFull() {
			reachable = time.Now()
		}
		if time.Since(reachable) < runnerSilence {
			return err
		}
		return errors.Join(err, s.store.AbandonSilentAttempts(ctx, runnerSilence))
	}
}

func (s *Server) executorProcess() executorProcess {
	p := executorProcess{queue: s.control.Queue(), log: s.log, data: s.settings.Data, url: s.URL(),
		hide: []string{s.settings.Artifacts, s.settings.ArtifactKeyFile, s.settings.CertificateKey, s.settings.Forge.TokenFile, s.settings.Forge.KeyFile},
		ca:   runnerCertificates(filepath.Join(s.settings.Data, "ca.pem"), s.settings.Certificate)}
	if s.settings.PublicURL == "" {
		p.address = s.listener.Addr().String()
	}
	return p
}
