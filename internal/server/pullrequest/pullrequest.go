package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/flow"
)

func (p *pass) reconcilePullRequest(ctx context.Context, argument string) error {
	defer p.state.ScheduleReread()
	if !p.state.NeedsForge() {
		return nil
	}

	number, _ := strconv.Atoi(argument)
	pr, err := p.client.PullRequest(ctx, number)
	if errors.Is(err, forge.ErrNotFound) && !p.state.MayRetry() {
		p.state.PullRequest.Open = false
		return p.close(ctx)
	} else if err != nil {
		return err
	}
	// Keep the head commit that was merged. Gitea reports later pushes to a merged pull request's branch as its head,
	// but they are not part of the merge.
	if p.state.PullRequest.Merged {
		pr.Head = p.state.PullRequest.Head
	} else if pr.Merged && pr.Head != p.state.PullRequest.Head {
		if pr.Head, err = p.source.FetchRef(ctx, p.client.HeadRef(pr)); err != nil {
			return err
		}
	}
	if err := p.publisher.resetInheritedChecks(ctx, pr); err != nil {
		return err
	}
	if err := p.stacks.queueForBranches(ctx, p.state.SelectReopenNotices(pr)); err != nil {
		return err
	}
	p.readClock()
	lastRead := p.state.ObservePullRequest(pr)

	// Comments are read after the head and before its plans start. An apply that was
	// meant for an earlier commit is therefore refused.
	commands, err := p.fetchCommands(ctx, lastRead)
	if err != nil {
		return err
	}
	err = p.syncRollout(ctx, commands)
	p.state.Inbox.ObserveDecided()
	if err != nil && ctx.Err() == nil && p.state.RefuseUnevaluated(commands) {
		if errSave := p.saveSubject(ctx); errSave != nil { // send no replies, which would confirm commands that are not stored
			return errors.Join(err, errSave)
		}
		return errors.Join(err, p.publisher.publishReplies(ctx), p.saveSubject(ctx))
	}
	return err
}

// syncRollout brings the rollout up to date with the forge, and evaluates the gate.
func (p *pass) syncRollout(ctx context.Context, commands []flow.Command) error {
	if p.state.IsNewlyMerged() {
		if err := p.recordMerge(ctx); err != nil {
			return err
		}
	}
	if err := p.findAliases(ctx, commands); err != nil {
		return err
	}
	if p.state.HasEnded() {
		forwarded, err := p.state.ForwardCommands(commands, p.newPeople(ctx))
		if err != nil {
			return err
		}
		if len(forwarded) > 0 {
			if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, p.state.MergedSubject(), forwarded...); err != nil {
				return err
			}
		}
		return p.close(ctx)
	}

	commands, promotions := p.state.SplitPromotions(commands)
	if len(promotions) > 0 {
		if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, p.state.MergedSubject(), promotions...); err != nil {
			return err
		}
	}
	applies, err := p.runCommands(ctx, commands)
	if err != nil {
		return err
	}
	applies = p.state.ResumeWaitingApply(commands, applies)
	listed, reviews, err := p.recordReviews(ctx)
	if err != nil {
		return err
	}
	p.state.AnswerReviews(listed)

	p.state.ReadsForRule = p.state.MayConcernRule()
	if err := p.fetchPullRequest(ctx, applies); err != nil {
		return err
	}
	if p.state.FollowsCommits(applies) {
		if err := p.readBaseBranch(ctx, len(applies) > 0 || p.state.MergeApply || p.state.ReadsForRule); err != nil {
			return err
		}
		if err := p.readOtherMerges(ctx); err != nil {
			return err
		}
		if err := p.refreshRollout(ctx); err != nil || p.state.Rollout == nil || p.state.Rollout.Retired() {
			return err
		}
	}
	if err := p.state.ObserveObjections(listed, p.newPeople(ctx)); err != nil {
		return err
	}
	return p.evaluateGate(ctx, reviews, applies)
}

func (p *pass) fetchPullRequest(ctx context.Context, applies []flow.Command) (err error) {
	if _, err := p.readLinks(ctx); err != nil {
		return err
	}
	p.state.Links = p.linksDigest()

	pr := p.state.PullRequest
	r := p.state.Rollout
	if err := p.findBaseTip(ctx, applies); err != nil {
		return err
	}
	if p.state.EnvBranch, err = p.fetchEnvBranch(ctx, pr.Base); err != nil {
		return err
	}
	p.state.EnvBase = p.state.EnvBranch.Name
	if pr.Merged || (r != nil && p.state.HasCurrentTips(r)) {
		return nil
	}
	return p.confirmUnmerged(ctx)
}

// confirmUnmerged returns an error if the pull request has been merged since it was read. Call it after a fetch: the
// new tip could be this pull request's own merge commit, which must not supply the settings that govern it.
func (p *pass) confirmUnmerged(ctx context.Context) error {
	forgehttp.ExpireReads(ctx)
	now, err := p.client.PullRequest(ctx, p.state.PullRequest.Number)
	if err == nil && now.Merged != p.state.PullRequest.Merged {
		return errors.New("the pull request was merged while it was being read")
	}
	return err
}

// findBaseTip fetches the pull request's head and the default branch. It skips the fetch if the default branch's tip
// from the repository's last reconciliation is recent enough.
func (p *pass) findBaseTip(ctx context.Context, applies []flow.Command) (err error) {
	if r := p.state.Rollout; p.state.OnlyDisplays(applies) {
		p.state.FetchedTip, err = p.Store.GraphCommit(ctx, p.state.Repository.ID)
		if err != nil || p.state.FetchedTip == r.Tip {
			return err
		}
		hasHead := p.hasAncestor(ctx, r.Head, r.Head)
		if hasHead && p.state.FetchedTip != "" && p.hasAncestor(ctx, p.state.FetchedTip, r.Tip) {
			return nil
		}
	}

	var refs []string
	if !p.state.UnscannedFork() {
		refs = []string{p.client.HeadRef(p.state.PullRequest)}
	}
	_, err = p.fetchRefs(ctx, refs...)
	return err
}

// refreshRollout supersedes the rollout if its head, stacks or policies have changed.
func (p *pass) refreshRollout(ctx context.Context) error {
	freshness := p.state.CheckFreshness()
	switch freshness {
	case flow.Current:
		return nil
	case flow.Outdated: // stop the old rollout's runs before the scan, which takes time and can fail
		if ended, err := p.retireRollout(ctx, v1.RolloutSuperseded); !ended || err != nil {
			return err
		}
		if err := p.stacks.dropLinks(ctx); err != nil {
			return err
		}
	}

	next, err := p.resolveWithOperations(ctx)
	if err != nil {
		return err
	}
	if err := p.addLinkedStacks(ctx, next); err != nil {
		return err
	}
	p.noteUselessBots(next)

	switch p.state.DecideTransition(next, freshness) {
	case flow.Keep:
		return nil
	case flow.Close:
		return p.close(ctx)
	}
	if ended, err := p.retireRollout(ctx, v1.RolloutSuperseded); !ended || err != nil {
		return err
	}
	if err := p.stacks.unlockStacks(ctx, p.state.UnappliedLocks()); err != nil {
		return err
	}
	if err := p.addDestroyPreview(ctx, next); err != nil {
		return err
	}
	if err := p.offerPlans(ctx, next); err != nil {
		return err
	}
	if err := p.queuePlans(ctx, next); err != nil {
		return err
	}
	return p.beginRollout(ctx, next)
}

// close ends the rollout and releases the locks.
func (p *pass) close(ctx context.Context) error {
	undestroyed := p.state.BeginClose()
	if p.state.Rollout.ReleasePlans() {
		if err := p.stopRuns(ctx); err != nil {
			return err
		}
	}
	if ended, err := p.retireRollout(ctx, v1.RolloutClosed); !ended || err != nil {
		return err
	}
	if err := p.stacks.queueForBranches(ctx, p.state.SelectLeftoverChecks()); err != nil {
		return err
	}
	unlockErr := p.stacks.releaseStacks(ctx, p.state.FinishClose(undestroyed))
	dropErr := p.stacks.dropLinks(ctx)
	return cmp.Or(unlockErr, dropErr)
}
