package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// evaluateGate checks an apply in progress again, and starts the requested ones.
func (p *pass) evaluateGate(ctx context.Context, reviews []forge.Review, applies []flow.Command) error {
	if len(applies) > 0 {
		p.awaitMergeable(ctx)
	}
	facts, err := p.readReviewFacts(ctx, p.state.PullRequest, reviews, p.state.NeedsMergeStatus(applies))
	if err == nil {
		err = p.compareApprovedCode(ctx, reviews)
	}
	if err == nil {
		err = p.compareApprovedPlans(ctx)
	}
	if err != nil {
		return err
	}

	users := p.newPeople(ctx)
	if facts.TipRules, err = p.readRuleFacts(ctx, users); err != nil {
		return err
	}
	if err := p.startBasePlans(ctx, users); err != nil {
		return err
	}
	if needed, withOutlook := p.state.NeedsMergeFacts(users); needed {
		merge, err := p.readMergeFacts(ctx, facts.Status, withOutlook)
		if err != nil {
			return err
		}
		facts.Merge = &merge
	}
	p.readClock()
	a, err := p.state.CheckGate(facts, users)
	if err := cmp.Or(err, p.stacks.lockAndApply(ctx, a)); err != nil {
		return err
	}
	for _, c := range applies {
		a, err := p.state.DecideApply(c, users)
		if err := cmp.Or(err, p.stacks.lockAndApply(ctx, a)); err != nil {
			return err
		}
	}
	a, err = p.state.DecideRuleApply(users)
	if err := cmp.Or(err, p.stacks.lockAndApply(ctx, a)); err != nil {
		return err
	}
	p.state.Reviews.SettleApprovals()
	return nil
}

// awaitMergeable waits up to three seconds for the forge to work out whether the pull request has merge conflicts.
func (p *pass) awaitMergeable(ctx context.Context) {
	for i := 0; i < 3 && p.state.PullRequest.Open && p.state.PullRequest.Mergeable == nil; i++ {
		p.engine.System.Sleep(time.Second)
		forgehttp.ExpireReads(ctx)
		if pr, err := p.client.PullRequest(ctx, p.state.PullRequest.Number); err == nil && pr.Head == p.state.PullRequest.Head {
			p.state.PullRequest.Mergeable = pr.Mergeable
		}
	}
}

func (p *pass) readReviewFacts(ctx context.Context, pr forge.PullRequest, reviews []forge.Review, withStatus bool) (flow.ReviewFacts, error) {
	facts := flow.ReviewFacts{Reviews: reviews}
	if p.state.Rollout.NeedsFourEyes() {
		facts.Pushers, facts.PushersError = p.client.Pushers(ctx, pr.Number)
	}
	if err := facts.PushersError; err != nil && !errors.Is(err, forge.ErrNotFound) && problem.Code(err) != api.Refused {
		return facts, err
	}
	if !withStatus {
		return facts, nil
	}

	switch status, err := p.readMergeStatus(ctx, pr); {
	case err == nil:
		facts.Status = &status
	case problem.Code(err) == api.Refused:
		facts.StatusError = err
	default:
		return facts, err
	}
	return facts, nil
}

// readMergeStatus reuses nothing that the pass has read, because the result can allow an apply or a merge.
func (p *pass) readMergeStatus(ctx context.Context, pr forge.PullRequest) (forge.MergeStatus, error) {
	forgehttp.ExpireReads(ctx)
	return p.client.MergeStatus(ctx, pr)
}

// evaluatePushGate re-evaluates the gate of a branch's apply in progress, and carries out the given commands.
func (p *pass) evaluatePushGate(ctx context.Context, requests []hosted.Command, news []conversation) error {
	if p.state.Rollout == nil {
		_, err := p.runIssueCommands(ctx, news)
		return err
	}
	facts, err := p.readPushFacts(ctx)
	if err == nil {
		err = p.compareApprovedPlans(ctx)
	}
	if err == nil {
		err = p.outlinePlans(ctx, p.state.Rollout, p.state.ListRuleSources())
	}
	if err != nil {
		return err
	}
	if err := p.summariseCommits(ctx); err != nil {
		return err
	}

	fromIssues, err := p.runIssueCommands(ctx, news)
	if err != nil {
		return err
	}
	if err := p.observePauses(ctx); err != nil { // a new issue must name them in its first text
		return err
	}
	users := p.newPeople(ctx)
	p.state.CheckPushGate(facts, users)
	for _, c := range append(requests, fromIssues...) {
		if err := p.stacks.lockAndApply(ctx, p.state.DecidePushRequest(c, users)); err != nil {
			return err
		}
	}
	p.state.SettlePushGate(users)
	repaired := p.state.SettleIssues(users)
	if users.err != nil {
		return users.err
	}
	return p.stacks.closeDriftIssues(ctx, repaired)
}

// readPushFacts reads the reviews and plans of the pending stacks' merged pull requests.
func (p *pass) readPushFacts(ctx context.Context) (facts flow.PushFacts, err error) {
	facts = flow.PushFacts{Reviews: map[int]flow.ReviewFacts{}, Checks: map[int][]v1.NamedCheck{}, Within: map[string]bool{}}
	for _, pr := range p.state.ListSources() {
		reviews, err := p.client.Reviews(ctx, pr.Number)
		if err != nil {
			return facts, err
		}
		read, err := p.readReviewFacts(ctx, pr, reviews, p.state.Rollout.NeedsMergeStatus())
		if err := cmp.Or(err, read.PushersError); err != nil {
			return facts, err
		}
		facts.Reviews[pr.Number] = read

		reviewed := v1.Rollout{Repository: p.state.Repository.ID, PullRequest: &v1.PullRequest{Number: pr.Number}}
		if facts.Checks[pr.Number], err = p.Store.NamedChecks(ctx, &hosted.Rollout{Rollout: reviewed, Head: pr.Head}); err != nil {
			return facts, err
		}
	}

	for _, m := range p.state.Rollout.Members {
		if reviewed, needed := p.state.Push.SourceRunToCompare(p.state.Rollout, m); needed {
			if facts.Within[m.Key], err = p.plans.isPlanWithin(ctx, m.Key, reviewed, m.Run); err != nil {
				return facts, err
			}
		}
	}
	err = p.readBranchChecks(ctx, &facts)
	return facts, err
}
