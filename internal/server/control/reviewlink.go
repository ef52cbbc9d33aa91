package control

import (
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// IssueReviewLink returns a link whose bearer can read the review of one rollout of a pull request until it expires
// (docs/reference/pull-request-comments.md#read-a-shortened-review). The link is stored nowhere.
func (c *Control) IssueReviewLink(ctx context.Context, rollout string) (link string, expires time.Time, _ error) {
	expires = time.Now().Add(c.runs.ReviewLinks)
	secret, err := c.encryptURLToken(ctx, urlToken{Expires: expires.UTC()}, toReadReview, rollout)
	return c.runs.URL + "/reviews/" + rollout + "/" + secret, expires, err
}

// LinkedReview returns the rollout that a link from [Control.IssueReviewLink] refers to: the data from which the pull
// request comment was made. If key names one of the rollout's stacks, the result has only that stack, with every change
// and finding of its plan.
func (c *Control) LinkedReview(ctx context.Context, rollout, secret, key string) (v1.Rollout, error) {
	invalid := problem.New(api.NotFound, "this link is invalid or has expired").
		WithHint("use the link in the pull request's comment; if that has expired too, comment “assize plan” for a new one")
	if c.runs.ReviewLinks == 0 {
		return v1.Rollout{}, invalid.WithHint("this server has no review links; sign in to read the plans")
	}
	_, err := c.RedeemURLToken(ctx, toReadReview, rollout, secret)
	var r *hosted.Rollout
	if err == nil {
		r, err = c.store.StoredRollout(ctx, rollout)
	}
	switch {
	case err != nil && problem.Code(err) != api.NotFound:
		return v1.Rollout{}, err
	case err != nil, r.Kind != v1.RolloutPullRequest:
		return v1.Rollout{}, invalid
	// The link of a superseded rollout stops working, so that a reviewer does not approve the new plans after reading
	// the old ones.
	case r.Status == v1.RolloutSuperseded:
		return v1.Rollout{}, problem.New(api.NotFound, "the pull request has newer plans than this link").WithHint("use the link in its comment")
	case key == "":
		return r.Document(), nil
	}
	m := r.Member(key)
	if m == nil {
		return v1.Rollout{}, problem.New(api.NotFound, "this review has no stack %.200q", key)
	}
	return c.readWholeStack(ctx, r.Document(), m, m.Run)
}

// readWholeStack returns a rollout's document with only the stack m. It reads the plan of that stack's run id again,
// because a rollout stores only a part of a large diff. The diff is masked as in the pull request comment, so it
// reveals no further values of the state.
func (c *Control) readWholeStack(ctx context.Context, doc v1.Rollout, m *hosted.Member, id string) (v1.Rollout, error) {
	doc.Stacks = slices.DeleteFunc(doc.Stacks, func(s v1.RolloutStack) bool { return s.Key != m.Key })
	doc.Dropped, doc.Cost = nil, nil
	if m.Review == nil || id == "" {
		return doc, nil
	}

	items, verdicts, err := c.readWholePlan(ctx, id)
	if err != nil && problem.Code(err) == api.NotFound { // the plan is not ready, or was deleted
		return doc, nil
	}
	if err != nil {
		return v1.Rollout{}, err
	}

	// The diffs from the full plan go into a new set, because the diffs that the rollout has stored may be shortened.
	diffs := group.Diffs{}
	s := &doc.Stacks[0]
	s.Review = &v1.StackReview{Changes: diffs.Add(items, m.SummaryOnly)}
	s.Difference, s.SinceApproval = "", ""
	doc.Diffs = diffs
	report.StoreFindings(s, report.FindingLines(verdicts))
	s.FindingsOmitted = 0
	return doc, nil
}

func (c *Control) readWholePlan(ctx context.Context, id string) ([]review.Item, []api.Verdict, error) {
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	x, err := c.Run(ctx, postgres.Server(), id)
	if err != nil {
		return nil, nil, err
	}
	planned, err := c.ForgePlan(ctx, x)
	if err != nil {
		return nil, nil, err
	}
	verdicts, err := c.RunResults(ctx, x)
	if err != nil {
		return nil, nil, err
	}
	options := forgeOptions(planned.Plan)
	options.CodeDiffs, options.Unlimited = planned.CodeDiffs, true
	return review.Items(planned.Plan, verdicts, options), verdicts, nil
}
