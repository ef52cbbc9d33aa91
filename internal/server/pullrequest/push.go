package pullrequest

import (
	"context"
	"errors"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/commits"
)

// reconcilePush keeps one rollout for the stacks that a branch has changed and no pull request
// has applied. envBranch is "" for the default branch.
func (p *pass) reconcilePush(ctx context.Context, envBranch string) (err error) {
	requests, needsForge := p.state.ObservePush()
	news, err := p.fetchIssues(ctx)
	if err != nil {
		return err
	}
	if p.state.NeedsStart() {
		return p.startBranch(ctx, envBranch)
	}
	if !needsForge && len(news) == 0 {
		return nil
	}
	if found, err := p.fetchPushedBranch(ctx, envBranch); !found {
		return err
	}

	newTip, newSettings := p.state.Push.ObserveTips(p.state.Rollout, p.state.Facts, &p.state.Issues)
	if newTip {
		err = p.followTip(ctx)
	} else if newSettings {
		err = p.followSettings(ctx)
	}
	if err == nil && (newTip || newSettings) {
		err = p.wakeQueuedMerges(ctx)
	}
	if err != nil {
		return err
	}
	requests = p.state.Push.AddRequestedStacks(p.state.Rollout, requests)
	if err := p.refreshPush(ctx); err != nil {
		return err
	}
	return p.evaluatePushGate(ctx, requests, news)
}

// followTip adds to a branch's pending stacks those that have changed since its last scanned commit.
func (p *pass) followTip(ctx context.Context) error {
	found, err := p.compareCommits(ctx, p.state.Push.Scanned, p.state.PushedTip())
	changes := flow.TipChanges{Members: found.Members, Renamed: found.Renamed, Removed: found.Removed}
	if isTemporary(ctx, err) {
		return err
	} else if err != nil {
		if _, unreadable := p.source.Settings(ctx, p.state.FetchedTip); unreadable != nil || len(found.Report.Diagnostics) > 0 {
			return p.reportUnreadableTip(ctx, unreadable != nil)
		}
		changes = flow.TipChanges{Unknown: true}
	}

	if changes.Commits, err = p.source.CommitsSince(ctx, p.state.Push.Scanned, p.state.PushedTip(), flow.CommitsMax); err != nil {
		return err
	}
	if _, err := p.stacks.completeLateRenames(ctx, p.state.PushedTip(), changes.Members); err != nil {
		return err
	}
	p.state.Push.AddTipChanges(p.state.Rollout, p.state.PushedTip(), changes)
	return p.followSettings(ctx)
}

// followSettings gives the rollout the default branch's new settings and policies.
func (p *pass) followSettings(ctx context.Context) error {
	if !p.state.NeedsRebase() {
		return nil
	}
	next, err := p.resolvePush(ctx, p.state.Rollout.Commit, p.state.Rollout.Keys())
	if err == nil {
		p.state.RebasePush(next)
	}
	return err
}

// refreshPush replaces a branch's rollout if its stacks are not exactly those that still have to be applied.
func (p *pass) refreshPush(ctx context.Context) error {
	if !p.state.Push.IsTipReadable(p.state.Rollout, p.state.PushedTip()) {
		return nil
	}
	if r := p.state.Rollout; r != nil && r.Stale {
		if ended, err := p.retirePush(ctx); !ended || err != nil {
			return err
		}
	}
	if !p.state.Push.IsPushDue(p.state.Rollout) {
		return nil
	}
	if settled, err := p.readMerges(ctx); !settled || err != nil {
		return err
	}

	keys, needed := p.state.Push.SelectPending(p.state.Rollout, p.state.Facts)
	if !needed {
		return nil
	}
	for _, commit := range p.state.Push.ListUntracedCommits(p.state.Rollout, keys) {
		if err := p.traceCommit(ctx, commit); err != nil {
			return err
		}
	}
	next, err := p.resolvePush(ctx, p.state.Push.PlannedCommit(p.state.PushedTip()), keys)
	if err != nil || !p.state.Push.AcceptsPush(p.state.Rollout, next) {
		return err
	}
	if ended, err := p.retirePush(ctx); !ended || err != nil {
		return err
	}

	p.state.CompletePush(next)
	return p.beginRollout(ctx, next)
}

// retirePush ends the current rollout and releases its locks, unless one of its applies is running.
func (p *pass) retirePush(ctx context.Context) (ended bool, err error) {
	ended, err = p.retireRollout(ctx, v1.RolloutSuperseded)
	p.state.RedirectReplies(p.state.Push.Requester)
	if !ended || err != nil {
		return false, err
	}
	return true, p.stacks.unlockStacks(ctx, p.state.HeldStacks())
}

// resolvePush returns a rollout of some of a branch's stacks, which uses the settings and policies of the default
// branch's tip.
func (p *pass) resolvePush(ctx context.Context, commit string, keys []string) (*hosted.Rollout, error) {
	next, err := p.resolveRollout(ctx, hosted.Selection{Commit: commit, Trusted: p.state.FetchedTip, Tracked: keys, EnvBranch: p.state.EnvBranch})
	if err != nil {
		return nil, err
	}
	if p.state.Push.Promotion != nil {
		next.MarkBehind(nil, nil) // the later changes are held
	}
	p.state.Push.AddRequestedOperations(next)
	return next, p.plans.checkDestroys(ctx, next)
}

// reportUnreadableTip starts a failed rollout to report that the branch's newest commit cannot be scanned. The next
// commit is compared with the last readable one, so no change is missed.
func (p *pass) reportUnreadableTip(ctx context.Context, brokenDefault bool) error {
	head, err := p.source.Graft(ctx, p.state.PushedTip(), p.state.Push.Scanned)
	chosen := p.state.SelectChanges(p.state.Push.Scanned, head)
	if err != nil || (brokenDefault && p.state.EnvBranch.Name != "") {
		chosen = hosted.Selection{Commit: p.state.PushedTip(), Trusted: p.state.FetchedTip, EnvBranch: p.state.EnvBranch}
	}
	next, err := p.resolveRollout(ctx, chosen)
	if err != nil {
		return err
	}
	if next.Error == "" {
		return errors.New("the branch could not be read at first")
	}
	if ended, err := p.retirePush(ctx); !ended || err != nil {
		p.state.Push.PostponeTip()
		return err
	}
	tip := p.state.PushedTip()
	next.BlameTip(tip, p.state.EnvBranch)
	p.state.Push.ObserveUnreadableTip(tip)
	return p.beginRollout(ctx, next)
}

// compareCommits returns the stacks that are affected by the difference between two commits.
func (p *pass) compareCommits(ctx context.Context, from, to string) (found commits.Result, err error) {
	if same, err := p.source.SameFiles(ctx, from, to); same || err != nil {
		return found, err
	}
	commit, err := p.source.Graft(ctx, to, from)
	if err != nil {
		return found, err
	}
	claims, err := p.readClaims(ctx)
	if err != nil {
		return found, err
	}
	return p.source.Compare(ctx, p.state.SelectChanges(from, commit), p.state.DefaultBranch, claims)
}
