package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
)

// Not every event changes a pull request's update time, so it is also read every so many polls.
const rereadPolls = 15

// attemptsMax ends the retries for something that the forge says does not exist.
const attemptsMax = 5

const forkHint = "review it and push it to a branch of this repository; if it affects no stack, comment: assize plan"

func (p *pass) reconcilePullRequest(ctx context.Context, argument string) error {
	defer func() {
		if p.PullRequest.Open || p.MergeApply || p.Waiting != nil {
			p.scheduleAfter(p.rereadInterval())
		}
	}()
	if !p.needsForge() {
		return nil
	}
	number, _ := strconv.Atoi(argument)
	pr, err := p.client.PullRequest(ctx, number)
	if errors.Is(err, forge.ErrNotFound) && p.subject.Failures >= attemptsMax {
		p.PullRequest.Open = false
		return p.close(ctx)
	} else if err != nil {
		return err
	}
	if p.PullRequest.Merged { // later pushes to its branch are not part of it
		pr.Head = p.PullRequest.Head
	}
	if err := p.resetInheritedChecks(ctx, pr); err != nil {
		return err
	}
	lastRead := p.Read
	p.PullRequest, p.Read = pr, p.System.Now()
	p.describePullRequest()
	// Comments are read after the head and before its plans start. An apply that was
	// meant for an earlier commit is therefore refused.
	commands, err := p.readCommands(ctx, lastRead)
	if err != nil {
		return err
	}
	if err = p.syncRollout(ctx, commands); err != nil && ctx.Err() == nil && slices.ContainsFunc(commands, func(c command) bool { return c.Verb == "apply" }) {
		p.queueReply("**Apply refused:** the forge or the server could not be read, so the gate was not evaluated. Comment again later.")
		return errors.Join(err, p.saveSubject(ctx), p.publishReplies(ctx), p.saveSubject(ctx))
	}
	return err
}

func (p *pass) rereadInterval() time.Duration {
	if p.ChecksBlock || p.Waiting != nil {
		return p.Poll
	}
	return rereadPolls * p.Poll
}

// needsForge is false for mere progress of plans, which would use up the rate limit.
func (p *pass) needsForge() bool {
	r := p.rollout
	if r == nil || r.Stale || p.subject.Hinted || p.Diverged || p.System.Now().Sub(p.Read) >= p.rereadInterval() {
		return true
	}
	if p.awaitsMerge() && !p.System.Now().Before(p.Merge.Next) {
		return true
	}
	if !r.Busy() && p.counted != r.Status { // the verdict needs current reviews and conflicts
		return true
	}
	replan, apply := r.NextApplies()
	return len(replan)+len(apply) > 0 || p.MergeApply && !r.Busy()
}

func (p *pass) describePullRequest() {
	if p.rollout != nil {
		pr := p.PullRequest
		p.rollout.PullRequest = &v1.PullRequest{Number: pr.Number, Title: pr.Title, URL: pr.URL, Author: pr.Author, Merged: pr.Merged}
	}
}

// syncRollout brings the rollout up to date with the forge, and evaluates the gate.
func (p *pass) syncRollout(ctx context.Context, commands []command) error {
	pr, r := p.PullRequest, p.rollout
	if pr.Merged && !p.MergeSeen {
		if err := p.completeRenames(ctx); err != nil {
			return err
		}
		p.MergeSeen, p.MergeApply = true, r == nil || r.Error != "" || r.Rules.OnMerge
		p.acceptMergedPlans()
		if p.comparedWithOwnMerge() {
			r.Stale = true
		}
	}
	if !pr.Open && !p.MergeApply && (!pr.Merged || r == nil || !r.Rules.OnMerge || r.Status == v1.RolloutClosed) {
		p.Waiting = nil
		if err := p.handleClosedCommands(ctx, commands); err != nil {
			return err
		}
		return p.close(ctx)
	}
	applies, err := p.runCommands(ctx, commands)
	if err == nil && len(applies) > 0 {
		err = p.refreshBlockers(ctx)
	}
	if err != nil {
		return err
	}
	applies = p.resumeWaitingApply(commands, applies)
	reviews, err := p.readReviews(ctx)
	if err != nil {
		return err
	}
	if _, err := p.readLinks(ctx); err != nil {
		return err
	}
	if err := p.fetchPullRequest(ctx, applies); err != nil {
		return err
	}
	// After the merge, a rollout changes only when someone asks for it.
	if pr.Open || p.MergeApply || r.Stale || len(applies) > 0 && !r.Busy() {
		if err := p.refreshRollout(ctx); err != nil || p.rollout == nil || p.rollout.Retired() {
			return err
		}
	}
	return p.evaluateGate(ctx, reviews, applies)
}

// comparedWithOwnMerge reports whether the rollout took the pull request's merge for its base, and so
// found no change. A forge updates the branch before it marks the pull request as merged.
func (p *pass) comparedWithOwnMerge() bool {
	r, merge := p.rollout, p.PullRequest.MergeCommit
	return p.MergeApply && r != nil && merge != "" && len(r.Members) == 0 && cmp.Or(r.EnvBranch.Base, r.BaseCommit) == merge
}

func (p *pass) unscannedFork() bool {
	return p.PullRequest.Fork && !p.PullRequest.Merged && p.ForkScanned != p.PullRequest.Head
}

func (p *pass) fetchPullRequest(ctx context.Context, applies []command) (err error) {
	// For display, the tip that the repository's own pass saw is recent enough.
	pr, r := p.PullRequest, p.rollout
	if r != nil && !r.Stale && r.Head == pr.Head && r.Selected == nil && len(applies) == 0 && pr.Open && pr.Base == p.DefaultBranch &&
		r.EnvBranch.Name == "" && !p.awaitsMerge() && r.Links == p.linksDigest() {
		if p.tip, err = p.Store.GraphCommit(ctx, p.repository.ID); err != nil || p.tip == r.Tip {
			return err
		}
	}
	var refs []string
	if !p.unscannedFork() {
		refs = []string{fmt.Sprintf("refs/pull/%d/head", p.PullRequest.Number)}
	}
	if _, err := p.fetchRefs(ctx, refs...); err != nil {
		return err
	}
	if p.envBranch, err = p.fetchEnvBranch(ctx, pr.Base); err != nil {
		return err
	}
	p.EnvBase = p.envBranch.Name
	if pr.Merged || r != nil && p.hasCurrentTips() {
		return nil
	}
	// The new tip may be this pull request's own merge, which must not supply its settings.
	now, err := p.client.PullRequest(ctx, p.PullRequest.Number)
	if err == nil && now.Merged != p.PullRequest.Merged {
		return errors.New("the pull request was merged while it was being read")
	}
	return err
}

// hasCurrentTips reports whether the rollout has seen the fetched base and default branches.
func (p *pass) hasCurrentTips() bool {
	r := p.rollout
	return r.Tip == p.tip && r.EnvBranch.Name == p.envBranch.Name && r.EnvBranch.Tip == p.envBranch.Tip
}

// hasApplyBase reports whether stacks are applied from the pull request's base branch.
func (p *pass) hasApplyBase() bool {
	return p.PullRequest.Base == cmp.Or(p.envBranch.Name, p.DefaultBranch)
}

// refreshRollout supersedes the rollout if its head, stacks or policies have changed.
func (p *pass) refreshRollout(ctx context.Context) error {
	pr, r := p.PullRequest, p.rollout
	p.observeLocks()
	if err := p.observeEdits(ctx); err != nil {
		return err
	}
	current := r != nil && !r.Stale && r.Head == pr.Head
	if current && p.hasCurrentTips() && r.Links == p.linksDigest() && (pr.Open || p.hasApplyBase()) {
		return nil
	}
	if !current {
		if ended, err := p.retireRollout(ctx, v1.RolloutSuperseded); !ended || err != nil {
			return err
		}
		if err := p.dropLinks(ctx); err != nil {
			return err
		}
	}
	next, err := p.resolveWithOperations(ctx)
	if err != nil {
		return err
	}
	if err := p.inheritEdits(ctx, next); err != nil {
		return err
	}
	p.noteEarlierApplies(next)
	if err := p.addLinkedStacks(ctx, next); err != nil {
		return err
	}
	p.noteUselessBots(next)
	if pr.Merged && (!next.Rules.OnMerge || !p.hasApplyBase()) {
		return p.close(ctx)
	}
	if pr.Merged {
		p.Consent.Enforce(next)
	}
	if current {
		r.Rebase(next)
		if !r.Stale {
			return nil
		}
		if ended, err := p.retireRollout(ctx, v1.RolloutSuperseded); !ended || err != nil {
			return err
		}
	}
	if err := p.unlockStacks(ctx, slices.DeleteFunc(p.heldStacks(), func(key string) bool { return p.stacks[key].Applied })); err != nil {
		return err
	}
	return p.beginRollout(ctx, next)
}

func (p *pass) resolvePullRequest(ctx context.Context) (_ *rollout.Remote, err error) {
	pr, r := p.PullRequest, p.rollout
	// A stack that an earlier commit applied is planned even if the change was reverted.
	s := rollout.Selection{Commit: pr.Head, Trusted: p.tip, Diff: true, Named: slices.Concat(p.Requested, p.appliedStacks()), Fork: pr.Fork && !pr.Merged, EnvBranch: p.envBranch}
	if r != nil && r.EnvBranch.Name != p.envBranch.Name || p.comparedWithOwnMerge() { // it planned the wrong stacks
		r = nil
	}
	switch {
	case p.unscannedFork():
		return &rollout.Remote{Tip: p.tip, EnvBranch: p.envBranch, Rollout: v1.Rollout{Commit: pr.Head, BaseCommit: p.tip, Error: rollout.ForkMessage + "; " + forkHint}}, nil
	case !pr.Merged || !p.hasApplyBase():
		return p.resolveRollout(ctx, s)
	case r == nil:
		parent, err := p.source.Parent(ctx, cmp.Or(pr.MergeCommit, pr.Head))
		if err != nil {
			return nil, err
		}
		if s.EnvBranch.Name != "" {
			s.EnvBranch.Base = parent
		} else {
			s.Trusted = parent
		}
	case r.Head != pr.Head || r.Error != "" || r.Repair:
		s.Trusted, s.EnvBranch.Base = r.BaseCommit, r.EnvBranch.Base
	default:
		s = rollout.Selection{Commit: r.Commit, Trusted: r.BaseCommit, Named: append(r.OwnKeys(), p.Requested...), EnvBranch: p.envBranch}
		s.EnvBranch.Base = r.EnvBranch.Base
	}
	return p.resolveMerge(ctx, s, r)
}

// resolveMerge resolves a merged pull request. last is its rollout for the same base branch, or nil.
func (p *pass) resolveMerge(ctx context.Context, s rollout.Selection, last *rollout.Remote) (*rollout.Remote, error) {
	next, err := p.resolveRollout(ctx, s)
	if err != nil {
		return nil, err
	}
	if next = p.refuseMissedRename(next); !next.Rules.OnMerge {
		return next, nil
	}
	if err := p.noteMergeRequirements(ctx, s, last, next); err != nil || next.Error != "" {
		return next, err
	}

	behind := slices.ContainsFunc(next.Members, func(m *rollout.Member) bool { return m.Behind })
	if behind {
		p.noteOtherCommits(last)
	}
	if !p.MergeApply || last == nil {
		s.Trusted = p.tip
	} else if !behind {
		return next, nil
	}
	// A merged branch cannot catch up and may have been reverted, so plan its base branch.
	return p.resolveRollout(ctx, rollout.Selection{Commit: cmp.Or(p.envBranch.Tip, p.tip), Trusted: s.Trusted, Named: next.Keys(), EnvBranch: s.EnvBranch})
}

// close ends the rollout and releases the locks.
func (p *pass) close(ctx context.Context) error {
	p.MergeApply, p.Merge = false, pendingMerge{}
	left := p.unappliedDestroys()
	p.describePullRequest()
	if ended, err := p.retireRollout(ctx, v1.RolloutClosed); !ended || err != nil {
		return err
	}
	if len(left) > 0 {
		p.queueReply("**Merged without destroying** " + report.StackList(left) + ", whose resources still exist. " + destroyDeletedAdvice)
	}
	if applied := p.appliedStacks(); len(applied) > 0 && !p.PullRequest.Merged {
		p.queueReply("**Closed after applying** " + report.StackList(applied) + ". The locks are released, and the next apply of these stacks may revert the changes.")
	}
	unlockErr := p.unlockStacks(ctx, p.heldStacks())
	dropErr := p.dropLinks(ctx)
	return cmp.Or(unlockErr, dropErr)
}
