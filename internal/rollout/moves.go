package rollout

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// MoveFacts describe a stack's part in moves between stacks to [Check].
type MoveFacts struct {
	Moves    []api.StateMove // the moves of the stack's latest plan
	Policies []string        // the stack's mandatory policies; nil if it was applied and they are no longer known
	// Joins is true if the apply includes the stack and the stack has not failed, or if the stack has already applied
	// its part of the move.
	Joins bool
}

// MandatoryPolicies returns the policies that can refuse a change to a stack's objects. It never returns nil.
func MandatoryPolicies(verdicts []api.Verdict) []string {
	paths := []string{}
	for _, v := range verdicts {
		if v.Enforcement != api.Advisory && v.Engine != api.Checks {
			paths = append(paths, fmt.Sprintf("%s (%s)", v.Path, cmp.Or(v.Enforcement, api.HardMandatory)))
		}
	}
	return paths
}

// checkMoves requires that both stacks of a move between states are in the same apply, so that the apply needs the
// permissions and approvals of both.
func (c checker) checkMoves() (violations []Violation) {
	for _, s := range c.stacks {
		absent := Violation{Code: IncompleteMove, Stack: s.Key}
		weaker := Violation{Code: UnprotectedMove, Stack: s.Key}
		for _, m := range s.Moves {
			key := statemove.Partner(m, s.Key)
			other := c.find(key)
			takes := m.Destination == s.Key && !m.Copied
			lost := slices.DeleteFunc(slices.Clone(other.Policies), func(policy string) bool { return slices.Contains(s.Policies, policy) })
			onlyReleases := m.Source == s.Key && m.Copied
			switch {
			case !s.Applies || m.Renamed || onlyReleases:
			case !other.Joins || (takes && !statemove.Includes(other.Moves, m)):
				absent.Others = append(absent.Others, key)
			case takes && len(lost) > 0:
				weaker.Others = append(weaker.Others, key)
				weaker.Policies = Union(weaker.Policies, lost)
			}
		}
		for _, v := range []Violation{absent, weaker} {
			if len(v.Others) > 0 {
				violations = append(violations, v)
			}
		}
	}
	return violations
}

// checkSettings refuses a plan that deletes objects while a settings file is invalid. That file may hold a moved entry,
// so the mistake could turn a move into a destroy.
func (c checker) checkSettings() (violations []Violation) {
	for _, s := range c.stacks {
		if s.Applies && s.Changes.Destroy > s.Changes.Replace && len(s.UnreadableSettings) > 0 {
			violations = append(violations, Violation{Code: UnreadableSettings, Stack: s.Key, Files: s.UnreadableSettings})
		}
	}
	return violations
}

// AwaitsRelease reports whether an applied stack of a checkout still has objects that move to another.
func AwaitsRelease(r api.StackResult) bool {
	return r.Status == api.StackApplied && statemove.Retains(r.Moves, r.Stack)
}
