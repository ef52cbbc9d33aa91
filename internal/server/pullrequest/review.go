package pullrequest

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
)

// reviewFacts are the forge's facts for the gate's review layer.
type reviewFacts struct {
	approvers []string
	status    *forge.MergeStatus // nil if the gate does not depend on it now
	unread    error              // why the forge withholds the status

	unknownPushers error // why the pushers are unknown
}

// checksPollTime is how long after a pull request's last change its other checks are read
// at every poll. No webhook reports them.
const checksPollTime = time.Hour

func (p *pass) readReviewFacts(ctx context.Context, users *people, reviews []forge.Review, applying bool) error {
	r, pr := p.rollout, p.PullRequest
	pushers, err := p.readPushers(ctx, pr, p.Pushers)
	if err != nil && !errors.Is(err, forge.ErrNotFound) && problem.Code(err) != api.Refused {
		return err
	}
	r.Pushers, p.Pushers, r.Voided = pushers, rollout.Union(p.Pushers, pushers), p.voided
	facts := &reviewFacts{approvers: rollout.Approvers(users, pr, withoutReviewsBy(pushers, reviews)), unknownPushers: err}
	p.ChecksBlock = false
	if (r.NeedsMergeStatus() || r.ChecksBypass(nil)) && len(r.Unapplied()) > 0 && (applying || !r.Busy()) {
		status, err := p.client.MergeStatus(ctx, pr)
		switch {
		case err == nil:
			facts.status = &status
			p.ChecksBlock = len(r.MergeStatusRefusals(status, nil)) > 0 && p.System.Now().Sub(pr.Updated) < checksPollTime
		case problem.Code(err) == api.Refused:
			facts.unread = err
		default:
			return err
		}
	}
	p.review = facts
	return nil
}

// reviewRefusals is the review layer for the selected stacks, or for all if selected is nil.
func (p *pass) reviewRefusals(users *people, selected []string) []problem.Notice {
	r, facts := p.rollout, p.review
	refusals := p.requireSecretsApproval(r.ReviewRefusalsFor(users, p.PullRequest, p.DefaultBranch, facts.approvers, selected))
	if facts.status != nil {
		refusals = append(refusals, r.MergeStatusRefusals(*facts.status, selected)...)
		refusals = append(refusals, r.BypassRefusals(*facts.status, p.Consent, facts.approvers, selected)...)
	}
	if facts.unknownPushers != nil {
		refusals = append(refusals, problem.Notice{What: rollout.LayerReview,
			Message: "apply.four_eyes cannot tell who pushed: " + facts.unknownPushers.Error(), Hint: "check that the forge lets Assize read the repository's activity"})
	}
	if facts.unread != nil {
		refusals = append(refusals, problem.Notice{What: rollout.LayerReview,
			Message: "cannot read the checks and branch protection: " + facts.unread.Error(), Hint: problem.Hint(facts.unread)})
	}
	return refusals
}

// releasePlans lets the plans start that wait for an approval or a comment. Merged code
// needs neither.
func (p *pass) releasePlans() {
	r, pr := p.rollout, p.PullRequest
	if r.Head == pr.Head {
		r.PlanApproved = r.PlanApproved || pr.Merged || len(p.review.approvers) > 0
		r.PlanRequested = r.PlanRequested || pr.Merged || p.ForkScanned == pr.Head
	}
}

// hasNoPlans reports whether the rollout is held before its first plan. An approval then
// belongs to the plans that follow, whichever rollout makes them.
func (p *pass) hasNoPlans() bool {
	r := p.rollout
	return len(r.Held()) > 0 && !slices.ContainsFunc(r.Members, func(m *rollout.Member) bool { return m.Run != "" })
}
