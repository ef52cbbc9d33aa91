package settings

import (
	"time"

	"github.com/bmatcuk/doublestar/v4"
)

// Requirements are the conditions that a pull request must meet before a stack is planned or applied.
// In a [Layer], a value whose At is zero is inherited.
type Requirements struct {
	Approvals    Positioned[int]           // apply.require_approvals
	Mergeable    Positioned[bool]          // apply.require_mergeable
	Checks       Positioned[[]string]      // apply.require_checks
	AllChecks    Positioned[bool]          // apply.require_all_checks
	ChecksWait   Positioned[time.Duration] // apply.wait_for_checks
	PlanApproval Positioned[bool]          // plan.require_approval
	PlanComment  Positioned[bool]          // plan.require_comment
	KeepFor      Positioned[time.Duration] // plan.keep_for
}

// HonoursProtection reports whether apply.require_mergeable is on, which it is unless a file turns it off.
func (q Requirements) HonoursProtection() bool {
	return q.Mergeable.Value || q.Mergeable.At == Position{}
}

// A Requirement describes one field of [Requirements], for the schema, assize config and warnings.
type Requirement struct {
	Key     string
	Meaning string
	At      Position // where the key is set; zero if it has its default
	Values  []any
	Refuses bool // with these values, a server can refuse an apply that a checkout would make

	AlwaysShown bool // assize config lists the key even if it has its default
}

// List returns a description of each field of q, with its key and its value.
func (q Requirements) List() []Requirement {
	var checks []any
	for _, name := range q.Checks.Value {
		checks = append(checks, name)
	}
	return []Requirement{
		{
			Key:     "apply.require_approvals",
			Meaning: "Number of approving reviews required. Server only.",
			At:      q.Approvals.At,
			Values:  []any{q.Approvals.Value},
			Refuses: q.Approvals.Value > 0,

			AlwaysShown: true,
		},
		{
			Key:     "apply.require_mergeable",
			Meaning: "Require the base branch's protection rules to be met, apart from Assize's own checks. Server only.",
			At:      q.Mergeable.At,
			Values:  []any{q.HonoursProtection()},
			Refuses: q.Mergeable.Value && q.Mergeable.At != Position{}, // a default is no declaration
		},
		{
			Key:     "apply.require_all_checks",
			Meaning: "Require every other check that the pull request has to pass. Server only.",
			At:      q.AllChecks.At,
			Values:  []any{q.AllChecks.Value},
			Refuses: q.AllChecks.Value,
		},
		{
			Key:     "apply.require_checks",
			Meaning: "Names or globs of the pull request's other checks that must pass. Server only.",
			At:      q.Checks.At,
			Values:  checks,
			Refuses: len(q.Checks.Value) > 0,
		},
		{
			Key:     "apply.wait_for_checks",
			Meaning: "How long `assize apply` waits for required checks that have not finished, such as `20m`. Without it, the apply is refused. Server only.",
			At:      q.ChecksWait.At,
			Values:  []any{q.ChecksWait.Value.String()},
		},
		{
			Key:     "plan.require_approval",
			Meaning: "Plan a commit only after it has an approving review. Server only.",
			At:      q.PlanApproval.At,
			Values:  []any{q.PlanApproval.Value},
		},
		{
			Key:     "plan.require_comment",
			Meaning: "Plan a commit only after the comment `assize plan`. Server only.",
			At:      q.PlanComment.At,
			Values:  []any{q.PlanComment.Value},
		},
		{
			Key:     "plan.keep_for",
			Meaning: "Keep a plan of at most this age, such as `2h`, when a push does not affect its stack. Server only.",
			At:      q.KeepFor.At,
			Values:  []any{q.KeepFor.Value.String()},
		},
	}
}

// layerApplyKeys are the keys of apply that every level can set.
func layerApplyKeys(more ...string) []string {
	return append([]string{"allowed_teams", "require_all_checks", "require_approvals", "require_checks", "require_mergeable", "wait_for_checks"}, more...)
}

// readRequirements reads the plan section, and the keys of apply that every level can set.
func (r *reader) readRequirements(apply *reader) Requirements {
	plan := r.childReader("plan", "keep_for", "require_approval", "require_comment")
	q := Requirements{
		Approvals:    apply.readCount("require_approvals", 0, 0),
		Mergeable:    apply.readFlag("require_mergeable", true),
		AllChecks:    apply.readFlag("require_all_checks", false),
		PlanApproval: plan.readFlag("require_approval", false),
		PlanComment:  plan.readFlag("require_comment", false),
	}
	q.Checks = apply.readNames("require_checks", doublestar.ValidatePattern, "a check's name, or a glob such as ci/*")
	q.ChecksWait = apply.readDuration("wait_for_checks", 6)
	q.KeepFor = plan.readDuration("keep_for", 168)
	return q
}

// inheritRequirements takes the most specific value of each requirement.
func inheritRequirements(layers []Layer) (q Requirements) {
	for _, layer := range layers {
		q.Approvals.overrideWith(layer.Requirements.Approvals)
		q.AllChecks.overrideWith(layer.Requirements.AllChecks)
		q.Mergeable.overrideWith(layer.Requirements.Mergeable)
		q.Checks.overrideWith(layer.Requirements.Checks)
		q.ChecksWait.overrideWith(layer.Requirements.ChecksWait)
		q.KeepFor.overrideWith(layer.Requirements.KeepFor)
		q.PlanApproval.overrideWith(layer.Requirements.PlanApproval)
		q.PlanComment.overrideWith(layer.Requirements.PlanComment)
	}
	return q
}
