package pullrequest

import (
	"cmp"
	"context"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/linkfollow"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A pass is one reconciliation of a repository, pull request, branch or other [postgres.Subject].
type pass struct {
	state  flow.State
	linked struct { // the stored state when the pass follows the repository's VCS links
		linkfollow.Record `json:"linked"`
	}

	Store   Store
	Control Control
	engine  *Engine
	subject postgres.Subject
	client  forge.Client
	source  commits.Source

	heldTurn bool // the result of HoldsTurn for the record as last saved

	// openRepository sets the following helpers.
	subjects  *subjectReader
	plans     *planReader
	stacks    *stackKeeper
	publisher *publisher

	// The following fields are read on first use.
	links     []postgres.VCSLink
	linksRead bool
}

func (e *Engine) newPass(s postgres.Subject) *pass {
	p := &pass{engine: e, Store: e.Store, Control: e.Control, subject: s}
	p.state.Facts = flow.Facts{Subject: s.Name, Now: e.System.Now(), Poll: e.Poll, Commands: s.Commands, Hinted: s.Hinted, Failures: s.Failures}
	return p
}

// readClock updates the pass's current time. Call it after slow work, before the next decision.
func (p *pass) readClock() { p.state.Now = p.engine.System.Now() }

// storedRecord returns the part of the pass's state that is saved in the database.
func (p *pass) storedRecord() any {
	if p.state.Subject == postgres.LinksSubject {
		return &p.linked
	}
	return &p.state.Record
}

func (p *pass) openRepository(ctx context.Context, id string) (err error) {
	if p.state.Repository, err = p.Store.ConnectedRepository(ctx, id); err != nil {
		return err
	}
	if p.client, err = p.Control.ForgeClient(ctx, p.state.Repository); err != nil {
		return err
	}
	if checks, ok := p.client.(forge.FixedChecks); ok {
		p.state.HidesProgress = checks.HidesProgress()
	}
	p.source = p.engine.Mirrors.Open(p.state.Repository, p.client, p.state.Failures)

	p.subjects = &subjectReader{Store: p.Store, repository: id}
	p.plans = &planReader{Store: p.Store, Control: p.Control, subjects: p.subjects, subject: &p.subject, state: &p.state, compareRunInputs: p.compareRunInputs}
	p.stacks = &stackKeeper{Store: p.Store, subject: &p.subject, state: &p.state}
	linking := linkingClient{Client: p.client, site: p.engine.Manual}
	p.publisher = &publisher{Store: p.Store, client: linking, subjects: p.subjects, state: &p.state, saveSubject: p.saveSubject, readClock: p.readClock,
		issueReviewLink: p.engine.IssueReviewLink, comments: map[int][]forge.Comment{}}
	return nil
}

func (p *pass) loadSubject(ctx context.Context) (err error) {
	if err := p.Store.DecodeRecord(p.subject.Record, p.storedRecord()); err != nil {
		return err
	}
	if err := p.openRepository(ctx, p.subject.Repository); err != nil {
		return err
	}
	if p.subject.Rollout != "" {
		if p.state.Rollout, err = p.Store.StoredRollout(ctx, p.subject.Rollout); err != nil {
			return err
		}
		p.state.SavedStatus = p.state.Rollout.Status
		p.heldTurn = p.state.HoldsTurn()
	}

	return nil
}

// reconcileSubject runs the steps of one reconciliation of a repository, pull request or branch
// (docs/architecture.md#decisions-about-pull-requests).
func (p *pass) reconcileSubject(ctx context.Context) (err error) {
	if err := p.loadSubject(ctx); err != nil {
		return err
	}
	kind, argument, _ := strings.Cut(p.state.Subject, "/")
	p.state.Kind = kind
	switch kind { // the passes over the repository itself and over its VCS links have no rollout
	case "":
		return p.reconcileRepository(ctx)
	case postgres.LinksSubject:
		return p.reconcileLinks(ctx)
	}

	if err := p.observeSubject(ctx); err != nil {
		return err
	}

	switch kind { // each case takes the commands, refreshes the rollout and evaluates the gate
	case v1.RolloutPullRequest:
		err = p.reconcilePullRequest(ctx, argument)
	case v1.RolloutPush:
		err = p.reconcilePush(ctx, argument)
	default:
		err = p.reconcileBranch(ctx, argument)
	}
	if err != nil {
		return err
	}

	if err := p.advanceRuns(ctx); err != nil {
		return err
	}

	defer p.acknowledgeCommand(ctx)
	if err := p.publisher.publishToForge(ctx); err != nil {
		return err
	}
	return p.autoMerge(ctx)
}

func (p *pass) saveSubject(ctx context.Context) (err error) {
	p.state.Settle()
	branch, holdEnded := p.state.TakeEndedHolds()
	if p.subject.Record, err = p.Store.EncodeRecord(p.storedRecord()); err != nil {
		return err
	}

	r := p.state.Rollout
	progress := postgres.Progress{Rollout: r, Touches: p.state.ListTouches(), Consumed: p.state.Consumed, Commands: p.state.Audit}
	if err := p.Store.SaveProgress(ctx, p.state.Repository, p.subject, progress); err != nil {
		return err
	}
	p.state.Consumed = 0
	p.state.Audit = nil
	if err := p.passTurnOn(ctx); err != nil {
		return err
	}
	if holdEnded {
		if err := p.wakePullRequests(ctx, branch); err != nil {
			return err
		}
	}
	if r == nil || r.Status == p.state.SavedStatus {
		return nil
	}

	p.subject.Rollout = r.ID
	p.state.SavedStatus = r.Status
	p.engine.Metrics.rollouts.WithLabelValues(r.Kind, r.Status).Inc()
	if r.Status == v1.RolloutPlanning || !r.Appliable() {
		return nil
	}
	return p.Store.WakeRollouts(ctx, r) // wake the other rollouts, because their overlaps and locks have changed
}

// retireRollout ends the current rollout, unless one of its applies is running.
func (p *pass) retireRollout(ctx context.Context, status string) (ended bool, err error) {
	if !p.state.StopRollout() {
		return true, nil
	}
	if err := p.saveSubject(ctx); err != nil {
		return false, err
	}
	if err := p.stopRuns(ctx); err != nil || !p.state.EndRollout(status) {
		return false, err
	}
	return true, p.saveSubject(ctx)
}

// beginRollout makes r the current rollout of the pull request or branch.
func (p *pass) beginRollout(ctx context.Context, r *hosted.Rollout) error {
	id := p.engine.System.NewRolloutID()
	p.readClock()
	p.state.AdoptRollout(r, id, p.Control.RolloutURL(id))
	observeErr := p.observeRollout(ctx)
	saveErr := p.saveSubject(ctx)
	return cmp.Or(observeErr, saveErr)
}

// isTemporary reports whether an error calls for another pass, and is no fault of a commit or command.
func isTemporary(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || control.Retryable(err))
}
