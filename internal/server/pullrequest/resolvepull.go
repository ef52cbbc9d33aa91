package pullrequest

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// resolveWithOperations returns the pull request's next rollout, with the special operations requested for its stacks.
// The rollout includes the deleted stacks that are to be destroyed.
func (p *pass) resolveWithOperations(ctx context.Context) (*hosted.Rollout, error) {
	r, err := p.resolvePullRequest(ctx)
	if err != nil {
		return r, err
	}
	hasOperations := len(p.state.Operations)+len(p.state.ForceUnlocks) > 0
	if r.Error != "" || r.Repair || !hasOperations {
		return r, nil
	}
	if p.state.WithdrawImpossible(r) {
		return p.resolveWithOperations(ctx)
	}

	for _, s := range p.state.SelectDeleted(r) {
		base, err := p.resolveRollout(ctx, s)
		if err != nil {
			return nil, err
		}
		if p.state.AddDeletedStacks(r, base); r.Error != "" {
			return r, nil
		}
	}
	p.state.AddOperations(r)
	return r, p.plans.checkDestroys(ctx, r)
}

func (p *pass) resolvePullRequest(ctx context.Context) (*hosted.Rollout, error) {
	switch {
	case p.state.UnscannedFork():
		return p.state.RefuseFork(), nil
	case !p.state.IsMergedIntoApplyBase():
		return p.resolveHead(ctx)
	}

	parent, err := p.source.Parent(ctx, cmp.Or(p.state.PullRequest.MergeCommit, p.state.PullRequest.Head))
	if err != nil && (ctx.Err() != nil || p.state.LastRollout() == nil) {
		return nil, err
	}
	s := p.state.SelectMerged(parent)
	next, err := p.resolveRollout(ctx, s)
	if err != nil {
		return nil, err
	}
	if next = p.state.RefuseMissedRename(next); !next.Rules.OnMerge {
		return next, nil
	}

	if atMerge, needed := p.state.NoteMergeRequirements(s, next, parent); needed {
		if err := p.readMergeParent(ctx, next, atMerge); err != nil {
			return nil, err
		}
	}

	if err := p.findReverts(ctx, next); err != nil {
		return nil, err
	}
	atTip, needed := p.state.SelectBaseBranch(s, next)
	if !needed {
		return next, nil
	}
	if p.state.MayKeepCommit(next) {
		same, err := p.unchangedSince(ctx, p.state.Rollout)
		if err != nil {
			return nil, err
		}
		if len(same) == len(p.state.Rollout.Members) {
			atTip.Commit = next.Commit
			atTip.MergeWith = next.MergedWith
		}
	}
	return p.resolveInTurn(ctx, atTip, parent)
}

// readMergeParent resolves the stacks of next, and the deleted ones to destroy, with the settings just before the merge.
func (p *pass) readMergeParent(ctx context.Context, next *hosted.Rollout, atMerge hosted.Selection) error {
	raised, err := p.resolveRollout(ctx, atMerge)
	if err != nil {
		return err
	}
	p.state.ObserveMergeParent(next, raised)

	for _, s := range p.state.SelectDeleted(next) {
		deleted, err := p.resolveRollout(ctx, s)
		if err != nil {
			return err
		}
		s.Trusted = atMerge.Trusted
		s.EnvBranch = atMerge.EnvBranch
		if raised, err = p.resolveRollout(ctx, s); err != nil {
			return err
		}
		p.state.ObserveMergeParent(deleted, raised)
	}
	return nil
}

// findReverts marks the stacks of a merged pull request as behind the branch if later commits have changed them.
func (p *pass) findReverts(ctx context.Context, next *hosted.Rollout) error {
	if !p.state.MayHideRevert(next) {
		return nil
	}
	later, err := p.compareCommits(ctx, p.state.PullRequest.MergeCommit, p.state.PushedTip())
	if isTemporary(ctx, err) {
		return err
	} else if err != nil {
		// if the comparison fails, treat every stack as changed since the merge, so the tip is planned
		later.Members = next.Members
	}
	next.MarkBehind(later.Members, later.Removed)
	return nil
}
