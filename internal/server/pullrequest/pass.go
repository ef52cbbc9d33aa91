package pullrequest

import (
	"cmp"
	"context"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/linkfollow"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A pass is one reconciliation of a subject.
type pass struct {
	flow.State
	linked struct { // the record of the links' subject
		linkfollow.Record `json:"linked"`
	}

	Store   Store
	Control Control
	engine  *Engine
	subject postgres.Subject
	client  forge.Client
	source  commits.Source

	// Read on demand.
	approved  *rollout.Remote
	links     []postgres.VCSLink
	linksRead bool
}

func (e *Engine) newPass(s postgres.Subject) *pass {
	p := &pass{engine: e, Store: e.Store, Control: e.Control, subject: s}
	p.Facts = flow.Facts{Subject: s.Name, Now: e.System.Now(), Poll: e.Poll, Commands: s.Commands, Hinted: s.Hinted, Failures: s.Failures}
	return p
}

// readClock precedes the decisions that follow slow work.
func (p *pass) readClock() { p.Now = p.engine.System.Now() }

// storedRecord returns the part of p that is stored.
func (p *pass) storedRecord() any {
	if p.Subject == postgres.LinksSubject {
		return &p.linked
	}
	return &p.Record
}

func (p *pass) openRepository(ctx context.Context, id string) (err error) {
	if p.Repository, err = p.Store.ConnectedRepository(ctx, id); err != nil {
		return err
	}
	if p.client, err = p.Control.ForgeClient(ctx, p.Repository); err != nil {
		return err
	}
	p.source = p.engine.Mirrors.Open(p.Repository, p.client, p.Failures)
	return nil
}

func (p *pass) reconcileSubject(ctx context.Context) (err error) {
	if err := p.Store.DecodeRecord(p.subject.Record, p.storedRecord()); err != nil {
		return err
	}
	if err := p.openRepository(ctx, p.subject.Repository); err != nil {
		return err
	}
	if p.subject.Rollout != "" {
		if p.Rollout, err = p.Store.StoredRollout(ctx, p.subject.Rollout); err != nil {
			return err
		}
		p.SavedStatus = p.Rollout.Status
	}

	var argument string
	if p.Kind, argument, _ = strings.Cut(p.Subject, "/"); p.Kind == "" {
		return p.reconcileRepository(ctx)
	}
	if p.Kind == postgres.LinksSubject {
		return p.reconcileLinks(ctx)
	}
	if err := p.openLedger(ctx); err != nil {
		return err
	}
	p.Recover(p.subject.Resumed, p.subject.Abandoned)
	if err := p.observeRollout(ctx); err != nil {
		return err
	}
	p.NoteStarter()
	switch p.Kind {
	case v1.RolloutPullRequest:
		p.CompleteOperations()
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
	if err := p.publishToForge(ctx); err != nil {
		return err
	}
	return p.autoMerge(ctx)
}

func (p *pass) saveSubject(ctx context.Context) (err error) {
	p.Settle()
	if p.subject.Record, err = p.Store.EncodeRecord(p.storedRecord()); err != nil {
		return err
	}

	r := p.Rollout
	progress := postgres.Progress{Rollout: r, Touches: p.ListTouches(), Consumed: p.Consumed, Commands: p.Audit}
	if err := p.Store.SaveProgress(ctx, p.Repository, p.subject, progress); err != nil {
		return err
	}
	p.Consumed, p.Audit = 0, nil
	if r == nil || r.Status == p.SavedStatus {
		return nil
	}

	p.subject.Rollout, p.SavedStatus = r.ID, r.Status
	p.engine.Metrics.rollouts.WithLabelValues(r.Kind, r.Status).Inc()
	if r.Status == v1.RolloutPlanning || !r.Appliable() {
		return nil
	}
	return p.Store.WakeRollouts(ctx, r) // their overlaps and locks have changed
}

// retireRollout ends the current rollout, unless one of its applies is running.
func (p *pass) retireRollout(ctx context.Context, status string) (ended bool, err error) {
	if !p.StopRollout(status) {
		return true, nil
	}
	if err := p.saveSubject(ctx); err != nil {
		return false, err
	}
	if err := p.stopRuns(ctx); err != nil || !p.EndRollout(status) {
		return false, err
	}
	return true, p.saveSubject(ctx)
}

// beginRollout makes r the subject's rollout.
func (p *pass) beginRollout(ctx context.Context, r *rollout.Remote) error {
	id := p.engine.System.NewRolloutID()
	p.readClock()
	p.AdoptRollout(r, id, p.Control.RolloutURL(id))
	observeErr := p.observeRollout(ctx)
	saveErr := p.saveSubject(ctx)
	return cmp.Or(observeErr, saveErr)
}

// isTemporary reports whether an error calls for another pass, and is no fault of a commit or command.
func isTemporary(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || control.Retryable(err))
}
