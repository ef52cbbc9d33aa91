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

// RetractEmptiedStates withdraws the warnings about states that have turned out to need no move.
func (r *Rollout) RetractEmptiedStates() {
	for _, m := range r.Members {
		if m.Ties.StateChange.Emptied {
			r.Retract(rollout.LeavesState, m.Key)
		}
	}
}

// ListMoveCandidates returns the stacks whose plans [Rollout.SuggestMoves] needs: none, unless one stack may create
// a type of resource that another destroys.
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

// mayDelete allows for the changes that a long list omits. It starts with the deletes and replacements.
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

// Turnover returns the objects that the stack's plan creates and destroys. If the plan is gone, and so nil,
// it has only their stored addresses.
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

// SuggestMoves warns of the stacks that seem to create objects again which others destroy.
func (r *Rollout) SuggestMoves(stacks []statemove.Turnover) {
	advice := statemove.Suggest(stacks)
	for _, key := range slices.Sorted(maps.Keys(advice)) {
		r.Warn(problem.Notice{Code: rollout.MayMove, Subject: key, Stacks: rollout.Union(advice[key].Sources, []string{key}), Message: advice[key].Message})
	}
}

// DeclaresRename reports whether an entry gives the stack the state of MovedFrom.
func (m *Member) DeclaresRename() bool {
	return m.Renames && slices.ContainsFunc(m.Moved, func(e statemove.Entry) bool { return e.TakesFormerState() && e.Source == m.MovedFrom })
}
