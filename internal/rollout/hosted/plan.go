package hosted

import (
	"maps"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file records what the server reads from the plan of a stack.

// A PlanDigest lists the changes and findings of a plan, shortened to what a rollout can store.
type PlanDigest struct {
	Summary        *api.Summary
	Causes         *api.CauseCounts
	Changes        []v1.PlannedChange
	ChangesOmitted int
	Findings       Findings
}

// Findings are the rendered findings of a plan's policies and checks, as in [v1.RolloutStack].
type Findings struct {
	Lines   []string
	Layout  []v1.FindingLayout
	Omitted int
}

// ObservePlan records what a new plan does to the stack's outputs and state, and forgets the texts of the earlier plan.
func (m *Member) ObservePlan(p *plan.Plan) {
	m.Plan = ""
	m.Difference = ""
	m.OutputChanges = rollout.CountOutputChanges(p)
	m.Ties.RemovesOutputs = rollout.CountRemovedOutputs(p) > 0
	m.Ties.StateChange.CreatesAll = rollout.CreatesAll(p)
}

// BeginReview replaces the changes, findings and cost of a stack with those of its new plan, and drops the diff of
// its earlier plan. [Member.CompleteReview] adds the new diff.
func (r *Rollout) BeginReview(m *Member, d PlanDigest, verdicts []api.Verdict) {
	m.Summary = d.Summary
	m.Causes = d.Causes
	m.Changes = d.Changes
	m.ChangesOmitted = d.ChangesOmitted
	m.ObserveFindings(d.Findings)
	r.setCost(m, verdicts)

	review := &v1.StackReview{}
	if m.Review != nil {
		review.SinceApproval = m.Review.SinceApproval
	}
	m.Review = review
	if r.Diffs == nil {
		r.Diffs = map[string]v1.Diff{}
	}
}

// CompleteReview adds the diff of the stack's new plan, and the tool's own text of it, which may be "".
func (m *Member) CompleteReview(changes v1.ChangeList, toolText string) {
	m.Review.Changes = changes
	m.Review.ToolText = toolText
}

// ObserveFindings records the findings of a new plan, or the same findings after an override has changed their labels.
func (m *Member) ObserveFindings(f Findings) {
	m.Findings = f.Lines
	m.FindingLayout = f.Layout
	m.FindingsOmitted = f.Omitted
}

// An OutputEffect says what a plan with changes means for the stacks that read its outputs.
type OutputEffect struct {
	NeedsPreviews bool // the readers must be previewed with the planned outputs
	Alters        bool // see [rollout.AltersOutputs]
}

// ObserveOutputs records what the stack's new plan means for its readers.
func (m *Member) ObserveOutputs(e OutputEffect) {
	m.NewOutputs = e.NeedsPreviews
	m.Ties.AltersOutputs = e.Alters
}

// ObserveObjects records the cloud objects that the plan of the stack's run destroys, imports or forgets.
func (m *Member) ObserveObjects(objects inventory.Objects) {
	if m.SummaryOnly { // instance keys can reveal values, which a summary must not show
		for object, address := range objects.Destroyed {
			objects.Destroyed[object] = planjson.WithoutKeys(address)
		}
		for i, name := range objects.Names {
			objects.Names[i].Address = planjson.WithoutKeys(name.Address)
		}
	}
	m.Ties.ObjectsRun = m.Run
	m.Ties.Names = objects.Names
	m.Ties.Destroyed = objects.Destroyed
	m.Ties.Imported = objects.Imported
	m.Ties.Forgotten = objects.Forgotten
}

// ObserveCoverage records, for earlier runs by ID, whether their plans showed every change of the stack's plan.
func (m *Member) ObserveCoverage(within map[string]bool) {
	m.Within = maps.Collect(maps.All(m.Within)) // a copy of the rollout may share the map
	maps.Copy(m.Within, within)
}

// ObserveDifference records how a plan that was made during an apply exceeds its preview. reason is "" if it does not.
func (m *Member) ObserveDifference(reason string, changes v1.ChangeList) {
	m.Difference = reason
	m.Review.Difference = changes
	if reason != "" { // the base's plan cannot explain what has happened since it was made
		m.dropBasePlan()
	}
}

// ObserveUndoneApplies records the unmerged pull requests whose applied changes a stack's plan would undo or alter,
// and replaces the warning about them. descriptions has a phrase for each of those pull requests.
func (r *Rollout) ObserveUndoneApplies(m *Member, numbers []int, descriptions []string) {
	m.Undoes = numbers
	r.Retract(rollout.UndoesApply, m.Key)
	if len(numbers) > 0 {
		r.Warn(problem.Notice{Code: rollout.UndoesApply, Subject: m.Key, Stacks: []string{m.Key},
			Message: "the plan of " + m.Key + " undoes or changes " + strings.Join(descriptions, " and ") + "; to keep that, first bring those changes to the base branch"})
	}
}

// ObserveOverlaps records, by stack key, the other open pull requests that change the same resources.
func (r *Rollout) ObserveOverlaps(pullRequests map[string][]int) {
	for _, m := range r.Members {
		m.Overlaps = pullRequests[m.Key]
	}
}
