package pullrequest

import (
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/support/problem"
)

// readMergeFacts asks the forge about the merge of the pull request's head. known is its status, if the pass has read that.
func (p *pass) readMergeFacts(ctx context.Context, known *forge.MergeStatus, withOutlook bool) (facts approvalrule.MergeFacts, err error) {
	pr := p.state.PullRequest
	if known != nil {
		facts.Status = *known
	} else {
		facts.Status, err = p.readMergeStatus(ctx, pr)
	}
	if err == nil && withOutlook {
		var outlook forge.MergeOutlook
		outlook, err = forge.ForeseeMerge(ctx, p.client, pr, p.state.Rollout.Rules.AutoMerge, facts.Status)
		facts.Outlook = &outlook
	}
	if isRefusal(err) {
		return approvalrule.MergeFacts{Refusal: err}, nil
	}
	return facts, err
}

func isRefusal(err error) bool { return err != nil && problem.Code(err) == api.Refused }

// autoMerge merges the pull request if that is due. Call it after the checks are published, because branch protection
// waits for the assize/apply check.
func (p *pass) autoMerge(ctx context.Context) error {
	if err := p.withdrawReview(ctx); err != nil { // an earlier pass may have ended between its approval and the merge
		return err
	}
	due, refusals := p.state.DecideMerge()
	if !due {
		return nil
	}
	if len(refusals) == 0 {
		facts, err := p.readMergeFacts(ctx, nil, p.state.MaySupplyReview())
		if err != nil {
			return err
		}
		step := p.state.CheckMerge(facts)
		if step.Waits {
			return nil
		}
		if refusals = step.Refusals; len(refusals) == 0 {
			err = p.mergePullRequest(ctx, step.Review)
		}
		if isRefusal(err) {
			refusals = []problem.Notice{{What: "merge", Message: err.Error(), Hint: problem.Hint(err)}}
			if errors.Is(err, forge.ErrNotYetMergeable) {
				refusals[0].Code = flow.MergeLags
			}
		} else if err != nil {
			return err
		}
	}
	p.state.ObserveMergeAttempt(refusals)
	return errors.Join(p.publisher.publishReplies(ctx), p.saveSubject(ctx))
}

// mergeTries is how often a merge is tried after an approval, which a forge may take a moment to count.
const mergeTries = 4

// mergePullRequest merges the rollout's head. Unless review is "", it first approves that commit with this text.
func (p *pass) mergePullRequest(ctx context.Context, review string) error {
	r := p.state.Rollout
	merge := func() error { return p.client.Merge(ctx, p.state.PullRequest.Number, r.Head, r.Rules.AutoMerge) }
	reviewer, canReview := p.client.(forge.AutoMerger)
	if review == "" || !canReview {
		return merge()
	}

	if err := p.saveSubject(ctx); err != nil {
		return err
	}
	err := reviewer.Approve(ctx, p.state.PullRequest, review)
	if err == nil {
		err = merge()
		for try := 1; try < mergeTries && isRefusal(err); try++ {
			p.engine.System.Sleep(time.Second)
			err = merge()
		}
	}
	switch {
	case err == nil:
		p.state.Gate.SettleSuppliedReview()
	case isRefusal(err): // after any other error, only the next pass can tell whether the merge has happened
		if err := p.withdrawReview(ctx); err != nil {
			return err
		}
	}
	return err
}

func (p *pass) withdrawReview(ctx context.Context) error {
	reviewer, canReview := p.client.(forge.AutoMerger)
	if !canReview || !p.state.MustWithdrawReview() {
		return nil
	}
	err := forgehttp.IgnoreNotFound(reviewer.WithdrawApproval(ctx, p.state.PullRequest.Number, flow.WithdrawalReason))
	if err != nil && !isRefusal(err) {
		return err
	}
	p.state.ObserveWithdrawal(err)
	return errors.Join(p.publisher.publishReplies(ctx), p.saveSubject(ctx))
}
