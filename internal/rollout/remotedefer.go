package rollout

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
)

// progress sums up how far some stacks have come.
type progress struct {
	planning  bool // one has no plan yet
	unapplied bool // one has changes to apply
	failed    bool
	appliedAt int // the latest [Member.AppliedAt]
}

func (p progress) add(other progress) progress {
	return progress{p.planning || other.planning, p.unapplied || other.unapplied, p.failed || other.failed, max(p.appliedAt, other.appliedAt)}
}

func (p progress) isDone() bool { return !p.planning && !p.unapplied && !p.failed }

// ownProgress returns the progress of the stack alone. before is that of its dependencies.
func (m *Member) ownProgress(before progress) progress {
	step := stepFacts{plan: m.planKind(), outdated: before.appliedAt > m.PlannedAt}.nextStep()
	return progress{planning: m.Is(v1.StackPending, v1.StackPlanning), unapplied: step != Skip || m.Is(api.StackApplying),
		failed: m.hasFailed(), appliedAt: m.AppliedAt}
}

// mayDefer reports whether a failed run could succeed once the stack's dependencies are
// applied (docs/guides/pull-requests.md#deferred-stacks).
func (r *Remote) mayDefer(m *Member, x *run.Remote) bool {
	neverApplied := r.Kind == v1.RolloutDrift || r.Kind == v1.RolloutUpstream
	firstPlan := m.Is(v1.StackPlanning, api.StackDeferred) && !m.Replanned
	return !neverApplied && firstPlan && len(m.After) > 0 && x.Stage == run.StageFailed && !slices.ContainsFunc(x.Report.Diagnostics, isStaticError)
}

// isStaticError recognises the tools' errors about the configuration's own text, which no
// apply can correct.
func isStaticError(d api.Diagnostic) bool {
	if cause, ok := strings.CutPrefix(d.Summary, "Terragrunt failed: "); ok && d.Severity == api.SeverityError {
		return isStaticUnitError(cause, d.Detail)
	}
	return d.Severity == api.SeverityError && slices.Contains([]string{
		"Call to unknown function", "Invalid data source", "Invalid reference", "Invalid resource type", "Missing required argument",
		"No value for required variable", "Reference to undeclared input variable", "Reference to undeclared local value",
		"Reference to undeclared module", "Reference to undeclared resource", "Unsupported argument", "Unsupported block type",
	}, d.Summary)
}

// isStaticUnitError recognises Terragrunt's errors about a source, or an expression that reads
// nothing from the cloud. The runner defers those that an unknown output can cause.
func isStaticUnitError(cause, detail string) bool {
	mentions := func(text string) bool { return strings.Contains(cause+detail, text) }
	if slices.ContainsFunc([]string{"resolving dependency ", `function "run_cmd"`, `function "sops_`, `function "get_aws_`}, mentions) {
		return false
	}
	return strings.Contains(cause, ".hcl:") || mentions("downloading source url ")
}

// decideFailure defers or fails a stack whose plan failed, as soon as the plans of its
// dependencies show whether it ran without their changes.
func (m *Member) decideFailure(before progress) {
	switch {
	case before.unapplied || before.appliedAt > m.PlannedAt:
		m.Status, m.Undecided = api.StackDeferred, false
	case !before.planning:
		m.Status, m.Undecided = api.StackFailed, false
	}
}
