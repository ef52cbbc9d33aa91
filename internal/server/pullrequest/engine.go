// Package pullrequest drives the rollouts of connected repositories (docs/guides/pull-requests.md).
// Events only schedule a reconciliation, which rereads the forge and the database and is
// safe to repeat. Package flow makes the decisions; this one gathers their facts, saves their state
// and executes their effects.
package pullrequest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/retry"
)

// An Engine reconciles the rollouts of connected repositories; each replica runs one. Set the exported fields, then
// call Run.
type Engine struct {
	Control Control
	Store   Store
	Mirrors Mirrors
	System  System
	Log     *slog.Logger
	Metrics *Metrics

	Host   string        // of this server, as a cloud block names it
	Poll   time.Duration // interval between polls of the forge, which make up for lost webhooks
	Manual manual.Site   // the documentation site that comments and checks link to

	IssueReviewLink reviewLinker // nil unless the operator allows those links
}

const (
	workers     = 12
	leaseTime   = 20 * time.Second
	passTimeout = 15 * time.Minute
)

// Run reconciles repositories, pull requests and branches as they become due, until ctx ends.
func (e *Engine) Run(ctx context.Context) {
	wake, stop := e.Store.Listen(postgres.SubjectsTopic)
	defer stop()
	var busy []string // the repository of each running pass
	done := make(chan string)
	for ctx.Err() == nil {
		for len(busy) < workers {
			s, err := e.Store.ClaimSubject(ctx, leaseTime, listSaturated(busy)...)
			if err != nil && ctx.Err() == nil {
				e.Log.Warn("cannot claim rollout work", "error", err)
			}
			if s.Lease == "" {
				break
			}
			busy = append(busy, s.Repository)
			go func() {
				e.workOnSubject(ctx, s)
				done <- s.Repository
			}()
		}
		select {
		case repository := <-done:
			i := slices.Index(busy, repository)
			busy = slices.Delete(busy, i, i+1)
		case <-wake:
		case <-time.After(min(e.Poll, e.Store.PollDelay(time.Second))):
		case <-ctx.Done():
		}
	}
	for range busy {
		<-done
	}
	e.Mirrors.Close()
}

// listSaturated returns the repositories that have twice as many running passes as there are free workers. They get no
// more, so that a slow repository leaves workers for the others.
func listSaturated(busy []string) (saturated []string) {
	passes := map[string]int{}
	for _, repository := range busy {
		passes[repository]++
	}
	for repository, n := range passes {
		if n >= 2*(workers-len(busy)) {
			saturated = append(saturated, repository)
		}
	}
	return saturated
}

// workOnSubject reconciles a leased repository, pull request or branch, and schedules its next reconciliation.
func (e *Engine) workOnSubject(running context.Context, s postgres.Subject) {
	ctx, cancel := context.WithTimeout(running, passTimeout)
	defer cancel()
	ctx, loseLease := context.WithCancelCause(ctx)
	defer loseLease(nil)
	go func() {
		for {
			if !retry.Sleep(ctx, leaseTime/4) {
				return
			}
			if errors.Is(e.Store.RenewSubject(ctx, s, leaseTime), postgres.ErrLeaseLost) {
				loseLease(postgres.ErrLeaseLost)
			}
		}
	}()
	started := time.Now()
	failure := ""
	result := "ok"
	next, err := e.Reconcile(ctx, s)
	if err != nil {
		failure = control.Describe(err)
		result = "error"
	}
	if resume, isLimited := forgehttp.ResumeTime(err); isLimited {
		s.Postponed = true
		next = max(time.Until(resume), time.Second)
	}
	e.Metrics.passes.WithLabelValues(result).Observe(time.Since(started).Seconds())

	release, stop := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer stop()
	if err := e.Store.ReleaseSubject(release, s, next, failure); err != nil {
		e.Log.Warn("cannot release rollout work; its lease will expire", "error", err)
	}
}

// Reconcile reconciles a leased repository, pull request or branch once. It returns the time until the next
// reconciliation, or 0 to wait for an event.
func (e *Engine) Reconcile(ctx context.Context, s postgres.Subject) (next time.Duration, err error) {
	ctx, endPass := forgehttp.BeginPass(ctx, s.Repository)
	defer endPass()
	p := e.newPass(s)
	if err = withRecovery(func() error { return p.reconcileSubject(ctx) }); err == nil {
		return p.state.Next, nil
	}

	// The lease does not stop late writes to the forge. This pass may have overwritten the new holder's checks and
	// comments, so it asks for them to be written again.
	if (p.state.Rollout != nil || p.state.Kind == v1.RolloutPullRequest) && errors.Is(errors.Join(err, context.Cause(ctx)), postgres.ErrLeaseLost) {
		late, stop := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer stop()
		err = errors.Join(err, e.Store.QueueSubject(late, s.Repository, s.Name, hosted.Command{Verb: flow.VerbRewrite}))
		if p.state.Rollout != nil && p.state.Kind == v1.RolloutPullRequest {
			err = errors.Join(err, p.publisher.wakeSiblings(late, p.state.PullRequest.Number, p.state.Rollout.Head))
		}
	}
	if !errors.Is(context.Cause(ctx), context.Canceled) {
		e.Log.Warn("cannot reconcile rollouts", "repository", p.state.Repository.Name, "subject", s.Name, "error", err, "cause", errors.Unwrap(err))
	}
	return min(time.Second<<min(s.Failures, 8), 4*e.Poll), err
}

// withRecovery turns a panic into an error, so that one bad commit cannot crash every replica in turn.
func withRecovery(fn func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	return fn()
}

// Maintain schedules new repositories and deletes what is no longer needed. A retention
// of 0 keeps all rollouts.
func (e *Engine) Maintain(ctx context.Context, retention time.Duration) (err error) {
	if retention > 0 {
		err = e.Store.ExpireRollouts(ctx, retention)
	}
	return errors.Join(err, e.Store.AddRepositorySubjects(ctx), e.Store.AbandonOrphanedRuns(ctx), e.Mirrors.Prune(ctx))
}
