package pullrequest

import (
	"context"
	"errors"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// readMerges updates a branch's pending stacks with what its merged pull requests have applied or left unapplied. It
// reports false while a merge is still being handled.
func (p *pass) readMerges(ctx context.Context) (settled bool, err error) {
	contributors, settled, err := p.readContributors(ctx)
	if !settled || err != nil {
		return false, err
	}
	// The stacks are read only now, after the merged pull requests have unlocked them.
	if err := p.stacks.readStacks(ctx); err != nil {
		return false, err
	}

	p.state.Push.AddHolds(p.state.Rollout, contributors)
	for _, c := range contributors {
		if merge := c.PullRequest.MergeCommit; p.state.Push.IsUnplannedMerge(c) {
			found, err := p.compareCommits(ctx, merge+"^", merge)
			if isTemporary(ctx, err) {
				return false, err
			}
			c.Merged = (&hosted.Rollout{Members: found.Members}).Keys()
		}
		if merge := c.PullRequest.MergeCommit; p.state.Push.MeetsHolds(c) {
			if c.Commits, err = p.source.CommitsSince(ctx, merge+"^", merge, flow.CommitsMax); isTemporary(ctx, err) {
				return false, err
			}
		}
		if p.state.Push.LeavesChanges(c) {
			if c.Objectors, err = p.readObjectors(ctx, c.PullRequest.Number); err != nil {
				return false, err
			}
		}
		p.state.Push.AddMerge(p.state.Rollout, c)
	}
	for i, c := range contributors {
		if p.state.Push.HasPending(c.Rollout) {
			if contributors[i].Same, err = p.unchangedSince(ctx, c.Rollout); err != nil {
				return false, err
			}
		}
	}
	p.state.Push.DeductPullRequests(p.state.Stacks, contributors)
	return true, p.wakeOutdatedMerges(ctx, contributors)
}

// traceCommit finds the requests for changes on a commit's pull request, if the server has no record of its merge, as after a restore.
func (p *pass) traceCommit(ctx context.Context, commit string) error {
	numbers, err := p.client.MergedBy(ctx, commit)
	if err != nil || len(numbers) == 0 || slices.Contains(p.state.Push.Merges, numbers[0]) {
		return err
	}
	objectors, err := p.readObjectors(ctx, numbers[0])
	if err != nil || len(objectors) == 0 {
		return err
	}
	found, err := p.compareCommits(ctx, commit+"^", commit)
	if isTemporary(ctx, err) {
		return err
	}
	p.state.Push.AddObjectors(flow.TipChanges{Unknown: err != nil, Members: found.Members}, objectors)
	return nil
}

// readObjectors returns the reviewers who request changes of a pull request. A deleted pull request has none.
func (p *pass) readObjectors(ctx context.Context, number int) ([]string, error) {
	reviews, err := p.client.Reviews(ctx, number)
	if err != nil && !errors.Is(err, forge.ErrNotFound) {
		return nil, err
	}
	users := p.newPeople(ctx)
	objectors := hosted.Objectors(users, reviews)
	return objectors, users.Err()
}

// wakeOutdatedMerges schedules the merged pull requests whose plans the branch has made outdated, so that reviewers do
// not approve those plans.
func (p *pass) wakeOutdatedMerges(ctx context.Context, contributors []flow.Contributor) (err error) {
	for _, c := range contributors {
		if c.Failures == 0 && c.PullRequest.Merged && p.state.ShowsOutdatedMerge(c.Rollout) {
			err = errors.Join(err, p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: c.PullRequest.Number}))
		}
	}
	return err
}

// wakeQueuedMerges schedules the merged pull requests whose applies wait, because the branch's new commit may have
// removed the rule that approved them.
func (p *pass) wakeQueuedMerges(ctx context.Context) error {
	all, err := p.subjects.readPullRequests(ctx, p.state.Push.Commits)
	if err != nil {
		return err
	}
	for _, c := range all {
		if !c.PullRequest.Merged || c.ByRule == nil {
			continue
		}
		r, err := p.subjects.readRolloutOrEmpty(ctx, c.RolloutID)
		if err == nil && r.HasQueuedApply() {
			err = p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: c.PullRequest.Number})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) readContributors(ctx context.Context) (_ []flow.Contributor, settled bool, _ error) {
	all, err := p.subjects.readPullRequests(ctx, p.state.Push.Commits)
	if err != nil || len(all) == 0 {
		return nil, true, err
	}
	open, err := p.client.OpenPullRequests(ctx)
	if err != nil {
		return nil, false, err
	}
	if c := p.state.FindUnread(all, open); c != nil {
		if !c.Due {
			err = p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: c.PullRequest.Number})
		}
		return nil, false, err
	}

	found := p.state.SelectContributors(all)
	for i, c := range found {
		if found[i].Rollout, err = p.subjects.readRolloutOrEmpty(ctx, c.RolloutID); err != nil {
			return nil, false, err
		}
	}
	return found, !p.state.AwaitsMerges(found), nil
}

// unchangedSince returns the keys of a rollout's stacks that have not changed between its commit and the branch's tip.
func (p *pass) unchangedSince(ctx context.Context, r *hosted.Rollout) ([]string, error) {
	if err := p.ensureCommit(ctx, r); err != nil {
		return nil, err
	}
	found, err := p.compareWithPlanned(ctx, r, p.state.PushedTip())
	if isTemporary(ctx, err) {
		return nil, err
	} else if err != nil {
		return nil, nil // if the commits cannot be compared, every stack counts as changed and is planned
	}
	changed := hosted.Rollout{Members: found.Members}
	return slices.DeleteFunc(r.Keys(), func(key string) bool {
		return changed.Member(key) != nil || slices.ContainsFunc(found.Removed, func(gone api.RemovedStack) bool { return stack.Selects(gone.Key, key) })
	}), nil
}

// ensureCommit fetches the head of a rollout's pull request if the mirror lacks it, as
// another replica's does after a squash.
func (p *pass) ensureCommit(ctx context.Context, r *hosted.Rollout) error {
	_, absent := p.source.SameFiles(ctx, r.Commit, p.state.PushedTip())
	if absent == nil || !p.state.MayRetry() {
		return nil
	}
	_, err := p.source.FetchRef(ctx, p.client.HeadRef(forge.PullRequest{Number: r.PullRequest.Number, Head: r.Head, Merged: true}))
	return err
}
