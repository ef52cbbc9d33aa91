package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/stack"
)

// resolveHead resolves a pull request as merged into its base. The merge that is already planned stays, until
// the base changes the inputs of one of its stacks.
func (p *pass) resolveHead(ctx context.Context) (*rollout.Remote, error) {
	s := p.SelectHead()
	rules, err := p.readRules(ctx)
	if err != nil {
		return nil, err
	}
	if rules.UpToDate || !p.HasApplyBase() {
		next, err := p.resolveRollout(ctx, s)
		if err == nil {
			next.HeadOnly = true
		}
		return next, err
	}

	if p.MayKeepMerge() && p.isOnBase(ctx, p.Rollout.MergedWith) {
		s.MergeWith = p.Rollout.MergedWith
		next, err := p.resolveRollout(ctx, s)
		if err != nil || (next.Error == "" && !p.NeedsNewMerge(next)) {
			return next, err
		}
	}
	s.MergeWith = p.PushedTip()
	return p.resolveRollout(ctx, s)
}

// isOnBase is false for a commit that a force push has dropped from the base branch.
func (p *pass) isOnBase(ctx context.Context, commit string) bool {
	if commit == "" {
		return true
	}
	fork, err := p.source.MergeBase(ctx, commit, p.PushedTip())
	return err == nil && fork == commit
}

// mergeBase returns the commit that has the files of a selection, and notes in r how it was made.
func (p *pass) mergeBase(ctx context.Context, s rollout.Selection, r *rollout.Remote) (string, error) {
	if s.MergeWith == "" {
		return s.Commit, nil
	}
	merge, err := p.source.Merge(ctx, s.MergeWith, s.Commit)
	switch {
	case err != nil:
		return "", err
	case len(merge.Conflicts) > 0:
		if r.Rules, err = p.readRules(ctx); err != nil {
			return "", err
		}
		return "", problem.New(api.Conflict, "the pull request has conflicts with its base in %s", stack.Abbreviate(merge.Conflicts, 10)).
			WithHint("merge or rebase onto %s, and resolve them", p.PullRequest.Base)
	case merge.Commit == "":
		r.HeadOnly = true
		return s.Commit, nil
	case merge.Commit != s.Commit:
		r.MergedWith = s.MergeWith
	}
	return merge.Commit, nil
}

// findPlannedCommit returns the commit that has a rollout's files. Another replica may have made it.
func (p *pass) findPlannedCommit(ctx context.Context, r *rollout.Remote) (string, error) {
	if r.MergedWith == "" {
		return r.Commit, nil
	}
	merge, err := p.source.Merge(ctx, r.MergedWith, r.Commit)
	if err == nil && merge.Commit == "" {
		err = problem.New(api.Conflict, "cannot repeat the merge of %.8s into %.8s", r.Commit, r.MergedWith)
	}
	return merge.Commit, err
}

func (p *pass) compareWithPlanned(ctx context.Context, r *rollout.Remote, commit string) (commits.Result, error) {
	planned, err := p.findPlannedCommit(ctx, r)
	if err != nil {
		return commits.Result{}, err
	}
	return p.compareCommits(ctx, planned, commit)
}

// mergesBefore limits the search for earlier merges that are still to be applied.
const mergesBefore = "~100"

// readOtherMerges reads the pull requests that were merged around this one, while its merge's apply waits.
func (p *pass) readOtherMerges(ctx context.Context) error {
	if !p.MergeApply || p.Rollout == nil || p.PullRequest.MergeCommit == "" {
		p.ObserveOtherMerges(nil, nil)
		return nil
	}
	recent, err := p.source.CommitsSince(ctx, p.PullRequest.MergeCommit+mergesBefore, p.PushedTip(), flow.CommitsMax)
	if err != nil {
		return err
	}
	later, err := p.source.CommitsSince(ctx, p.PullRequest.MergeCommit, p.PushedTip(), flow.CommitsMax)
	if err != nil {
		return err
	}
	others, err := p.readPullRequests(ctx, recent)
	if err != nil {
		return err
	}

	others = p.SelectOtherMerges(others, later)
	for i, c := range others {
		if others[i].Rollout, err = p.readRolloutOrEmpty(ctx, c.RolloutID); err != nil {
			return err
		}
	}
	p.ObserveOtherMerges(others, later)
	return nil
}

// resolveInTurn resolves a merge at its own commit instead of the tip, if the later commits keep its change
// and are still to be applied. Its plans then have only the changes that its reviewers saw.
func (p *pass) resolveInTurn(ctx context.Context, atTip rollout.Selection, parent string) (*rollout.Remote, error) {
	own := p.PullRequest.MergeCommit
	if !p.IsInTurn() || parent == "" || atTip.Commit != p.PushedTip() {
		return p.resolveRollout(ctx, atTip)
	}
	kept := false
	fork, err := p.source.MergeBase(ctx, parent, p.PullRequest.Head) // after a rebase, the merge commit has only part of the change
	if err == nil {
		kept, err = p.source.StillHas(ctx, p.PushedTip(), fork, p.PullRequest.Head)
	}
	if isTemporary(ctx, err) {
		return nil, err
	} else if !kept {
		return p.resolveRollout(ctx, atTip)
	}

	atTip.Commit = own
	next, err := p.resolveRollout(ctx, atTip)
	if err == nil {
		flow.MarkBehind(next, nil, nil)
	}
	return next, err
}
