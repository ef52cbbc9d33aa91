package pullrequest

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A planReader reads the plans and states of a rollout's stacks, and compares them with others.
type planReader struct {
	Store    Store
	Control  Control
	subjects *subjectReader
	subject  *postgres.Subject
	state    *flow.State

	compareRunInputs func(ctx context.Context, key, earlierRun, laterRun string) (sameConfiguration, sameFiles bool)

	approved   *hosted.Rollout // the last approved rollout, cached by readApproved
	baseRecord *flow.Record    // the record of the pull request's base branch, cached by readHistory
}

// Limits of what a rollout stores of its plans, apart from the diffs.
const (
	changesMax  = 200 // resource changes per stack
	findingsMin = 20  // policy findings that each stack may always keep
	findingsMax = 600 // policy findings of all stacks together; more than a pull request comment can hold
)

// observePlan summarises a new plan and compares it with the reviewed one.
func (p *planReader) observePlan(ctx context.Context, m *hosted.Member, x *postgres.Run) error {
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return err
	}
	defer release()
	planned, err := p.Control.ForgePlan(ctx, x)
	verdicts, errResults := p.Control.RunResults(ctx, x)
	if err := cmp.Or(err, errResults); err != nil {
		return err
	}
	if err := p.completeCauses(ctx, m, x, &planned); err != nil {
		return err
	}
	m.ObservePlan(planned.Plan)
	if err := p.storeReview(ctx, p.state.Rollout, m, x, planned, verdicts); err != nil {
		return err
	}

	if err := p.inheritOverrides(ctx, m, x, planned, verdicts); err != nil && problem.Code(err) != api.NotFound {
		return err
	}
	if x.HasChanges && !m.Linked {
		prior := x.Before.State
		pending := preview.Pending{}
		if x.OwnBackend() && slices.ContainsFunc(planned.Changes, func(c plan.Change) bool { return c.Before != nil }) {
			prior.Lineage = "external"
		}
		pending.Add(stack.Stack{State: m.State}, planned.Plan, prior)
		m.ObserveOutputs(hosted.OutputEffect{NeedsPreviews: len(pending) > 0, Alters: rollout.AltersOutputs(planned.Plan)})
	}

	approved, err := p.readApproved(ctx)
	if err != nil {
		return err
	}
	comparison := p.state.SelectComparison(m, &x.Remote, approved)
	if comparison == nil {
		return nil
	}
	reason, changes, err := p.compareWithReviewed(ctx, m, comparison.Run, planned, comparison.Edited)
	if err == nil {
		p.state.ObserveComparison(m, approved, reason, changes)
	}
	return err
}

// inheritOverrides gives the run x the policy overrides of an earlier plan of the same stack, if that plan had the same
// changes.
func (p *planReader) inheritOverrides(ctx context.Context, m *hosted.Member, x *postgres.Run, planned control.ForgePlan, verdicts []api.Verdict) error {
	id := p.state.SelectOverriddenRun(m, &x.Remote)
	if id == "" {
		return nil
	}
	earlier, err := p.Control.Run(ctx, postgres.Server(), id)
	if err != nil {
		return err
	}
	overridden, err := p.Control.ForgePlan(ctx, earlier)
	if err != nil || !run.HasSameChanges(overridden.Plan, planned.Plan) {
		return err
	}

	return p.Store.ChangeRolloutRun(ctx, *p.subject, postgres.Server(), m.Stack, m.Run, func(stored *postgres.Run, by run.Actor) {
		stored.InheritOverrides(by, stored.Now, &earlier.Remote, verdicts)
		x.Remote = stored.Remote
	})
}

// readApproved returns the last approved rollout, which is empty if there is none.
func (p *planReader) readApproved(ctx context.Context) (_ *hosted.Rollout, err error) {
	if p.approved == nil || p.approved.ID != p.state.Approved {
		p.approved, err = p.subjects.readRolloutOrEmpty(ctx, p.state.Approved)
	}
	return p.approved, err
}

// storeReview replaces the changes, findings and plan text of a stack of the rollout r with those of its run x.
func (p *planReader) storeReview(ctx context.Context, r *hosted.Rollout, m *hosted.Member, x *postgres.Run, planned control.ForgePlan, verdicts []api.Verdict) (err error) {
	changes, omitted := rollout.Limit(p.changesOf(m, planned.Plan), changesMax)
	findings := renderFindings(verdicts, max(findingsMin, findingsMax/len(r.Members)))
	hadReview := m.Review != nil
	r.BeginReview(m, hosted.PlanDigest{Summary: &x.Warrant.Summary, Causes: planned.CountCauses(), Changes: changes, ChangesOmitted: omitted, Findings: findings}, verdicts)
	if hadReview {
		trimDiffs(r) // drop the diffs of the stack's earlier plan, or its new changes would count as repetitions
	}

	items := planned.Items(verdicts)
	listed := group.Diffs(r.Diffs).Add(items, m.SummaryOnly)
	var toolText string
	reviewable := r.Appliable() || r.Kind == v1.RolloutPullRequest
	if !m.SummaryOnly && reviewable && !review.MasksCopies(items) {
		toolText, err = p.Control.ToolText(ctx, m.Run, findToolTextRoom(r))
	}
	m.CompleteReview(listed, toolText)
	if err != nil && control.Retryable(err) {
		return err
	}
	return nil // not an error: without the tool's plan text, the comment links to it instead
}

func renderFindings(verdicts []api.Verdict, limit int) hosted.Findings {
	lines, omitted := rollout.Limit(report.FindingLines(verdicts), limit)
	var s v1.RolloutStack
	report.StoreFindings(&s, lines)
	return hosted.Findings{Lines: s.Findings, Layout: s.FindingLayout, Omitted: omitted}
}

// findToolTextRoom returns the bytes that the tool's texts of the stacks leave of a comment.
func findToolTextRoom(r *hosted.Rollout) int {
	room := comment.PullRequestMax
	for _, m := range r.Members {
		if m.Review != nil {
			room -= len(m.Review.ToolText)
		}
	}
	return room
}

// trimDiffs keeps the stored diffs within their limits.
func trimDiffs(r *hosted.Rollout) {
	var reviews []*v1.StackReview
	for _, m := range r.Members {
		reviews = append(reviews, m.Review)
	}
	group.Diffs(r.Diffs).Trim(reviews)
}

func (p *planReader) changesOf(m *hosted.Member, planned *plan.Plan) (changes []v1.PlannedChange) {
	add := func(address, action string, cause *api.Cause) {
		changes = append(changes, v1.PlannedChange{Address: page.Clip(page.Visible(address), 300), Action: action, Cause: group.StoredCause(cause)})
	}
	if p.state.Kind == v1.RolloutDrift {
		for _, d := range planned.Drift() {
			if d.Cause == api.DriftOutside || !m.MayBeReleased(d.Address) {
				add(d.Address, d.Action+" ("+string(d.Cause)+")", nil)
			}
		}
		return changes
	}
	for _, destructive := range []bool{true, false} {
		for _, c := range planned.Changes {
			destroys := c.Action == plan.Delete || c.Action == plan.Replace
			if c.Mode == "managed" && c.Action != plan.NoOp && destroys == destructive {
				add(planned.RedactAddress(c.Address), string(c.Action), planned.CauseOf(&c))
			}
		}
	}
	return changes
}

func (p *planReader) readPlan(ctx context.Context, id string) (control.ForgePlan, error) {
	x, err := p.Control.Run(ctx, postgres.Server(), id)
	if err != nil {
		return control.ForgePlan{}, err
	}
	return p.Control.ForgePlan(ctx, x)
}

// compareWithReviewed returns the reason why a plan goes beyond the reviewed run's plan, and the changes concerned. The
// reason is "" if it does not. edited means that the two plans are of different commits.
func (p *planReader) compareWithReviewed(ctx context.Context, m *hosted.Member, reviewedRun string, planned control.ForgePlan, edited bool) (reason string, changes v1.ChangeList, err error) {
	reviewed, err := p.readPlan(ctx, reviewedRun)
	if err != nil && problem.Code(err) == api.NotFound {
		return "No plan of this stack was reviewed.", changes, nil
	} else if err != nil {
		return "", changes, err
	}
	if edited {
		if items := planned.Differences(reviewed); len(items) > 0 || statemove.Exceeds(planned.Flags.Moves, reviewed.Flags.Moves) {
			return "the new plan differs from the reviewed plan", group.Diffs(p.state.Rollout.Diffs).Add(items, m.SummaryOnly), nil
		}
		return "", changes, nil
	}
	inputs, differs := p.comparePlans(ctx, m.Key, reviewed, planned)
	if ctx.Err() != nil {
		return "", changes, ctx.Err()
	}
	if differs != nil {
		changes = group.Diffs(p.state.Rollout.Diffs).Add(planned.Since(reviewed, inputs), m.SummaryOnly)
	} else if m.Replanned { // also compare state reads and variables, whose changes the preview's unknown values could hide
		differs = cmp.Or(run.CompareStateReads(reviewed.Plan, planned.Plan, reviewed.UnusedOutputs),
			run.CompareVariables(reviewed.Plan, planned.Plan, inputs.MayDiffer))
	}
	if differs != nil {
		return differs.Error(), changes, nil
	}
	return "", changes, nil
}
