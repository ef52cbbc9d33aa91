package rollout

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/stack"
)

// A StateChange tells whether a stack would create its resources a second time, because its state has a
// new address. In a new clone, the tool cannot know that.
type StateChange struct {
	Was        stack.State `json:"was,omitzero"`
	Abandons   []string    `json:"abandons,omitempty"`    // the setting abandon_states
	CreatesAll bool        `json:"creates_all,omitempty"` // the stack's plan creates resources in an empty state; see [CreatesAll]
	Emptied    bool        `json:"emptied,omitempty"`     // the former state has no objects, or the plan moves them
}

// CreatesAll reports whether a plan creates resources in an empty state.
func CreatesAll(p *plan.Plan) bool {
	exists := slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Mode == "managed" && c.Before != nil })
	return !exists && p.Summary().Create > 0
}

// LostState returns the ID of the stack's former state if switching to the state now would leave its objects behind,
// and abandon_states does not allow that. Otherwise it returns "".
func (c StateChange) LostState(now stack.State) string {
	accountedFor := c.Emptied || slices.Contains(c.Abandons, c.Was.ID)
	if !c.CreatesAll || !now.Leaves(c.Was) || accountedFor {
		return ""
	}
	return c.Was.ID
}

func (c checker) checkLostStates() (violations []Violation) {
	for i := range c.stacks {
		if s := &c.stacks[i]; s.Applies && s.LostState != "" {
			violations = append(violations, Violation{Code: LostState, Stack: s.Key, State: s.LostState})
		}
	}
	return violations
}
