package pullrequest

import (
	"context"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// resolveHead returns a rollout for a pull request's head as merged into its base branch. It keeps the merge commit
// that is already planned until the base changes the inputs of one of the rollout's stacks.
func (p *pass) resolveHead(ctx context.Context) (*hosted.Rollout, error) {
	s := p.state.SelectHead()
	rules, err := p.readRules(ctx)
	if err != nil {
		return nil, err
	}
	if rules.UpToDate || !p.state.HasApplyBase() {
		s.HeadOnly = true
		return p.resolveRollout(ctx, s)
	}

	if p.state.MayKeepMerge() && p.bringsSameChange(ctx) {
		s.MergeWith = p.state.Rollout.MergedWith
		next, err := p.resolveRollout(ctx, s)
		if err != nil || (next.Error == "" && !p.state.NeedsNewMerge(next)) {
			return next, err
		}
		p.state.Reviews.NoteNewMerge()
	}
	s.MergeWith = p.state.PushedTip()
	return p.resolveRollout(ctx, s)
}

// bringsSameChange reports whether the merge commit that was planned still represents the pull request's head. It does
// not after a conflict, after a force push to the base branch, or if the base reverts a change that the head has too.
func (p *pass) bringsSameChange(ctx context.Context) bool {
	planned, err := p.findPlannedCommit(ctx, p.state.Rollout)
	if err != nil {
		return false
	}
	// on an error the caller merges afresh, which reports it
	merged, _ := p.mergeEach(ctx, slices.Compact([]string{planned, p.state.Rollout.Head})...)
	if len(merged) < 2 {
		return len(merged) == 1
	}
	same, _ := p.source.SameFiles(ctx, merged[0], merged[1])
	return same
}

// mergeEach merges each commit into the base's tip. It returns nil unless all can be merged.
func (p *pass) mergeEach(ctx context.Context, commits ...string) (merged []string, _ error) {
	for _, commit := range commits {
		merge, err := p.source.Merge(ctx, p.state.PushedTip(), commit)
		if merge.Commit == "" {
			return nil, err
		}
		merged = append(merged, merge.Commit)
	}
	return merged, nil
}

// A plannedMerge says how the commit to plan was made. The fields after commit are as in [hosted.Rollout].
type plannedMerge struct {
	commit     string
	mergedWith string
	headOnly   bool
	rules      hosted.Rules // set only after a conflict, which leaves no commit whose scan would read them
}

// mergeBase returns the commit to plan for s: its own commit, or the merge of that commit into s.MergeWith if that is set.
func (p *pass) mergeBase(ctx context.Context, s hosted.Selection) (plannedMerge, error) {
	if s.MergeWith == "" {
		return plannedMerge{commit: s.Commit, headOnly: s.HeadOnly}, nil
	}
	merge, err := p.source.Merge(ctx, s.MergeWith, s.Commit)
	switch {
	case err != nil && p.state.MayRetry(): // retry: a forge can report a new head commit before it can be fetched
		return plannedMerge{}, problem.New(api.Unavailable, "cannot merge %.8s into its base: %w", s.Commit, err)
	case err != nil:
		return plannedMerge{}, problem.New(api.Invalid, "cannot merge %.8s into its base: %w", s.Commit, err).WithHint("to try again, comment: assize plan")
	case len(merge.Conflicts) > 0:
		rules, err := p.readRules(ctx)
		if err == nil {
			err = problem.New(api.Conflict, "the pull request has conflicts with its base in %s", stack.Abbreviate(merge.Conflicts, 10)).
				WithHint("merge or rebase onto %s, and resolve them", p.state.PullRequest.Base)
		}
		return plannedMerge{rules: rules}, err
	case merge.Commit == "":
		return plannedMerge{commit: s.Commit, headOnly: true}, nil
	case merge.Commit == s.Commit:
		return plannedMerge{commit: s.Commit}, nil
	}
	return plannedMerge{commit: merge.Commit, mergedWith: s.MergeWith}, nil
}

// findPlannedCommit returns the commit that a rollout planned. If that is a merge, it repeats the merge, because the
// commit may exist only on another replica.
func (p *pass) findPlannedCommit(ctx context.Context, r *hosted.Rollout) (string, error) {
	if r.MergedWith == "" {
		return r.Commit, nil
	}
	merge, err := p.source.Merge(ctx, r.MergedWith, r.Commit)
	if err == nil && merge.Commit == "" {
		err = problem.New(api.Conflict, "cannot repeat the merge of %.8s into %.8s", r.Commit, r.MergedWith)
	}
	return merge.Commit, err
}

func (p *pass) compareWithPlanned(ctx context.Context, r *hosted.Rollout, commit string) (commits.Result, error) {
	planned, err := p.findPlannedCommit(ctx, r)
	if err != nil {
		return commits.Result{}, err
	}
	return p.compareCommits(ctx, planned, commit)
}

// mergesBefore limits the search for earlier merges that are still to be applied.
const mergesBefore = "~100"

// readOtherMerges reads the pull requests that were merged shortly before or after this one. It does so only while this
// pull request waits to be applied after its merge.
func (p *pass) readOtherMerges(ctx context.Context) error {
	if !p.state.MergeApply || p.state.Rollout == nil || p.state.PullRequest.MergeCommit == "" {
		p.state.ObserveOtherMerges(nil, nil)
		return nil
	}
	recent, err := p.source.CommitsSince(ctx, p.state.PullRequest.MergeCommit+mergesBefore, p.state.PushedTip(), flow.CommitsMax)
	if err != nil {
		return err
	}
	later, err := p.source.CommitsSince(ctx, p.state.PullRequest.MergeCommit, p.state.PushedTip(), flow.CommitsMax)
	if err != nil {
		return err
	}
	others, err := p.subjects.readPullRequests(ctx, recent)
	if err == nil {
		err = p.addUnreadMerges(ctx, others)
	}
	if err != nil {
		return err
	}

	others = p.state.SelectOtherMerges(others, later)
	for i, c := range others {
		if others[i].Rollout, err = p.subjects.readRolloutOrEmpty(ctx, c.RolloutID); err != nil {
			return err
		}
	}
	p.state.ObserveOtherMerges(others, later)
	return nil
}

// passTurnOn wakes the later merges when a merged pull request no longer holds them up. Call it after saving the record.
func (p *pass) passTurnOn(ctx context.Context) error {
	held := p.heldTurn
	p.heldTurn = p.state.HoldsTurn()
	if !held || p.heldTurn || p.state.Rollout == nil {
		return nil
	}
	return p.Store.WakeRollouts(ctx, p.state.Rollout)
}

// addUnreadMerges updates those of the other pull requests that have been merged without the server having seen it yet,
// as when a webhook is late.
func (p *pass) addUnreadMerges(ctx context.Context, others []flow.Contributor) error {
	listOpen := sync.OnceValues(func() ([]forge.PullRequest, error) { return p.client.OpenPullRequests(ctx) })
	for _, c := range others {
		number := c.PullRequest.Number
		if !c.PullRequest.Open || number == p.state.PullRequest.Number {
			continue
		}
		if open, err := listOpen(); err != nil {
			return err
		} else if slices.ContainsFunc(open, func(pr forge.PullRequest) bool { return pr.Number == number }) {
			continue
		}

		pr, err := p.client.PullRequest(ctx, number)
		if forgehttp.IgnoreNotFound(err) != nil {
			return err
		}
		c.AssumeRead(pr)
		if err := p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: number}); err != nil {
			return err
		}
	}
	return nil
}

// resolveInTurn returns a rollout that plans a merged pull request at its own merge commit instead of the branch's tip,
// provided that the later commits keep its change and are still to be applied. Its plans then have only the changes
// that its reviewers saw.
func (p *pass) resolveInTurn(ctx context.Context, atTip hosted.Selection, parent string) (*hosted.Rollout, error) {
	own := p.state.PullRequest.MergeCommit
	if !p.state.IsInTurn() || parent == "" || atTip.Commit != p.state.PushedTip() {
		return p.resolveRollout(ctx, atTip)
	}
	kept := false
	// use the whole pull request: after a rebase merge, the merge commit has only part of the change
	fork, err := p.source.MergeBase(ctx, parent, p.state.PullRequest.Head)
	if err == nil {
		kept, err = p.source.StillHas(ctx, p.state.PushedTip(), fork, p.state.PullRequest.Head)
	}
	if isTemporary(ctx, err) {
		return nil, err
	} else if !kept {
		return p.resolveRollout(ctx, atTip)
	}

	atTip.Commit = own
	next, err := p.resolveRollout(ctx, atTip)
	if err == nil {
		next.MarkBehind(nil, nil)
	}
	return next, err
}
