package pullrequest

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
)

// acceptMergedPlans makes the current plans those that the merge's apply must stay within. Plans that
// are still running must be compared with the approved ones instead, or the merge would stretch an approval.
func (p *pass) acceptMergedPlans() {
	if r := p.rollout; r != nil && len(r.Held()) == 0 && (p.Approved == "" || !r.Busy()) {
		p.markApproved()
	}
}

// noteMergeRequirements records what the merge has to meet. last is the pull request's rollout for
// the same base branch, or nil, and next has been resolved from s.
func (p *pass) noteMergeRequirements(ctx context.Context, s rollout.Selection, last, next *rollout.Remote) error {
	if last != nil && last.Head == p.PullRequest.Head && p.Consent.Stacks == nil {
		p.Consent.Require(last)
	}
	if s.Diff { // no earlier rollout had its changed files
		p.Consent.Require(next)
	}
	if !p.MergeApply {
		return nil
	}

	// The default branch may have raised them since the pull request was last read.
	settings := p.tip
	if parent, err := p.source.Parent(ctx, cmp.Or(p.PullRequest.MergeCommit, p.PullRequest.Head)); err == nil && s.EnvBranch.Name == "" {
		settings = parent
	}
	if err := ctx.Err(); err != nil || settings == s.Trusted {
		return err
	}
	raised, err := p.resolveRollout(ctx, rollout.Selection{Commit: s.Commit, Trusted: settings, Named: next.Keys(), EnvBranch: s.EnvBranch})
	if err == nil {
		p.Consent.Require(raised)
	}
	return err
}

// noteOtherCommits records that other commits have changed the merged stacks. Approvals then hold only
// for the merge's own apply, and only if there are reviewed plans to compare the new ones with.
func (p *pass) noteOtherCommits(last *rollout.Remote) {
	p.Consent.Mixed = true
	if !p.MergeApply || p.Approved == "" || last == nil || last.Head != p.PullRequest.Head {
		p.VoidReviews, p.Consent.Approvers = math.MaxInt32, nil
	}
}

// approveCommand approves the plans of a merged pull request.
func (p *pass) approveCommand(c command) {
	r := p.rollout
	if r == nil || p.PullRequest.Merged && (p.Diverged || len(c.unseen) > 0) {
		p.refuseCommand(c, "the comment was written before the plans were ready. Review them, then comment again.")
		return
	}
	if refusals := r.ApproveRefusals(c.login); len(refusals) > 0 {
		p.refuseCommand(c, "the plans were not approved.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
		return
	}
	if len(p.Consent.Approvers) >= approversMax && !slices.Contains(p.Consent.Approvers, c.login) {
		p.refuseCommand(c, "a rollout can have at most 100 approvals.")
		return
	}

	if p.Consent.Stacks == nil && r.Commit == r.Head { // an older release handled the merge
		p.Consent.Require(r)
	}
	p.Consent.Approvers = rollout.Union(p.Consent.Approvers, []string{c.login})
	p.markApproved()
	p.queueReply("**Approved** by " + report.Code(c.login) + ". Once the plans have no blockers, comment `assize apply`.")
}
