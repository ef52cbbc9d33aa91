package executor

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// shutdownTime limits each step of a shutdown, except the wait for interrupted runners.
const shutdownTime = 10 * time.Second

func (e *Executor) shutdown(ctx context.Context) (err error) {
	// Finish creating sandboxes before they are handed over, because a half-created sandbox would cost its run a retry.
	if e.Shared {
		waiting, done := context.WithTimeout(ctx, shutdownTime)
		// Poll once more, to learn of any attempt that was claimed by a poll that the shutdown canceled.
		_ = e.pollAssignments(waiting, attempt.Poll{Draining: true, NoWait: true})
		go func() { e.creating.Wait(); done() }()
		<-waiting.Done()
	}
	running := e.interruptRunners(ctx, e.stopTasks())
	ctx, cancel := context.WithTimeout(ctx, shutdownTime)
	defer cancel()
	if !e.Shared {
		err = e.requeueAttempts(ctx, running)
	}
	return errors.Join(err, e.Queue.Leave(ctx, attempt.Leave{Worker: e.Worker}))
}

// interruptRunners stops the tools that could strand a lock if their sandbox were deleted.
// It returns the attempts whose runners have not exited in time.
func (e *Executor) interruptRunners(ctx context.Context, tasks map[string]*task) (running map[string]bool) {
	backend, ok := e.Backend.(Interrupter)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, e.Grace)
	defer cancel()
	go func() {
		select {
		case <-e.Abort:
			cancel()
		case <-ctx.Done():
		}
	}()
	running = map[string]bool{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for id, t := range tasks {
		if t.Phase == run.PhasePlan || t.Phase == run.PhaseApply && e.EndsSandboxes {
			e.Log.Info("interrupting attempt", "run", t.Run, "attempt", id, "grace", e.Grace)
			all.Go(func() {
				err := backend.Interrupt(ctx, t.Sandbox)
				mu.Lock()
				defer mu.Unlock()
				running[id] = err != nil
			})
		}
	}
	all.Wait()
	return running
}

func (e *Executor) stopReason() string {
	if e.Worker.Name != "" {
		return "agent " + e.Worker.Name + " was stopped"
	}
	return "the server was stopped"
}

// requeueAttempts returns unfinished attempts to the queue at shutdown, and deletes their sandboxes. It keeps the
// sandboxes of running and uncertain applies. It also keeps those of plans that are still stopping, because such a plan
// can release its state lock without the executor.
func (e *Executor) requeueAttempts(ctx context.Context, running map[string]bool) error {
	assigned, err := e.Queue.Poll(ctx, attempt.Poll{Worker: e.Worker, Digest: e.token.Digest(), Draining: true, NoWait: true})
	for _, a := range assigned.Items {
		if !a.Ended && !running[a.Attempt] && (a.Phase != run.PhaseApply || a.New) {
			a.Ended = e.reportEvent(ctx, sandboxOf(a), attempt.Lost, e.stopReason()) == nil
		}
		if !a.Ended && (a.Phase == run.PhaseApply || running[a.Attempt]) {
			e.Log.Warn("a run is still executing; keep this machine on until it ends", "run", a.Run, "phase", a.Phase)
		}
		if a.Ended && !a.Preserve {
			err = errors.Join(err, e.deleteSandbox(ctx, sandboxOf(a)))
		}
	}
	return err
}
