package commits

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/statemove"
)

// addMoves lets the two stacks of each move read each other's state, and finds the members that succeed another key.
func (r *selector) addMoves() error {
	successors := map[string]*remote.Member{}
	for _, m := range r.out.Members {
		k, _ := stack.ParseKey(m.Key)
		m.Moved = r.head.Graph.Moves(k)
		for _, e := range r.former.Graph.Moves(k) {
			remains := slices.ContainsFunc(m.Moved, func(own statemove.Entry) bool { return own.Source == e.Source && own.From == e.From })
			if e.Source == m.Key && !remains && r.Open {
				e.Dropped, e.Position = true, e.Position+" on the base branch"
				m.DroppedMoves = append(m.DroppedMoves, e)
			}
		}
		for _, e := range m.Moved {
			if !e.Gone {
				r.addPartner(m, e.Partner(m.Key))
				continue
			}
			if _, existed := findStack(r.former.Graph, e.Source); !existed || e.From != "" {
				continue
			}
			if !m.Added || m.MovedFrom != "" && m.MovedFrom != e.Source || successors[e.Source] != nil {
				return e.Errorf("only one new stack can succeed %s, which this change deletes", e.Source).WithHint("keep its directory, with only the backend, until the move is applied")
			}
			m.MovedFrom = e.Source
		}

		_, remains := findStack(r.head.Graph, m.MovedFrom)
		if m.MovedFrom == "" || remains || !m.Added || successors[m.MovedFrom] != nil || r.envBranchOf(m.MovedFrom) != r.envBranchOf(m.Key) {
			continue
		}
		former, existed := findStack(r.former.Graph, m.MovedFrom)
		if !existed { // a stack outside this selection has the state
			continue
		}
		if slices.Contains(r.behind, k) && !slices.ContainsFunc(r.out.Removed, func(gone api.RemovedStack) bool { return stack.Selects(gone.Key, m.MovedFrom) }) {
			continue // the base has renamed it, and a merge keeps that key
		}
		m.Renames, successors[m.MovedFrom], r.out.Renamed[m.Key] = true, m, m.MovedFrom
		if r.Open {
			r.out.States[m.MovedFrom] = former.State.Address() // the lock needs its stack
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

func (r *selector) addPartner(m *remote.Member, key string) {
	s, _ := findStack(r.head.Graph, key)
	if partner := (KeyedState{key, s.State.Address()}); key != m.Key && !slices.Contains(r.out.Upstream[m.Key], partner) {
		r.out.States[key], r.out.Upstream[m.Key] = partner.State, append(r.out.Upstream[m.Key], partner)
	}
}

// keepsPolicies reports whether a renamed stack has every mandatory policy and check of its former key.
func keepsPolicies(former, own []run.Policy) bool {
	return !slices.ContainsFunc(former, func(was run.Policy) bool {
		return was.Enforcement != api.Advisory && !slices.ContainsFunc(own, func(p run.Policy) bool { return p.Name == was.Name && p.Enforcement == was.Enforcement })
	})
}
