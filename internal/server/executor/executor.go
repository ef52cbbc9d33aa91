// Package executor runs queued attempts in sandboxes on this machine, and reconciles
// those sandboxes with the database. It decides nothing about a run.
package executor

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"time"

	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/sandbox"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/toolchain"
)

// An Executor is one replica's share of the capacity. Set the exported fields, then call Run.
type Executor struct {
	Control   *control.Control
	Store     *postgres.Store
	Sandboxes *sandbox.Local
	Tools     *toolchain.Store
	Log       *slog.Logger

	Dir       string // for caches
	Host      string // identifies Sandboxes across restarts
	Capacity  int
	Timeout   time.Duration          // of one attempt
	Bootstrap attempt.Bootstrap      // the fields that all attempts share
	Observe   func(postgres.Attempt) // called when a lease is released

	tasks map[string]task // by attempt
	done  chan string
}

// A task is the one goroutine that works on an attempt.
type task struct {
	cancel   func()
	cleaning bool
}

// Run executes attempts until ctx ends. Applies keep running after that; other attempts
// return to the queue.
func (e *Executor) Run(ctx context.Context) {
	wake, stop := e.Store.Listen(postgres.AttemptsTopic)
	defer stop()
	e.tasks, e.done = map[string]task{}, make(chan string)
	for ctx.Err() == nil {
		if err := e.reconcile(ctx); err != nil && ctx.Err() == nil {
			e.Log.Warn("cannot reconcile sandboxes", "error", err)
		}
		select {
		case id := <-e.done:
			delete(e.tasks, id)
		case <-wake:
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
	for len(e.tasks) > 0 {
		delete(e.tasks, <-e.done)
	}
	if err := e.drain(context.WithoutCancel(ctx)); err != nil {
		e.Log.Warn("cannot requeue attempts", "error", err)
	}
}

// reconcile starts the task that each of the host's attempts needs, and fills free slots.
func (e *Executor) reconcile(ctx context.Context) error {
	attempts, err := e.Store.HostAttempts(ctx, e.Host)
	if err != nil {
		return err
	}
	for _, a := range attempts {
		switch t, busy := e.tasks[a.ID]; {
		case busy && a.Ended && !t.cleaning:
			t.cancel()
		case busy:
		case !a.Ended:
			e.start(ctx, a, e.watch)
		case a.Leased || !a.Preserve:
			e.start(ctx, a, e.clean)
		}
	}
	for {
		var secret [32]byte
		_, _ = rand.Read(secret[:]) // never fails
		token := identity.NewToken(identity.RunToken, secret)
		a, err := e.Store.ClaimAttempt(ctx, e.Host, e.Capacity, e.Timeout, token)
		if err != nil || a.ID == "" {
			return err
		}
		e.start(ctx, a, func(ctx context.Context, a postgres.Attempt) error { return e.launch(ctx, a, token) })
	}
}

func (e *Executor) start(ctx context.Context, a postgres.Attempt, do func(context.Context, postgres.Attempt) error) {
	ctx, cancel := context.WithCancel(ctx)
	e.tasks[a.ID] = task{cancel, a.Ended}
	go func() {
		defer cancel()
		if err := do(ctx, a); err != nil && ctx.Err() == nil && !errors.Is(err, postgres.ErrAttemptOver) {
			e.Log.Warn("sandbox operation failed", "run", a.Run, "attempt", a.ID, "error", err)
			select { // the next pass retries
			case <-ctx.Done():
			case <-time.After(2 * time.Second):
			}
		}
		e.done <- a.ID
	}()
}

// watch ends an attempt whose sandbox stops, or was never created, without a result.
func (e *Executor) watch(ctx context.Context, a postgres.Attempt) error {
	status, err := e.Sandboxes.Wait(ctx, a.ID)
	if err != nil {
		return err
	}
	outcome := run.OutcomeUncertain
	if a.Phase != run.PhaseApply && time.Now().After(a.Deadline) {
		outcome = run.OutcomeFailed // a retry would time out too
	}
	return e.Store.EndAttempt(ctx, a, outcome, cmp.Or(status.Reason, "the runner stopped without a result"))
}

// clean releases an ended attempt's lease once nothing runs in its sandbox.
func (e *Executor) clean(ctx context.Context, a postgres.Attempt) (err error) {
	if a.Preserve {
		_, err = e.Sandboxes.Wait(ctx, a.ID)
	} else {
		err = e.Sandboxes.Delete(ctx, a.ID)
	}
	if err != nil {
		return err
	}
	if err = e.Store.ReleaseAttempt(ctx, a); err == nil && a.Leased {
		e.Observe(a)
	}
	return err
}

func (e *Executor) drain(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	attempts, err := e.Store.HostAttempts(ctx, e.Host)
	for _, a := range attempts {
		if !a.Ended && a.Phase != run.PhaseApply {
			failed := e.Store.EndAttempt(ctx, a, run.OutcomeUncertain, "the server was stopped")
			a.Ended = failed == nil || errors.Is(failed, postgres.ErrAttemptOver)
		}
		if a.Ended {
			err = errors.Join(err, e.clean(ctx, a))
		}
	}
	return err
}
