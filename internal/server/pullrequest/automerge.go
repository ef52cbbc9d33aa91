package pullrequest

import (
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
)

// A pendingMerge is the merge that an apply has asked for with apply.auto_merge.
type pendingMerge struct {
	Head     string    `json:"head"` // that was applied
	Attempts int       `json:"attempts,omitempty"`
	Next     time.Time `json:"next,omitzero"`
	Refused  string    `json:"refused,omitempty"`  // digest of the last attempt's reasons
	Reported string    `json:"reported,omitempty"` // digest of those in the last reply
}

// awaitsMerge reports whether the head is completely applied and should now be merged.
func (p *pass) awaitsMerge() bool {
	r, pr := p.rollout, p.PullRequest
	if r == nil || r.Rules.AutoMerge == "" || !pr.Open || r.Head != pr.Head || p.Merge.Head != pr.Head {
		return false
	}
	_, apply := r.CheckStates()
	return apply == forge.Success
}

// autoMerge runs after the checks are published, because branch protection waits for
// assize/apply. No webhook announces that a merge has become possible, so it retries.
func (p *pass) autoMerge(ctx context.Context) error {
	if !p.awaitsMerge() {
		return nil
	}
	m := &p.Merge
	if p.review == nil { // this pass has not read the forge; one that is due will
		p.scheduleAfter(m.Next.Sub(p.System.Now()))
		return nil
	}
	refusals, err := p.tryMerge(ctx)
	if err != nil {
		return err
	}
	m.Next = p.System.Now().Add(min(time.Second<<min(m.Attempts, 16), rereadPolls*p.Poll))
	m.Attempts++
	p.scheduleAfter(m.Next.Sub(p.System.Now()))
	// The forge may need a moment to notice the check, so only a repeated refusal is reported.
	reasons := rollout.ShortDigest(problem.Refusals(refusals))
	if len(refusals) > 0 && reasons == m.Refused && reasons != m.Reported {
		m.Reported = reasons
		p.queueReply("**Applied, but not merged.** Assize keeps trying until the next push; you can also merge it yourself.\n\n" + report.GateRefusals(problem.Refusals(refusals)))
	}
	m.Refused = reasons
	return errors.Join(p.publishReplies(ctx), p.saveSubject(ctx))
}

// tryMerge merges the pull request, or returns the reasons against it.
func (p *pass) tryMerge(ctx context.Context) ([]problem.Notice, error) {
	r := p.rollout
	if len(r.Reviews) > 0 {
		return r.Reviews, nil
	}
	for _, s := range r.Removed {
		if s.StateUsedBy != "" {
			return []problem.Notice{{What: rollout.LayerPlan, Message: s.StateUsedBy + " uses the state of the deleted stack " + s.Key, Hint: "check that this is intended, then merge"}}, nil
		}
		if s.RenamedTo == "" {
			return []problem.Notice{{What: rollout.LayerPlan, Message: "the resources of the deleted stack " + s.Key + " still exist", Hint: "destroy them first, or merge to leave them behind"}}, nil
		}
	}
	for _, m := range r.Members {
		if m.LeavesState {
			return []problem.Notice{{What: rollout.LayerPlan, Message: "the former state of " + m.Key + " may still have resources", Hint: "check that they were moved, then merge"}}, nil
		}
	}
	err := p.client.Merge(ctx, p.PullRequest.Number, r.Head, r.Rules.AutoMerge)
	if err != nil && problem.Code(err) == api.Refused {
		return []problem.Notice{{What: "merge", Message: err.Error(), Hint: problem.Hint(err)}}, nil
	}
	return nil, err
}
