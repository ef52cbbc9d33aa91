package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// progress summarises the planning and applying of a set of stacks, such as the dependencies of one stack.
type progress struct {
	planning  bool // at least one of the stacks has no plan yet
	unapplied bool // at least one of the stacks has changes to apply
	failed    bool
	appliedAt int // the highest [Member.AppliedAt] of the stacks, which marks their latest apply
}

func (p progress) add(other progress) progress {
	return progress{
		planning:  p.planning || other.planning,
		unapplied: p.unapplied || other.unapplied,
		failed:    p.failed || other.failed,
		appliedAt: max(p.appliedAt, other.appliedAt),
	}
}

func (p progress) isDone() bool { return !p.planning && !p.unapplied && !p.failed }

// ownProgress returns the progress of this stack alone. The argument before is the progress of the stack's dependencies.
func (m *Member) ownProgress(before progress) progress {
	step := rollout.StepFacts{Plan: m.planKind(), Outdated: before.appliedAt > m.PlannedAt}.NextStep()
	return progress{planning: m.Is(v1.StackPending, v1.StackPlanning), unapplied: step != rollout.Skip || m.Is(api.StackApplying),
		failed: m.hasFailed(), appliedAt: m.AppliedAt}
}

// mayDefer reports whether a failed run could succeed once the stack's dependencies are
// applied (docs/reference/pull-requests.md#deferred-stacks).
func (r *Rollout) mayDefer(m *Member, x *run.Remote) bool {
	neverApplied := r.Kind == v1.RolloutDrift || r.Kind == v1.RolloutUpstream
	firstPlan := m.Is(v1.StackPlanning, api.StackDeferred) && !m.Replanned
	canWait := !neverApplied && firstPlan && len(m.After) > 0

	upstreams := r.Members.previewedUpstreams(m)
	usesAltered := !diagnostic.HasCode(x.Report.Diagnostics, diagnostic.OutputsUnchanged, diagnostic.OutputsNew)
	failure := rollout.Failure{Errors: x.Report.Errors(), Previewed: len(upstreams) > 0,
		Altered: usesAltered && slices.ContainsFunc(upstreams, func(upstream *Member) bool { return upstream.Ties.AltersOutputs })}
	return canWait && x.Stage == run.StageFailed && failure.Deferrable()
}

// decideFailure decides whether a stack whose plan failed is deferred or has failed. The stack is deferred if
// the plan ran before its dependencies' changes were applied. It stays undecided until the dependencies' plans
// show whether they have changes.
func (m *Member) decideFailure(before progress) {
	switch {
	case before.unapplied || before.appliedAt > m.PlannedAt:
		m.Status = api.StackDeferred
		m.Undecided = false
	case !before.planning:
		m.Status = api.StackFailed
		m.Undecided = false
	}
}
