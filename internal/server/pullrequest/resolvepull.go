package pullrequest

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// resolveWithOperations returns the pull request's next rollout, in which stacks have
// their operations and the deleted ones that are to be destroyed are members.
func (p *pass) resolveWithOperations(ctx context.Context) (*rollout.Remote, error) {
	r, err := p.resolvePullRequest(ctx)
	if err != nil || r.Error != "" || r.Repair || len(p.Operations)+len(p.ForceUnlocks) == 0 {
		return r, err
	}
	if p.WithdrawImpossible(r) {
		return p.resolveWithOperations(ctx)
	}

	for _, s := range p.SelectDeleted(r) {
		base, err := p.resolveRollout(ctx, s)
		if err != nil {
			return nil, err
		}
		if p.AddDeletedStacks(r, base); r.Error != "" {
			return r, nil
		}
	}
	p.AddOperations(r)
	return r, p.checkDestroys(ctx, r)
}

func (p *pass) resolvePullRequest(ctx context.Context) (*rollout.Remote, error) {
	switch {
	case p.UnscannedFork():
		return p.RefuseFork(), nil
	case !p.IsMergedIntoApplyBase():
		return p.resolveHead(ctx)
	}

	parent, err := p.source.Parent(ctx, cmp.Or(p.PullRequest.MergeCommit, p.PullRequest.Head))
	if err != nil && (ctx.Err() != nil || p.LastRollout() == nil) {
		return nil, err
	}
	s := p.SelectMerged(parent)
	next, err := p.resolveRollout(ctx, s)
	if err != nil {
		return nil, err
	}
	if next = p.RefuseMissedRename(next); !next.Rules.OnMerge {
		return next, nil
	}

	if atMerge, needed := p.NoteMergeRequirements(s, next, parent); needed {
		if err := p.readMergeParent(ctx, next, atMerge); err != nil {
			return nil, err
		}
	}

	if err := p.findReverts(ctx, next); err != nil {
		return nil, err
	}
	atTip, needed := p.SelectBaseBranch(s, next)
	if !needed {
		return next, nil
	}
	if p.MayKeepCommit(next) {
		same, err := p.unchangedSince(ctx, p.Rollout)
		if err != nil {
			return nil, err
		}
		if len(same) == len(p.Rollout.Members) {
			atTip.Commit, atTip.MergeWith = next.Commit, next.MergedWith
		}
	}
	return p.resolveInTurn(ctx, atTip, parent)
}

// readMergeParent resolves the stacks of next, and the deleted ones to destroy, with the settings just before the merge.
func (p *pass) readMergeParent(ctx context.Context, next *rollout.Remote, atMerge rollout.Selection) error {
	raised, err := p.resolveRollout(ctx, atMerge)
	if err != nil {
		return err
	}
	p.ObserveMergeParent(next, raised)

	for _, s := range p.SelectDeleted(next) {
		deleted, err := p.resolveRollout(ctx, s)
		if err != nil {
			return err
		}
		s.Trusted, s.EnvBranch = atMerge.Trusted, atMerge.EnvBranch
		if raised, err = p.resolveRollout(ctx, s); err != nil {
			return err
		}
		p.ObserveMergeParent(deleted, raised)
	}
	return nil
}

// findReverts marks the stacks of a merge as behind if they have changed since.
func (p *pass) findReverts(ctx context.Context, next *rollout.Remote) error {
	if !p.MayHideRevert(next) {
		return nil
	}
	later, err := p.compareCommits(ctx, p.PullRequest.MergeCommit, p.PushedTip())
	if isTemporary(ctx, err) {
		return err
	} else if err != nil {
		later.Members = next.Members // in doubt, the tip is planned
	}
	flow.MarkBehind(next, later.Members, later.Removed)
	return nil
}

// readPullRequests returns those that are open, unread, or merged as one of the commits, without their rollouts.
func (p *pass) readPullRequests(ctx context.Context, commits []string) ([]flow.Contributor, error) {
	subjects, err := p.Store.PullRequestSubjects(ctx, p.Repository.ID, commits)
	if err != nil {
		return nil, err
	}
	return p.decodePullRequests(subjects)
}

func (p *pass) decodePullRequests(subjects []postgres.PullRequestSubject) ([]flow.Contributor, error) {
	all := make([]flow.Contributor, len(subjects))
	for i, s := range subjects {
		all[i] = flow.Contributor{Record: &flow.Record{}, RolloutID: s.Rollout, Due: s.Due, Failures: s.Failures}
		if err := p.Store.DecodeRecord(s.Record, all[i].Record); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (p *pass) readRolloutOrEmpty(ctx context.Context, id string) (*rollout.Remote, error) {
	if id != "" {
		if r, err := p.Store.StoredRollout(ctx, id); problem.Code(err) != api.NotFound {
			return r, err
		}
	}
	return &rollout.Remote{}, nil
}
