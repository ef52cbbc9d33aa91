// Package executor runs queued attempts in sandboxes, and reconciles those sandboxes with
// the queue. The server and agents share it. It decides nothing about a run.
package executor

import (
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Queue assigns attempts to workers: directly in a server, over HTTP in an agent.
type Queue interface {
	Poll(context.Context, attempt.Poll) (attempt.Assignments, error)
	Report(context.Context, attempt.Report) error
	Leave(context.Context, attempt.Leave) error
}

// An Executor is one worker: it claims attempts from a queue and supervises their sandboxes. Set the
// exported fields, then call Run.
type Executor struct {
	Queue     Queue
	Backend   Backend
	Shared    bool              // other processes can adopt the backend's sandboxes
	HoldSlots bool              // a preserved sandbox uses capacity even after its runner has stopped
	Worker    attempt.Worker    // Run fills in Protocol, Version and Process
	Bootstrap attempt.Bootstrap // the fields that all attempts share
	Log       *slog.Logger

	// At shutdown, the executor waits up to Grace for interrupted runners to exit. Closing Abort ends the wait early.
	Grace time.Duration
	Abort <-chan struct{}
	// EndsSandboxes means that sandboxes die with this process, so applies are interrupted too.
	EndsSandboxes bool

	token             identity.Token // the bootstrap token for the next claimed attempt
	diskLow           bool
	known             []attempt.Progress
	tasks             map[string]*task // by attempt
	working, creating sync.WaitGroup
}

// Run claims attempts until the context claiming ends, and then returns once the claimed attempts have finished. If ctx
// ends first, shared sandboxes and applies keep running, and other attempts are interrupted and return to the queue. An
// error means that the server rejects the agent.
func (e *Executor) Run(ctx, claiming context.Context) error {
	// If no other process shares this worker's sandboxes, the process identifies itself by the host's name, so that it
	// still owns its attempts after a restart.
	e.Worker.Protocol, e.Worker.Version, e.Worker.Process = attempt.Protocol, executable.Build(), e.Worker.Host
	if e.Shared {
		e.Worker.Process = rand.Text()
	} else {
		e.Bootstrap.StopReason = e.stopReason()
	}
	e.token, e.tasks = mint.RunToken(), map[string]*task{}
	if err := e.serveQueue(ctx, claiming); err != nil {
		for _, t := range e.stopTasks() {
			e.Log.Warn("waiting for a running attempt before exiting", "run", t.Run, "error", err)
			// Wait for the runner, because in a container the exit of this process would kill the sandbox.
			_, _ = e.Backend.Wait(ctx, t.Sandbox)
		}
		return err
	}
	if err := e.shutdown(context.WithoutCancel(ctx)); err != nil {
		e.Log.Warn("cannot hand over or requeue attempts", "error", err)
	}
	return nil
}

func (e *Executor) serveQueue(ctx, claiming context.Context) error {
	var failure string // the last error that was logged
	// The first poll of the queue does not wait for work, so that a successful connection is reported at once.
	for connected, renewed := false, time.Now(); ctx.Err() == nil; {
		active, draining := claiming, claiming.Err() != nil
		if draining {
			active = ctx
		}
		paused := e.lacksDisk() // while paused, polls do not wait, so that free space is noticed soon
		err := e.pollAssignments(active, attempt.Poll{Draining: draining || paused, NoWait: !connected || paused || draining && e.isIdle()})
		switch {
		case draining && e.isIdle():
			return nil
		case err == nil:
			if !connected && e.Worker.Name != "" {
				e.Log.Info("agent connected", "name", e.Worker.Name, "server", e.Bootstrap.Server, "capacity", e.Worker.Capacity)
			}
			connected, renewed, failure = true, time.Now(), ""
			if paused {
				retry.Sleep(active, time.Second)
			}
		case active.Err() != nil:
		case e.Worker.Name != "" && slices.Contains([]api.Code{api.Unauthenticated, api.Refused}, problem.Code(err)):
			return err
		default:
			if failure != problem.Line(err) {
				failure = problem.Line(err)
				e.Log.Warn("cannot poll for attempts; retrying", "error", failure)
			}
			connected = false
			if e.Shared && time.Since(renewed) > attempt.OwnershipTime/3 {
				// Stop the tasks before another process can adopt a sandbox that this process is still creating.
				e.stopTasks()
				// Create a new bootstrap token, because an attempt that another process has adopted may have the old
				// one.
				e.token = mint.RunToken()
			}
			retry.Sleep(active, time.Second)
		}
	}
	return nil
}

// lacksDisk reports whether new attempts must wait for disk space. It logs when the shortage begins and when it ends.
func (e *Executor) lacksDisk() bool {
	backend, ok := e.Backend.(DiskChecker)
	if !ok {
		return false
	}
	err := backend.CheckDisk()
	if err != nil && !e.diskLow {
		e.Log.Warn("no sandbox starts until disk space is freed", "error", err)
	} else if err == nil && e.diskLow {
		e.Log.Info("sandboxes start again")
	}
	e.diskLow = err != nil
	return e.diskLow
}

func (e *Executor) isIdle() bool {
	return !slices.ContainsFunc(e.known, func(p attempt.Progress) bool { return !p.Preserve || !p.Stopped })
}

// pollAssignments polls the queue once. It starts a task for each new assignment, and cancels the tasks of attempts that
// are no longer assigned to this worker.
func (e *Executor) pollAssignments(ctx context.Context, p attempt.Poll) error {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	p.Worker, p.Digest, p.Known = e.Worker, e.token.Digest(), e.known
	assigned, err := e.Queue.Poll(ctx, p)
	if err != nil {
		return err
	}
	previous := e.tasks
	e.known, e.tasks = nil, map[string]*task{}
	for _, a := range assigned.Items {
		t := previous[a.Attempt]
		delete(previous, a.Attempt)
		if t == nil {
			t = e.startTask(context.WithoutCancel(ctx), a)
		}
		t.updateProgress(a.Progress)
		e.known, e.tasks[a.Attempt] = append(e.known, a.Progress), t
	}
	for _, t := range previous {
		t.cancel()
	}
	return nil
}

// stopTasks ends and returns all tasks, without deleting their sandboxes.
func (e *Executor) stopTasks() (stopped map[string]*task) {
	for _, t := range e.tasks {
		t.cancel()
	}
	e.working.Wait()
	stopped, e.tasks, e.known = e.tasks, nil, nil
	return stopped
}
