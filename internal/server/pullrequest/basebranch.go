package pullrequest

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// readBaseBranch reads the changes on the pull request's base branch that have not been applied yet.
func (p *pass) readBaseBranch(ctx context.Context, forApply bool) error {
	branch, err := p.subjects.readRecord(ctx, flow.PushSubject(p.state.EnvBranch.Name))
	if err == nil && forApply && branch.Push.Scanned != p.state.PushedTip() {
		err = p.readNewCommits(ctx, branch)
	}
	if err != nil {
		return err
	}

	commits := append(branch.Push.Commits, p.state.PushedTip())
	if scanned := branch.Push.Scanned; scanned != "" && scanned != p.state.PushedTip() {
		unread, err := p.source.CommitsSince(ctx, scanned, p.state.PushedTip(), flow.CommitsMax)
		if err != nil {
			return err
		}
		commits = append(commits, unread...)
	}
	subjects, err := p.Store.PullRequestSubjects(ctx, p.state.Repository.ID, commits)
	if err != nil {
		return err
	}
	needsOpen := forApply || branch.Push.Due || branch.Push.Scanned != p.state.PushedTip() // one of them may be merged by now
	others, err := p.subjects.decodePullRequests(slices.DeleteFunc(subjects, func(s postgres.PullRequestSubject) bool { return !s.Merged && !needsOpen }))
	if err == nil && forApply {
		err = p.findUnreadRename(ctx, others)
	}
	if err == nil {
		err = p.readSkips(ctx, others)
	}
	if err == nil {
		p.state.ObserveBaseBranch(branch, slices.DeleteFunc(others, func(c flow.Contributor) bool { return !c.PullRequest.Merged }))
	}
	return err
}

// readSkips loads the rollouts of the merged pull requests that make or end holds. It asks the forge about those that
// are recorded as open, because the base branch may already have their changes.
func (p *pass) readSkips(ctx context.Context, others []flow.Contributor) (err error) {
	for i, c := range others {
		if !c.ConcernsHolds() || c.PullRequest.Number == p.state.PullRequest.Number {
			continue
		}
		if c.PullRequest.Open {
			pr, err := p.client.PullRequest(ctx, c.PullRequest.Number)
			if forgehttp.IgnoreNotFound(err) != nil {
				return err
			}
			if !pr.Merged {
				continue
			}
			c.AssumeRead(pr)
		}
		if others[i].Rollout, err = p.subjects.readRolloutOrEmpty(ctx, c.RolloutID); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) findUnreadRename(ctx context.Context, others []flow.Contributor) error {
	for _, c := range others {
		if !p.state.MayHaveRenamed(c) {
			continue
		}
		pr, err := p.client.PullRequest(ctx, c.PullRequest.Number)
		if forgehttp.IgnoreNotFound(err) != nil {
			return err
		}
		if pr.Merged {
			p.state.UnreadRename = pr.Number
			p.state.ScheduleAfter(time.Second)
			return p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: pr.Number})
		}
	}
	return nil
}

// readNewCommits adds the changes of the base branch's commits that the branch's own reconciliation has not scanned
// yet, as after a lost webhook.
func (p *pass) readNewCommits(ctx context.Context, branch *flow.Record) error {
	repository, err := p.subjects.readRecord(ctx, "")
	if err != nil {
		return err
	}
	from := cmp.Or(branch.Push.Scanned, repository.FirstTipOf(p.state.EnvBranch.Name))
	to := p.state.PushedTip()
	// If the base branch's tip is this pull request's own merge commit, stop at its parent, because the changes of that
	// commit are already known.
	if p.state.PullRequest.Merged && to == p.state.PullRequest.MergeCommit {
		if to, err = p.source.Parent(ctx, to); err != nil {
			return err
		}
	}
	if from == "" || from == to {
		return nil
	}

	found, err := p.compareCommits(ctx, from, to)
	if isTemporary(ctx, err) {
		return err
	}
	branch.Push.AddUnreadChanges(flow.TipChanges{Unknown: err != nil, Members: found.Members, Renamed: found.Renamed, Removed: found.Removed})
	// have the base branch scanned now, or an approval rule would wait for the next poll
	if p.state.ReadsForRule && !p.state.PullRequest.Merged {
		return p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{OtherRef: p.state.EnvBranch.Name != ""})
	}
	return nil
}
