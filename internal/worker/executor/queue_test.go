//go:build integration

package executor_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

func TestLostAgent(t *testing.T) {
	f := newFixture(t)
	q, r := f.usePool("pool"), f.startRun()
	f.claimAttempt(q, newWorker("first", "a"))
	f.must(f.store.AbandonSilentAttempts(t.Context(), 0))
	for range 3 {
		f.executeAttempt(f.claimAttempt(q, newWorker("second", "b")))
	}
	f.must(f.store.AbandonSilentAttempts(t.Context(), 0))
	r.Ends("uncertain")
	if f.claimAttempt(q, newWorker("third", "b")).New || len(r.Attempts()) != 4 {
		t.Errorf("want two plans and one apply: %+v", r.Attempts())
	}
}

func TestRunStaysInItsRegion(t *testing.T) {
	f := newFixture(t)
	q, r := f.control.Queue(), f.startRun()
	var c claim
	for range 3 {
		c = f.claimAttempt(q, newWorker("a", "us"))
		f.executeAttempt(c)
		if f.claimAttempt(q, newWorker("b", "eu")).New {
			t.Fatalf("another region continued after the %s", c.Phase)
		}
	}
	f.must(q.Report(t.Context(), attempt.Report{Attempt: c.Attempt, Process: "a", Event: attempt.Failed}))
	r.Ends("uncertain") // also when the failure is permanent
}

func TestAdoptionAfterCrash(t *testing.T) {
	f := newFixture(t)
	q, r := f.control.Queue(), f.startRun()
	c := f.claimAttempt(q, newWorker("a", "us"))
	if f.claimAttempt(q, newWorker("b", "us")).owned != 0 {
		t.Fatal("adopted from a live process")
	}
	f.execSQL("UPDATE run_attempts SET owned_at = now() - interval '1 minute'")
	if f.claimAttempt(q, newWorker("b", "us")).owned != 1 || f.claimAttempt(q, newWorker("a", "us")).owned != 0 {
		t.Fatal("the attempt did not change its owner")
	}
	f.must(q.Report(t.Context(), attempt.Report{Attempt: c.Attempt, Process: "a", Event: attempt.Lost}))
	if len(r.Attempts()) != 1 {
		t.Error("the former owner ended the attempt")
	}
	for _, event := range []attempt.Event{attempt.Lost, attempt.Deleted} {
		f.must(q.Report(t.Context(), attempt.Report{Attempt: c.Attempt, Process: "b", Event: event}))
	}
	// The former owner may never have seen the response to its claim.
	if all, err := q.Poll(t.Context(), attempt.Poll{Worker: newWorker("a", "us"), Digest: c.token.Digest(), NoWait: true}); len(all.Items) != 1 {
		t.Errorf("cannot claim with the same token: %v", err)
	}
}

func TestRunnerPinsOnlyForItsStack(t *testing.T) {
	f := newFixture(t)
	for i := range 2 {
		f.startRun()
		a, err := f.store.ClaimAttempt(t.Context(), "h", 2, time.Hour, mint.RunToken())
		sum := fmt.Sprintf("sha256:%064d", i)
		f.must(err)
		f.must(f.control.PinTool(t.Context(), a, attempt.PinTool{Pin: attempt.Pin{Name: "tofu", Version: "1.12.0", Digest: sum, Archive: sum}}))
	}
}

func TestOrganisationsShareCapacity(t *testing.T) {
	f := newFixture(t)
	for range 8 {
		f.startRun()
	}
	f.execSQL("UPDATE run_attempts SET organisation = 'late' WHERE id IN (SELECT id FROM run_attempts ORDER BY created_at DESC LIMIT 3)")
	for range 3 {
		if a, b := f.claimAttempt(f.control.Queue(), newWorker("a", "h")), f.claimAttempt(f.control.Queue(), newWorker("a", "h")); !b.New || a.Organisation == b.Organisation {
			t.Fatalf("claimed for %s and %s", a.Organisation, b.Organisation)
		}
	}
}

func TestPoolScope(t *testing.T) {
	f := newFixture(t)
	other, q, r, w := f.usePool("other"), f.usePool("pool"), f.startRun(), newWorker("a", "h")
	if f.claimAttempt(other, w).New || f.claimAttempt(f.control.Queue(), w).New {
		t.Fatal("another queue has the attempt")
	}
	var stack v1.Stack
	f.Ask(t, v1.ShowStack{Stack: r.Stack}, &stack)
	stacks, projects := []string{stack.ID}, []string{stack.Project}
	claimWith := func(scope v1.AgentPoolScope) claim {
		f.Ask(t, v1.SetAgentPoolScope{Pool: f.AgentPool, AgentPoolScope: scope}, nil)
		return f.claimAttempt(q, w)
	}
	for _, scope := range []v1.AgentPoolScope{{}, {AllStacks: true, Excluded: stacks}, {Projects: projects, Excluded: stacks}, {Stacks: stacks, Excluded: stacks}} {
		if claimWith(scope).New || f.Client.Ask(t.Context(), v1.CreateRun{Stack: stack.ID}, nil) == nil {
			t.Fatalf("%+v allows the stack", scope)
		}
	}
	for _, scope := range []v1.AgentPoolScope{{AllStacks: true}, {Projects: projects}, {Stacks: stacks}} {
		c := claimWith(scope)
		if _, err := other.Requirements(t.Context(), attempt.ShowRequirements{Attempt: c.Attempt}); err == nil || f.claimAttempt(other, w).owned > 0 {
			t.Error("another pool sees the attempt")
		}
		f.must(other.Report(t.Context(), attempt.Report{Attempt: c.Attempt, Process: w.Process, Event: attempt.Failed})) // has no effect
		f.executeAttempt(c)
	}
	f.Ask(t, v1.ChangeRunSettings{Stack: stack.ID, RunSettings: v1.RunSettings{ExecutionMode: new("remote")}}, nil)
	if err := f.Client.Ask(t.Context(), v1.DeleteAgentPool{Pool: f.AgentPool}, nil); !strings.Contains(fmt.Sprint(err), r.ID) {
		t.Errorf("deleting the pool of an unfinished run: %v", err)
	}
	if _, err := (executor.Remote{Client: f.Client}).Poll(t.Context(), attempt.Poll{Worker: w}); problem.Code(err) != api.Unauthenticated {
		t.Errorf("polling with a user's token: %v", err)
	}
	if err := q.Client.Ask(t.Context(), v1.ShowRun{Run: r.ID}, nil); problem.Code(err) != api.Unauthenticated {
		t.Errorf("reading a run with an agent token: %v", err)
	}
}

// A futureAgent polls with another protocol version.
type futureAgent struct{ executor.Remote }

func (a futureAgent) Poll(ctx context.Context, p attempt.Poll) (attempt.Assignments, error) {
	p.Worker.Protocol++
	return a.Remote.Poll(ctx, p)
}

func TestVersionMismatch(t *testing.T) {
	e := executor.Executor{Queue: futureAgent{newFixture(t).usePool("pool")}, Worker: newWorker("a", "h"), Log: slog.New(slog.DiscardHandler)}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := e.Run(ctx, ctx); !strings.Contains(problem.Hint(err), "install assize") {
		t.Errorf("got %v", err)
	}
}
