package commits

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// addMoves gives each member the entries of the moved setting that concern it, and the locations of the states that
// those entries name.
func (r *selector) addMoves(ctx context.Context) error {
	history, err := r.head.ReadMoveHistory(ctx, r.EnvBranch.Base, r.Trusted)
	if err != nil {
		return err
	}
	moves, err := r.head.ListMoves(ctx, history)
	if err != nil {
		return err
	}

	for _, m := range r.drafts {
		m.Moved, m.DroppedMoves = statemove.Select(m.Key, moves.Entries)
		for _, e := range slices.Concat(m.Moved, m.DroppedMoves) {
			source, destination := e.Sides()
			if err := cmp.Or(r.addSide(ctx, moves, m, e, source), r.addSide(ctx, moves, m, e, destination)); err != nil {
				return err
			}
		}
		if was := m.Ties.StateChange.Was; was.ID != "" && isExternal(was) {
			k, _ := stack.ParseKey(m.Key)
			if _, m.Locations.Left, err = moves.FindLeftState(ctx, k); err != nil {
				return err
			}
		}
	}
	return nil
}

// isExternal reports whether a state is certainly not stored by the server. This matters for moves, because a run
// cannot write another stack's state if the server stores it.
func isExternal(s stack.State) bool { return s.Type != "local" && s.Type != "remote" }

func (r *selector) addSide(ctx context.Context, moves *repo.Moves, m *draft, e statemove.Entry, side statemove.Side) error {
	s, exists := findStack(r.head.Graph, side.Key)
	// A deleted stack is looked up in the base commit only if the moved entry names objects. An entry that moves a
	// whole state gives it to the stack's successor.
	if !exists && e.From != "" {
		s, exists = findStack(r.former.Graph, side.Key)
	}
	if exists {
		r.addPartner(m, s)
	}

	isListed := slices.ContainsFunc(m.Locations.Sides, func(l statemove.Location) bool { return l.Side == side })
	isOtherUnit := s.Unit != "" && side.Key != m.Key
	if isListed || (!side.Former && !isOtherUnit) {
		return nil
	}
	location := statemove.Location{Side: side}
	for backend, err := range moves.Locate(ctx, side) {
		if err != nil {
			return err
		}
		if e.From != "" || isExternal(stack.StateIn(backend)) {
			location.Backends = append(location.Backends, backend)
		}
	}
	m.Locations.Sides = append(m.Locations.Sides, location)
	return nil
}

// addSuccessors finds the new stacks that take over the state of a stack that the change deletes or renames.
func (r *selector) addSuccessors() error {
	successors := map[string]*draft{}
	for _, m := range r.drafts {
		k, _ := stack.ParseKey(m.Key)
		for _, e := range m.Moved {
			if _, existed := findStack(r.former.Graph, e.Source); !existed || !e.TakesFormerState() || e.Source == m.Key {
				continue
			}
			// An earlier change has already moved the source stack's resources, and this change only removes the empty
			// stack.
			if e.Settled && !m.Added {
				continue
			}
			succeedsAnother := m.MovedFrom != "" && m.MovedFrom != e.Source
			if !m.Added || succeedsAnother || successors[e.Source] != nil {
				return e.Errorf("only one new stack can succeed %s, which this change deletes", e.Source).WithHint("keep its directory, with only the backend, until the move is applied")
			}
			m.MovedFrom = e.Source
		}

		// A renamed stack with local state needs no entry in the moved setting, because the server transfers its state.
		m.MovedFrom = cmp.Or(m.MovedFrom, r.out.Renamed[m.Key])
		_, remains := findStack(r.head.Graph, m.MovedFrom)
		replaces := m.Added && m.MovedFrom != "" && !remains
		if !replaces || successors[m.MovedFrom] != nil || r.envBranchOf(m.MovedFrom) != r.envBranchOf(m.Key) {
			continue
		}
		former, existed := findStack(r.former.Graph, m.MovedFrom)
		if !existed { // the stack that has the state is outside this selection
			continue
		}
		if slices.Contains(r.behind, k) && !slices.ContainsFunc(r.out.Removed, func(gone api.RemovedStack) bool { return stack.Selects(gone.Key, m.MovedFrom) }) {
			continue // the base branch has renamed the stack, and a merge keeps the base's key
		}
		m.Renames = true
		successors[m.MovedFrom] = m
		r.out.Renamed[m.Key] = m.MovedFrom
		if r.Open {
			// The renamed stack's old key needs a stack on the server, so that its state can be locked.
			r.out.States[m.MovedFrom] = former.State.Address()
		}
	}
	if r.Open {
		r.out.Removed = slices.DeleteFunc(r.out.Removed, func(gone api.RemovedStack) bool {
			left := slices.ContainsFunc(r.removedKeys(gone), func(key string) bool { return successors[key] == nil })
			return !left && (gone.RenamedTo != "" || r.head.Graph.DeclaresRename(gone.Key))
		})
	}
	return nil
}

func findStack(g stack.Graph, key string) (stack.Stack, bool) {
	k, _ := stack.ParseKey(key)
	return g.Stack(k)
}

func (r *selector) addPartner(m *draft, s stack.Stack) {
	key := s.Key.String()
	if partner := (KeyedState{key, s.State.Address()}); key != m.Key && !slices.Contains(r.out.Upstream[m.Key], partner) {
		r.out.States[key] = partner.State
		r.out.Upstream[m.Key] = append(r.out.Upstream[m.Key], partner)
	}
}
