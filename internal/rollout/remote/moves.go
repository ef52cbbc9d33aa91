package remote

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/statemove"
)

// awaitsRelease reports whether an applied stack still has objects that move to another. A further plan and apply release them.
func (m *Member) awaitsRelease() bool {
	return m.Is(api.StackApplied) && statemove.Retains(m.Moves, m.Key)
}

// mayRelease reports whether all destinations of a stack's objects have been applied.
func (members Members) mayRelease(m *Member) bool {
	return !slices.ContainsFunc(statemove.Awaited(m.Moves, m.Key), func(key string) bool {
		d := members.Find(key)
		return d == nil || (d.AppliedAt == 0 && !d.Is(api.StackUnchanged))
	})
}

// observeMoves takes a stack's moves from its planned run.
func (m *Member) observeMoves(x *run.Remote) {
	if x.Files[run.FileResults] == "" {
		return
	}
	if m.Moves = statemove.WithoutAddresses(x.Request.Moves); len(m.Moves) > 0 {
		m.Ties.Policies = rollout.MandatoryPolicies(x.Warrant.Verdicts)
	}
	takesState := slices.ContainsFunc(m.Moves, func(move api.StateMove) bool { return move.Renamed })
	foundEmpty := x.Rollout != nil && x.Rollout.LeavesNothing && x.Rollout.Locations.Left.ID == m.Ties.StateChange.Was.ID
	m.Ties.StateChange.Emptied = takesState || foundEmpty
	if m.AppliedAt > 0 && m.Is(api.StackPlanned) && statemove.Retains(m.Moves, m.Key) { // without a failure, the stack would be planned and applied for ever
		m.Status = api.StackFailed
		m.Error = "it cannot see the moved objects in their new state, so it keeps them too; give it read access to that state"
	}
}

// SuggestMoves warns of the stacks that create what others destroy. It withdraws the warnings about states
// that have turned out to need no move.
func (r *Rollout) SuggestMoves() {
	var all []statemove.Turnover
	var destroyers []string
	for _, m := range r.Members {
		if m.Ties.StateChange.Emptied {
			r.Retract(rollout.LeavesState, m.Key)
		}
		if m.Linked || m.SummaryOnly {
			continue
		}
		t := statemove.Turnover{Stack: m.Key, Remaining: m.Ties.Remaining, Encrypted: m.Ties.Encrypted}
		for _, c := range m.Changes {
			switch c.Action {
			case "create":
				t.Created = append(t.Created, c.Address)
			case "delete":
				t.Destroyed = append(t.Destroyed, c.Address)
			}
		}
		if all = append(all, t); len(t.Destroyed) > 0 {
			destroyers = append(destroyers, m.Key)
		}
	}
	if len(destroyers) == 0 {
		return
	}

	advice := statemove.Suggest(all)
	for _, key := range slices.Sorted(maps.Keys(advice)) {
		r.Warn(problem.Notice{Code: rollout.MayMove, Subject: key, Stacks: rollout.Union(destroyers, []string{key}), Message: advice[key].Message})
	}
}

// DeclaresRename reports whether an entry gives the stack the state of MovedFrom.
func (m *Member) DeclaresRename() bool {
	return m.Renames && slices.ContainsFunc(m.Moved, func(e statemove.Entry) bool { return e.TakesFormerState() && e.Source == m.MovedFrom })
}
