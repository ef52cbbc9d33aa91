package pullrequest

import (
	"context"
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
)

// readReviews returns the reviews that can count, and notes which plans were approved.
func (p *pass) readReviews(ctx context.Context) ([]forge.Review, error) {
	reviews, err := p.client.Reviews(ctx, p.PullRequest.Number)
	if err != nil {
		return nil, err
	}
	if p.Diverged {
		p.VoidReviews, p.Consent.Approvers = len(reviews), nil
	}
	users := p.newPeople(ctx)
	if p.rollout != nil && !p.hasNoPlans() {
		planned := p.PullRequest
		planned.Head = p.rollout.Head
		if len(rollout.Approvers(users, planned, reviews[min(p.SeenReviews, len(reviews)):])) > 0 {
			p.markApproved()
		}
		if planned.Head == p.PullRequest.Head && users.err == nil {
			p.SeenReviews = len(reviews)
		}
	} else if p.rollout != nil && p.rollout.Head == p.PullRequest.Head {
		// The plans that this approval releases must not void it by differing from earlier ones.
		unseen := reviews[min(max(p.SeenReviews, p.VoidReviews), len(reviews)):]
		if len(rollout.Approvers(users, p.PullRequest, p.withoutRequesters(unseen))) > 0 {
			p.Approved = ""
		}
	}
	void, valid := reviews[:min(p.VoidReviews, len(reviews))], reviews[min(p.VoidReviews, len(reviews)):]
	valid = slices.Concat(valid, p.Consent.Reviews(p.PullRequest.Head))
	p.voided = slices.DeleteFunc(rollout.Approvers(users, p.PullRequest, p.withoutRequesters(void)), func(login string) bool {
		return slices.ContainsFunc(valid, func(later forge.Review) bool { return later.Author == login })
	})
	return p.withoutRequesters(valid), users.err
}

func (p *pass) markApproved() {
	if p.rollout != nil {
		p.Approved, p.rollout.Dropped = p.rollout.ID, nil
		for _, m := range p.rollout.Members {
			m.SinceApproval, m.ApprovalNote = "", ""
			if m.Review != nil {
				m.Review.SinceApproval = v1.ChangeList{}
			}
		}
	}
}

// evaluateGate checks an apply in progress again, and starts the requested ones.
func (p *pass) evaluateGate(ctx context.Context, reviews []forge.Review, applies []command) error {
	r, users := p.rollout, p.newPeople(ctx)
	if len(applies) > 0 {
		p.awaitMergeable(ctx)
	}
	if err := p.readReviewFacts(ctx, users, reviews, len(applies) > 0 || r.Selected != nil); err != nil {
		return err
	}
	p.releasePlans()
	r.Reviews = p.reviewRefusals(users, nil)
	var refusals []problem.Notice
	if r.Selected != nil {
		refusals = slices.Concat(r.RequesterRefusals(users, r.AppliedBy, r.Selected), p.reviewRefusals(users, r.Selected), r.StackRefusals())
	}
	if users.err != nil {
		return users.err
	}
	p.haltApply(refusals)
	if p.MergeApply && !r.Busy() && !r.Stale && !slices.ContainsFunc(r.Members, func(m *rollout.Member) bool { return m.LockedBy != 0 }) {
		if err := p.applyMerge(ctx, users); err != nil {
			return err
		}
	}
	for _, c := range applies {
		if err := p.applyCommand(ctx, users, c); err != nil {
			return err
		}
	}
	p.Diverged = false
	return nil
}

// awaitMergeable gives the forge three seconds to look for conflicts.
func (p *pass) awaitMergeable(ctx context.Context) {
	for i := 0; i < 3 && p.PullRequest.Open && p.PullRequest.Mergeable == nil; i++ {
		p.System.Sleep(time.Second)
		if pr, err := p.client.PullRequest(ctx, p.PullRequest.Number); err == nil && pr.Head == p.PullRequest.Head {
			p.PullRequest.Mergeable = pr.Mergeable
		}
	}
}

// haltApply stops the apply in progress if there is a reason.
func (p *pass) haltApply(refusals []problem.Notice) {
	if len(refusals) > 0 && p.rollout.Selected != nil {
		p.rollout.Selected = nil
		p.queueReply("**Apply stopped.**\n\n" + report.GateRefusals(problem.Refusals(refusals)))
	}
}

func (p *pass) applyCommand(ctx context.Context, users *people, c command) error {
	if p.endWait(c) || p.refuseLinkedApply(c) {
		return nil
	}
	r, pr := p.rollout, p.PullRequest
	selected, unknown := chooseKeys(r.OwnKeys(), c.Stacks)
	switch {
	case r.Rules.OnMerge && !pr.Merged:
		p.queueReply("**Apply refused:** this repository applies on merge (`apply.mode: on_merge`).")
		return nil
	case len(unknown) > 0:
		p.queueReply("**Apply refused:** no planned stack matches " + report.StackList(unknown) + ".")
		return nil
	case !r.Busy() && len(r.StackRefusals()) == 0 && len(r.Unapplied()) == 0:
		p.queueReply("There is nothing to apply.")
		return nil
	}
	refusals := r.ReaderRefusals(selected, c.Stacks)
	if pr.Open && pr.Mergeable == nil {
		refusals = append(refusals, problem.Notice{What: rollout.LayerReview, Message: "the forge has not checked for conflicts yet", Hint: "comment again"})
	}
	if slices.ContainsFunc(r.Held(), func(key string) bool { return slices.Contains(selected, key) }) {
		refusals = append(refusals, problem.Notice{What: rollout.LayerPlan, Message: "planning waits for an approval or for `assize plan`", Hint: "follow the next step in Assize's comment"})
	}
	if p.Diverged {
		refusals = append(refusals, problem.Notice{What: rollout.LayerPlan, Message: "a plan has changed since the comment", Hint: "review the difference"})
	} else if c.predatesPlans(selected) {
		refusals = append(refusals, problem.Notice{What: rollout.LayerPlan, Message: "the comment was written before the plans were ready", Hint: "review them, then comment again"})
	}
	if p.waitForChecks(c, selected, p.applyRefusals(users, c.login, selected, refusals)) {
		return users.err
	}
	raced, err := p.startApply(ctx, users, c.login, selected, refusals)
	if c.KeepOpen {
		p.Merge = pendingMerge{}
	}
	if raced {
		p.queueReply("**Apply refused:** another pull request has just locked these stacks. This one is queued.")
	}
	return err
}

func (p *pass) applyMerge(ctx context.Context, users *people) error {
	r := p.rollout
	if len(r.StackRefusals())+len(r.Unapplied()) == 0 {
		p.MergeApply = false
		return nil
	}
	var refusals []problem.Notice
	if p.Approved == "" || slices.ContainsFunc(r.Members, func(m *rollout.Member) bool { return m.SinceApproval != "" }) {
		refusals = []problem.Notice{{What: rollout.LayerPlan, Message: "these plans differ from those before the merge", Hint: "review them, then comment `assize apply`"}}
	}
	if p.predatesResume(p.PullRequest.MergedAt) {
		refusals = append(refusals, restoredRefusal())
	}
	raced, err := p.startApply(ctx, users, p.PullRequest.MergedBy, r.OwnKeys(), refusals)
	p.MergeApply = raced || err != nil
	return err
}

func (p *pass) applyRefusals(users *people, login string, selected []string, more []problem.Notice) []problem.Notice {
	r := p.rollout
	return slices.Concat(r.RequesterRefusals(users, login, selected), r.SelfApprovalRefusals(users, p.Consent, login, p.review.approvers, selected),
		p.reviewRefusals(users, selected), more, r.StartRefusals(selected), r.StackRefusalsFor(selected))
}

// startApply evaluates all five gate layers and takes the locks. raced means that another pull request got them
// first.
func (p *pass) startApply(ctx context.Context, users *people, login string, selected []string, more []problem.Notice) (raced bool, err error) {
	r := p.rollout
	refusals := p.applyRefusals(users, login, selected, more)
	if users.err != nil {
		return false, users.err
	}
	if len(refusals) > 0 {
		p.queueReply("**Apply refused.**\n\n" + report.GateRefusals(problem.Refusals(refusals)))
		return false, nil
	}
	if locked, err := p.Store.LockStacks(ctx, p.repository, p.subject, r, selected); err != nil || !locked {
		p.scheduleAfter(time.Second)
		return err == nil, err
	}
	r.Selected, r.AppliedBy = selected, login
	if r.Rules.AutoMerge != "" {
		p.Merge = pendingMerge{Head: r.Head}
	}
	r.Settle()
	return false, nil
}
