package hosted

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// awaitsRelease reports whether an applied stack's state still has objects that move to another stack. A
// further plan and apply remove those objects from the state.
func (m *Member) awaitsRelease() bool {
	return m.Is(api.StackApplied) && statemove.Retains(m.Moves, m.Key)
}

// hasHalfMove reports whether a stack must take objects from one that has been applied without it.
func (members Members) hasHalfMove(m *Member) bool {
	return slices.ContainsFunc(members, func(source *Member) bool {
		return source.awaitsRelease() && slices.Contains(statemove.Awaited(source.Moves, source.Key), m.Key)
	})
}

// mayRelease reports whether every stack that receives objects from m has been applied, so that m can remove
// them from its state.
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
	if m.AppliedAt > 0 && m.Is(api.StackPlanned) && statemove.Retains(m.Moves, m.Key) {
		// The stack was applied, but its new plan still keeps the objects that moved to another stack. Fail the stack,
		// or it would be planned and applied for ever.
		m.Status = api.StackFailed
		m.Error = "it cannot see the moved objects in their new state, so it keeps them too; give it read access to that state"
	}
}

// RetractEmptiedStates withdraws the warning that a stack leaves its former state behind, if the stack's plan
// has taken that state over or found it empty.
func (r *Rollout) RetractEmptiedStates() {
	for _, m := range r.Members {
		if m.Ties.StateChange.Emptied {
			r.Retract(rollout.LeavesState, m.Key)
		}
	}
}

// ListMoveCandidates returns the stacks whose plans [Rollout.SuggestMoves] needs. It returns nil unless one
// stack may create a type of resource that another stack destroys.
func (r *Rollout) ListMoveCandidates() Members {
	if r.Kind == v1.RolloutDrift {
		return nil
	}
	var shown, sources Members
	deleted := map[*Member][]string{}
	for _, m := range r.Members {
		if m.Linked || m.SummaryOnly {
			continue
		}
		shown = append(shown, m)
		if m.mayDelete() {
			sources, deleted[m] = append(sources, m), m.listTypes(plan.Delete)
		}
	}

	var candidates Members
	hasDestination := false
	for _, m := range shown {
		created := m.listTypes(plan.Create)
		isDestination := slices.ContainsFunc(sources, func(source *Member) bool {
			mayHideType := m.ChangesOmitted > 0 || len(created) > 0 && source.ChangesOmitted > 0
			sharesType := slices.ContainsFunc(created, func(kind string) bool { return slices.Contains(deleted[source], kind) })
			return source != m && (mayHideType || sharesType)
		})
		hasDestination = hasDestination || isDestination
		if isDestination || slices.Contains(sources, m) {
			candidates = append(candidates, m)
		}
	}
	if !hasDestination {
		return nil
	}
	return candidates
}

// mayDelete reports whether the stack's plan may delete a resource. The stored list of changes can be cut short, and
// starts with deletes and replacements. So a shortened list with only replacements may hide a delete.
func (m *Member) mayDelete() bool {
	onlyReplacements := len(m.listAddresses(plan.Replace)) == len(m.Changes)
	return len(m.listAddresses(plan.Delete)) > 0 || onlyReplacements && m.ChangesOmitted > 0
}

func (m *Member) listAddresses(action plan.Action) (addresses []string) {
	for _, c := range m.Changes {
		if c.Action == string(action) {
			addresses = append(addresses, c.Address)
		}
	}
	return addresses
}

func (m *Member) listTypes(action plan.Action) (types []string) {
	for _, text := range m.listAddresses(action) {
		a, _ := statemove.ParseAddress(text)
		types = append(types, a.Type)
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// Turnover returns the objects that the stack's plan p creates and destroys. If p is nil because the plan is
// no longer stored, the result has only the addresses that the rollout recorded.
func (m *Member) Turnover(p *plan.Plan) statemove.Turnover {
	var t statemove.Turnover
	if p != nil {
		t = statemove.TurnoverOf(m.Key, p)
	} else {
		t = statemove.TurnoverOfAddresses(m.Key, m.listAddresses(plan.Create), m.listAddresses(plan.Delete))
	}
	t.Environment, t.Encrypted = m.Environment, m.Ties.Encrypted
	return t
}

// SuggestMoves warns of each stack that seems to create objects which another stack destroys.
func (r *Rollout) SuggestMoves(stacks []statemove.Turnover) {
	advice := statemove.Suggest(stacks)
	for _, key := range slices.Sorted(maps.Keys(advice)) {
		r.Warn(problem.Notice{Code: rollout.MayMove, Subject: key, Stacks: rollout.Union(advice[key].Sources, []string{key}), Message: advice[key].Message})
	}
}

// DeclaresRename reports whether a moved entry declares that the stack takes over the state of the key MovedFrom.
func (m *Member) DeclaresRename() bool {
	return m.Renames && slices.ContainsFunc(m.Moved, func(e statemove.Entry) bool { return e.TakesFormerState() && e.Source == m.MovedFrom })
}
