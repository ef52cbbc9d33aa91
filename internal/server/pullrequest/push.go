package pullrequest

import (
	"context"
	"errors"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/server/commits"
)

// reconcilePush keeps one rollout for the stacks that a branch has changed and no pull request
// has applied. envBranch is "" for the default branch.
func (p *pass) reconcilePush(ctx context.Context, envBranch string) (err error) {
	requests, needsForge := p.ObservePush()
	if !needsForge {
		return nil
	}
	if found, err := p.fetchPushedBranch(ctx, envBranch); !found {
		return err
	}

	if newTip, newSettings := p.ObserveTips(); newTip {
		err = p.followTip(ctx)
	} else if newSettings {
		err = p.followSettings(ctx)
	}
	if err != nil {
		return err
	}
	requests = p.AddRequestedStacks(requests)
	if err := p.refreshPush(ctx); err != nil {
		return err
	}
	return p.evaluatePushGate(ctx, requests)
}

// followTip adds the stacks that have changed since the last tip.
func (p *pass) followTip(ctx context.Context) error {
	found, err := p.compareCommits(ctx, p.Push.Scanned, p.PushedTip())
	changes := flow.TipChanges{Members: found.Members, Renamed: found.Renamed, Removed: found.Removed}
	if isTemporary(ctx, err) {
		return err
	} else if err != nil {
		if _, unreadable := p.source.Settings(ctx, p.FetchedTip); unreadable != nil || len(found.Report.Diagnostics) > 0 {
			return p.reportUnreadableTip(ctx, unreadable != nil)
		}
		changes = flow.TipChanges{Unknown: true}
	}

	if changes.Commits, err = p.source.CommitsSince(ctx, p.Push.Scanned, p.PushedTip(), flow.CommitsMax); err != nil {
		return err
	}
	p.AddTipChanges(changes)
	return p.followSettings(ctx)
}

// followSettings gives the rollout the default branch's new settings and policies.
func (p *pass) followSettings(ctx context.Context) error {
	if !p.NeedsRebase() {
		return nil
	}
	next, err := p.resolvePush(ctx, p.Rollout.Commit, p.Rollout.Keys())
	if err == nil {
		p.RebasePush(next)
	}
	return err
}

// refreshPush replaces the rollout if it does not hold exactly the pending stacks.
func (p *pass) refreshPush(ctx context.Context) error {
	if !p.IsTipReadable() {
		return nil
	}
	if r := p.Rollout; r != nil && r.Stale {
		if ended, err := p.retirePush(ctx); !ended || err != nil {
			return err
		}
	}
	if !p.IsPushDue() {
		return nil
	}
	if settled, err := p.readMerges(ctx); !settled || err != nil {
		return err
	}

	keys, needed := p.SelectPending()
	if !needed {
		return nil
	}
	next, err := p.resolvePush(ctx, p.PushedTip(), keys)
	if err != nil || !p.AcceptsPush(next) {
		return err
	}
	if ended, err := p.retirePush(ctx); !ended || err != nil {
		return err
	}

	p.CompletePush(next)
	return p.beginRollout(ctx, next)
}

// retirePush ends the current rollout and releases its locks, unless one of its applies is running.
func (p *pass) retirePush(ctx context.Context) (ended bool, err error) {
	ended, err = p.retireRollout(ctx, v1.RolloutSuperseded)
	p.RedirectReplies(p.Push.Requester)
	if !ended || err != nil {
		return false, err
	}
	return true, p.unlockStacks(ctx, p.HeldStacks())
}

// resolvePush returns a rollout of some stacks under the settings and policies of the tip.
func (p *pass) resolvePush(ctx context.Context, commit string, keys []string) (*rollout.Remote, error) {
	next, err := p.resolveRollout(ctx, rollout.Selection{Commit: commit, Trusted: p.FetchedTip, Tracked: keys, EnvBranch: p.EnvBranch})
	if err != nil {
		return nil, err
	}
	p.AddRequestedOperations(next)
	return next, p.checkDestroys(ctx, next)
}

// reportUnreadableTip starts a failed rollout. The next tip is compared with the last readable
// one, so no change is missed.
func (p *pass) reportUnreadableTip(ctx context.Context, brokenDefault bool) error {
	head, err := p.source.Graft(ctx, p.PushedTip(), p.Push.Scanned)
	chosen := p.SelectChanges(p.Push.Scanned, head)
	if err != nil || brokenDefault && p.EnvBranch.Name != "" {
		chosen = rollout.Selection{Commit: p.PushedTip(), Trusted: p.FetchedTip, EnvBranch: p.EnvBranch}
	}
	next, err := p.resolveRollout(ctx, chosen)
	if err != nil {
		return err
	}
	if next.Error == "" {
		return errors.New("the branch could not be read at first")
	}
	if ended, err := p.retirePush(ctx); !ended || err != nil {
		p.Push.Due = true
		return err
	}
	tip := p.PushedTip()
	next.Commit, next.Head, next.EnvBranch, p.Push.Tip = tip, tip, p.EnvBranch, tip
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
	return p.source.Compare(ctx, p.SelectChanges(from, commit), p.DefaultBranch, claims)
}
