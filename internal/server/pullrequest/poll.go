package pullrequest

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/stack"
)

func (p *pass) pollPullRequests(ctx context.Context) error {
	known, errKnown := p.Store.KnownPullRequests(ctx, p.state.Repository.ID)
	open, err := p.client.OpenPullRequests(ctx)
	if err := cmp.Or(errKnown, err); err != nil {
		return err
	}
	unaffected, err := p.findUnaffected(ctx)
	if err != nil {
		return err
	}
	for _, number := range p.state.Poller.ListChangedPullRequests(p.state.Facts, known, open, unaffected) {
		hintErr := p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: number})
		err = cmp.Or(err, hintErr)
	}
	if queue, ok := p.client.(forge.MergeQueue); ok && len(open) > 0 && p.state.FetchedTip != "" {
		// only log the error, so that it does not hold up drift checks
		if err := p.pollMergeQueue(ctx, queue); err != nil && ctx.Err() == nil {
			p.engine.Log.Warn("cannot poll the merge queue", "repository", p.state.Repository.Name, "error", err)
		}
	}
	return err
}

// pollMergeQueue schedules new merge groups. The forge must confirm each one: its checks
// pass without an apply, so a branch that merely has the right name must not get them.
func (p *pass) pollMergeQueue(ctx context.Context, queue forge.MergeQueue) error {
	branches, err := p.source.MergeGroups(ctx)
	if err != nil || len(branches) == 0 || maps.Equal(branches, p.state.MergeGroups) {
		return err
	}
	queued, err := queue.QueuedCommits(ctx, p.state.DefaultBranch)
	maps.DeleteFunc(branches, func(_, commit string) bool { return !slices.Contains(queued, commit) })
	for ref, commit := range branches {
		if p.state.MergeGroups[ref] != commit {
			hintErr := p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{MergeGroup: ref})
			err = cmp.Or(err, hintErr)
		}
	}
	if err == nil {
		p.state.Poller.ObserveMergeGroups(branches)
	}
	return err
}

// comparedTipsMax limits the scans for one push. Pull requests that have last seen other tips count as affected.
const comparedTipsMax = 20

// findUnaffected returns the pull requests that a push to the default branch need not wake.
// They still see the new tip when they are next read, and always before an apply.
func (p *pass) findUnaffected(ctx context.Context) (map[int]bool, error) {
	if !p.state.Poller.HasNewTip(p.state.Facts) {
		return nil, nil
	}
	all, err := p.subjects.readPullRequests(ctx, nil)
	if err != nil {
		return nil, err
	}

	unaffected := map[int]bool{}
	pushedSince := map[string]*stack.Footprint{p.state.FetchedTip: {}}
	for _, c := range all {
		if c.Rollout, err = p.subjects.readRolloutOrEmpty(ctx, c.RolloutID); err != nil {
			return nil, err
		}
		if !c.DependsOnlyOnFootprint() {
			continue
		}
		seen := c.Rollout.Tip
		if _, compared := pushedSince[seen]; !compared && len(pushedSince) <= comparedTipsMax {
			pushedSince[seen] = p.findFootprintSince(ctx, seen)
		}
		unaffected[c.PullRequest.Number] = !c.Rollout.Footprint.Overlaps(pushedSince[seen])
	}
	return unaffected, nil
}

// findFootprintSince returns the footprint of the default branch's commits after an earlier tip, or nil if it cannot be
// determined.
func (p *pass) findFootprintSince(ctx context.Context, earlier string) *stack.Footprint {
	if !p.hasAncestor(ctx, p.state.FetchedTip, earlier) {
		return nil
	}
	found, err := p.compareCommits(ctx, earlier, p.state.FetchedTip)
	if err != nil {
		return nil
	}
	return p.addHistory(ctx, found.Footprint, earlier, p.state.FetchedTip)
}

// addHistory adds head's own commits and changed paths to f, the record of what a pull request's scan depends on. A
// scan of the merge result misses the changes that the base branch has too, and the base may later revert them. It
// returns nil if the history cannot be read in full.
func (p *pass) addHistory(ctx context.Context, f *stack.Footprint, base, head string) *stack.Footprint {
	if f == nil {
		return nil
	}
	const commitsMax = 100
	commits, errCommits := p.source.CommitsSince(ctx, base, head, commitsMax)
	paths, errPaths := p.listOwnChanges(ctx, base, head)
	if errCommits != nil || errPaths != nil || len(commits) >= commitsMax {
		return nil
	}
	f.Commits = commits
	return f.WithChanges(paths)
}

// listOwnChanges returns the paths that head has changed since it left base.
func (p *pass) listOwnChanges(ctx context.Context, base, head string) ([]string, error) {
	fork, err := p.source.MergeBase(ctx, base, head)
	if err != nil {
		return nil, err
	}
	return p.source.ChangedPaths(ctx, fork, head)
}

// hasAncestor reports whether one commit is an ancestor of another. It is false if the local Git mirror lacks either
// commit.
func (p *pass) hasAncestor(ctx context.Context, commit, ancestor string) bool {
	fork, err := p.source.MergeBase(ctx, commit, ancestor)
	return err == nil && fork == ancestor
}
