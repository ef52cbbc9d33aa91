//go:build integration

package executor_test

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

// A backend has sandboxes whose runners never connect.
type backend struct {
	executor.Backend
	proceed chan struct{} // Create waits for it to close
	exits   sync.Map      // sandbox ID -> chan executor.Exit
	stuck   sync.Map      // sandbox IDs that cannot be deleted
}

func (b *backend) Create(ctx context.Context, s executor.Sandbox, _ attempt.Bootstrap, record func(string) error) error {
	err := record("box-" + s.Run)
	select {
	case <-b.proceed:
		b.exits.Store("box-"+s.Run, make(chan executor.Exit))
	case <-ctx.Done():
	}
	return cmp.Or(err, ctx.Err())
}

func (b *backend) Wait(ctx context.Context, s executor.Sandbox) (exit executor.Exit, _ error) {
	if exits, ok := b.exits.Load(s.ID); ok {
		select {
		case exit = <-exits.(chan executor.Exit):
		case <-ctx.Done():
		}
	}
	return exit, ctx.Err()
}

func (b *backend) Delete(_ context.Context, s executor.Sandbox) error {
	if _, stuck := b.stuck.Load(s.ID); stuck {
		return errors.New("the provider is busy")
	}
	b.exits.Delete(s.ID)
	return nil
}

// run starts an executor with two slots.
func (f *fixture) run(q executor.Queue, b executor.Backend, shared bool) (stop func()) {
	e := executor.Executor{Queue: q, Backend: b, Shared: shared, Worker: newWorker("one", "host"), Bootstrap: attempt.Bootstrap{Server: f.server.URL}, Log: slog.New(slog.DiscardHandler)}
	e.Worker.Capacity = 2
	ctx, cancel := context.WithCancel(f.t.Context())
	done := make(chan error)
	go func() { done <- e.Run(ctx, ctx) }()
	stop = sync.OnceFunc(func() { cancel(); f.must(<-done) })
	f.t.Cleanup(stop)
	return stop
}

func awaitSandbox(r *executortest.Run) *executortest.Run {
	r.Await("a sandbox", func() bool { return r.Attempts()[0].Sandbox != "" })
	return r
}

func TestSharedHost(t *testing.T) {
	f, b := newFixture(t), &backend{proceed: make(chan struct{})}
	stop := f.run(f.control.Queue(), b, true)
	first, second := awaitSandbox(f.startRun()), awaitSandbox(f.startRun())
	f.run(f.control.Queue(), b, true)
	third, fourth := f.startRun(), f.startRun()
	time.AfterFunc(100*time.Millisecond, func() { close(b.proceed) })
	stop()

	b.stuck.Store("box-"+first.ID, true)
	for _, r := range []*executortest.Run{first, second} {
		exits, ok := b.exits.Load("box-" + r.ID)
		if !ok || third.Attempts()[0].Started != nil {
			t.Fatalf("want two sandboxes handed over, and no third: %+v %+v", r.Attempts(), third.Attempts())
		}
		exits.(chan executor.Exit) <- executor.Exit{Reason: "out of memory", Permanent: true}
		r.Ends("failed")
		if r.Error != "out of memory" || len(r.Attempts()) != 1 {
			t.Errorf("want no retry: %s, %+v", r.Error, r.Attempts())
		}
	}
	awaitSandbox(third)
	if first.Attempts()[0].Cleaned != nil || fourth.Attempts()[0].Started != nil {
		t.Error("the lease of an existing sandbox was released")
	}
	b.stuck.Clear()
	awaitSandbox(fourth)
}

func TestStoppedAgentRequeuesPlans(t *testing.T) {
	f := newFixture(t)
	stop, r := f.run(f.usePool("pool"), &backend{}, false), awaitSandbox(f.startRun())
	stop()
	if all := r.Attempts(); len(all) != 2 || all[0].Cleaned == nil || all[1].Status != "queued" {
		t.Errorf("got %+v", all)
	}
	r.Await("a reason for waiting", func() bool { return strings.Contains(r.Waiting, "no agent of pool pool is online") })
}

func TestPoolWithoutTokensHasNoAgentOnline(t *testing.T) {
	f := newFixture(t)
	f.claimAttempt(f.usePool("pool"), newWorker("process", "host"))
	f.execSQL("DELETE FROM agent_tokens WHERE pool = $1", f.AgentPool)
	if r := f.startRun(); !strings.Contains(r.Waiting, "no agent of pool pool is online") {
		t.Errorf("the run is %s and waits for %q", r.Status, r.Waiting)
	}
}

func TestDeletedRunStopsBeforeItsSandboxIsDeleted(t *testing.T) {
	f, b := newFixture(t), &backend{proceed: make(chan struct{})}
	close(b.proceed)
	f.run(f.control.Queue(), b, true)
	r := awaitSandbox(f.startRun())
	var exits any
	r.Await("a runner", func() (ok bool) { exits, ok = b.exits.Load("box-" + r.ID); return ok })
	f.execSQL("DELETE FROM runs WHERE id = $1", r.ID)
	awaitSandbox(f.startRun()) // by now the executor knows of the deletion
	select {
	case exits.(chan executor.Exit) <- executor.Exit{}:
	case <-time.After(time.Minute):
		t.Error("the executor did not wait for the runner to exit")
	}
}

// A fullBackend counts the checks of its disk.
type fullBackend struct {
	*backend
	freed  atomic.Bool
	checks atomic.Int32
}

func (b *fullBackend) CheckDisk() error {
	b.checks.Add(1)
	if b.freed.Load() {
		return nil
	}
	return errors.New("the disk is full")
}

func TestAgentWaitsForDiskSpace(t *testing.T) {
	f, b := newFixture(t), &fullBackend{backend: &backend{}}
	pool := f.usePool("pool")
	r := f.startRun()
	r.Await("an attempt", func() bool { return len(r.Attempts()) > 0 })
	f.run(pool, b, false)
	r.Await("a complete poll", func() bool { return b.checks.Load() > 1 })
	if r.Attempts()[0].Started != nil {
		t.Fatalf("started on a full disk: %+v", r.Attempts())
	}
	r.Await("a reason for waiting", func() bool { return strings.Contains(r.Waiting, "short of disk space") })
	b.freed.Store(true)
	awaitSandbox(r)
}
