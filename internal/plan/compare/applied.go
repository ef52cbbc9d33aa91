package compare

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
)

// IsApplied reports whether the second plan proves that a change of the first was made, as by a
// partial apply. now is the object in the second plan, or nil. No plan proves a deletion: an object
// is also missing if it was not targeted, was forgotten, or moved to another state.
func (r Result) IsApplied(planned, now *plan.Change) bool {
	if now == nil || now.Action != plan.NoOp || planned.Mode != "managed" || planned.Deposed != "" {
		return false
	}
	c := comparison{first: r.Plans[0], second: r.Plans[1]}
	e, state := newEdit(planned), newEdit(now).before
	if !c.hasResult(e, state) {
		return false
	}
	identifier := plan.Step{Key: "id"}
	switch {
	case planned.Action == plan.Create:
		return true
	case planned.Action == plan.Update:
		return c.showsEdit(e, state)
	case planned.Has("create"):
		isNewObject := !c.isIdentical(e.before.at(identifier), state.at(identifier))
		return isNewObject || len(planned.ReplacePaths) > 0 && c.showsEdit(e, state)
	}
	return false
}

// hasResult reports whether the state has every known value that an edit sets.
func (c comparison) hasResult(e edit, state side) bool {
	if !c.changes(e) || c.matches(e.after, state) {
		return true
	}
	steps := commonSteps(e.after, state)
	if len(steps) == 0 { // providers may store a zero value where the plan has null
		return e.after.value == nil && plan.IsZero(state.value)
	}
	return !slices.ContainsFunc(steps, func(step plan.Step) bool { return !c.hasResult(e.at(step), state.at(step)) })
}

// showsEdit reports whether the state has changed where an edit sets a known value. An unknown
// value is no evidence, because any drift would match it.
func (c comparison) showsEdit(e edit, state side) bool {
	if c.matches(e.after, e.before) {
		return false
	}
	steps := commonSteps(e.after, state)
	if len(steps) == 0 || !slices.Equal(steps, commonSteps(e.after, e.before)) {
		return !c.isIdentical(e.before, state)
	}
	return slices.ContainsFunc(steps, func(step plan.Step) bool { return c.showsEdit(e.at(step), state.at(step)) })
}
