package executor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A task is the goroutine that takes one sandbox from creation to deletion, so a failing
// sandbox delays no other.
type task struct {
	Sandbox
	orphaned atomic.Bool // the attempt's run was deleted
	end      func()      // called when the attempt has ended
	discard  func()      // called when the attempt has ended and its sandbox is not needed
	cancel   func()      // called when the worker no longer supervises the attempt
}

func (t *task) updateProgress(p attempt.Progress) {
	t.orphaned.Store(p.Run == "")
	if p.Ended && p.Preserve {
		t.end()
	} else if p.Ended {
		t.discard()
	}
}

func sandboxOf(a attempt.Assignment) Sandbox {
	return Sandbox{Attempt: a.Attempt, Run: a.Run, Organisation: a.Organisation, Phase: a.Phase, Deadline: a.Deadline, ID: a.Sandbox}
}

func (e *Executor) startTask(ctx context.Context, a attempt.Assignment) *task {
	owned, cancel := context.WithCancel(ctx)
	needed, discard := context.WithCancel(owned)
	running, end := context.WithCancel(needed)
	t, token := &task{Sandbox: sandboxOf(a), end: end, discard: discard, cancel: cancel}, e.token
	t.updateProgress(a.Progress)
	if a.New {
		e.token = mint.RunToken()
		e.creating.Add(1)
	}
	e.working.Go(func() {
		if !a.New || e.launchAttempt(running, t, token) {
			e.retry(running, t.Sandbox, e.watchSandbox)
		}
		<-running.Done()
		if !a.Stopped {
			e.retry(needed, t.Sandbox, e.preserveSandbox)
		}
		<-needed.Done()
		if t.orphaned.Load() {
			e.awaitOrphan(owned, t.Sandbox)
		}
		e.retry(owned, t.Sandbox, e.deleteSandbox)
	})
	return t
}

// retry repeats an operation until it succeeds or ctx ends.
func (e *Executor) retry(ctx context.Context, s Sandbox, do func(context.Context, Sandbox) error) {
	for delay := time.Second / 2; ctx.Err() == nil; delay = min(2*delay, 30*time.Second) {
		err := do(ctx, s)
		if err == nil || ctx.Err() != nil {
			return
		}
		e.Log.Warn("sandbox operation failed", "run", s.Run, "attempt", s.Attempt, "error", err)
		retry.Sleep(ctx, delay)
	}
}

func (e *Executor) reportEvent(ctx context.Context, s Sandbox, event attempt.Event, detail string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	detail = fmt.Sprintf("%.2000s", strings.Join(strings.Fields(strings.ToValidUTF8(strings.ReplaceAll(detail, "\x00", ""), "?")), " "))
	return e.Queue.Report(ctx, attempt.Report{Attempt: s.Attempt, Process: e.Worker.Process, Event: event, Detail: detail})
}

// launchAttempt creates the sandbox of a claimed attempt, or ends the attempt and returns false.
func (e *Executor) launchAttempt(ctx context.Context, t *task, token identity.Token) bool {
	defer e.creating.Done()
	err := e.createSandbox(ctx, t, token)
	if err == nil || ctx.Err() != nil {
		return err == nil
	}
	e.Log.Warn("cannot launch attempt", "run", t.Run, "attempt", t.Attempt, "error", err)
	event := attempt.Failed
	if code := problem.Code(err); code == api.Unavailable || code == api.Limited {
		event = attempt.Lost
	}
	e.retry(ctx, t.Sandbox, func(ctx context.Context, s Sandbox) error { return e.reportEvent(ctx, s, event, problem.Line(err)) })
	return false
}

func (e *Executor) createSandbox(ctx context.Context, t *task, token identity.Token) error {
	boot := e.Bootstrap
	if t.Phase == run.PhasePolicy {
		boot.Env = nil
	}
	if t.Phase == run.PhaseCheck { // Give a check only PATH, because the other environment variables may be credentials.
		boot.Env = slices.DeleteFunc(slices.Clone(boot.Env), func(entry string) bool { return !strings.HasPrefix(entry, "PATH=") })
	}
	boot.Token = token.Reveal()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !strings.HasPrefix(boot.Server, "https://"):
		return problem.New(api.Invalid, "remote runs need HTTPS").WithHint("set the server's --public-url to its proxy's https:// address")
	}
	e.Log.Info("starting attempt", "run", t.Run, "attempt", t.Attempt, "phase", t.Phase)
	return e.Backend.Create(ctx, t.Sandbox, boot, func(id string) error {
		t.ID = id
		e.retry(ctx, t.Sandbox, func(ctx context.Context, s Sandbox) error { return e.reportEvent(ctx, s, attempt.Created, id) })
		return ctx.Err()
	})
}

// watchSandbox ends an attempt whose runner stops, or was never started, without a result.
func (e *Executor) watchSandbox(ctx context.Context, s Sandbox) error {
	// Limit the wait for the runner. The worker's polls keep the attempt alive on the server, so it would never end if
	// the backend could not observe the sandbox.
	waiting, cancel := context.WithDeadline(ctx, s.Deadline.Add(attempt.KillDelay+4*time.Minute))
	defer cancel()
	exit, err := e.Backend.Wait(waiting, s)
	if err != nil {
		if waiting.Err() != context.DeadlineExceeded {
			return err
		}
		exit.Reason = "the runner sent no result within its time limit"
	}
	// A runner that has stopped has usually sent its result, and the next poll of the queue will then cancel ctx. Wait
	// briefly for that before reporting the attempt as lost.
	retry.Sleep(ctx, time.Second/2)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	event := attempt.Lost
	// A timeout before the apply phase is a permanent failure, because a retry would time out too.
	if exit.Permanent || s.Phase != run.PhaseApply && time.Now().After(s.Deadline) {
		event = attempt.Failed
	}
	return e.reportEvent(ctx, s, event, cmp.Or(exit.Reason, "the runner stopped without a result"))
}

// preserveSandbox waits until nothing runs in the sandbox of an uncertain apply, and reports that to the server. Only then
// can a user recover the run.
func (e *Executor) preserveSandbox(ctx context.Context, s Sandbox) error {
	if _, err := e.Backend.Wait(ctx, s); err != nil {
		return err
	}
	if e.HoldSlots {
		return e.reportEvent(ctx, s, attempt.Stopped, "")
	}
	return e.reportEvent(ctx, s, attempt.Vacated, "")
}

// awaitOrphan gives the tool of a deleted run time to release its state lock. The runner interrupts the tool as soon as
// the server rejects a heartbeat.
func (e *Executor) awaitOrphan(ctx context.Context, s Sandbox) {
	ctx, cancel := context.WithTimeout(ctx, attempt.KillDelay)
	defer cancel()
	if b, ok := e.Backend.(Interrupter); ok {
		_ = b.Interrupt(ctx, s) // ignore the error, because the sandbox is deleted afterwards in any case
	} else {
		_, _ = e.Backend.Wait(ctx, s)
	}
}

func (e *Executor) deleteSandbox(ctx context.Context, s Sandbox) error {
	if err := e.Backend.Delete(ctx, s); err != nil {
		return err
	}
	return e.reportEvent(ctx, s, attempt.Deleted, "")
}
