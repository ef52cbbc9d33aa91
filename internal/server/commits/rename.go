package commits

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// renamedFrom returns the former key of a new stack with local state, or "".
func (r *selector) renamedFrom(s stack.Stack) string {
	if _, existed := r.former.Graph.Stack(s.Key); existed || s.State.Type != "local" {
		return ""
	}
	for _, old := range r.former.Scan.Stacks {
		_, remains := r.head.Graph.Stack(old.Key)
		moved := old.Key.Instance == s.Key.Instance && slices.Contains(r.out.Removed, api.RemovedStack{Key: old.Key.Path, RenamedTo: s.Key.Path})
		sameStack := moved || old.State.Address() == s.State.Address()
		if !remains && old.State.Type == "local" && sameStack {
			return old.Key.String()
		}
	}
	return ""
}

// listRenamedKeys returns the former keys whose state a new stack may take over. If the state address of the new stack
// or of a removed stack is unknown, that removed stack is a candidate.
func (r *selector) listRenamedKeys(m *draft) (keys []string) {
	s, _ := findStack(r.head.Graph, m.Key)
	if from := cmp.Or(r.out.Renamed[m.Key], r.renamedFrom(s)); from != "" {
		return []string{from}
	}
	if _, existed := r.former.Graph.Stack(s.Key); existed || s.State.Type == "local" {
		return nil
	}
	for _, old := range r.listRemovedStacks() {
		unknown := isUnlocated(s) || isUnlocated(old)
		if unknown && old.State.Type != "local" {
			keys = append(keys, old.Key.String())
		}
	}
	return keys
}

// noteMove warns if a change points a stack at another state and leaves the old state behind, or if a moved stack loses
// the policies of its old directory. Stacks with local state are checked separately.
func (r *selector) noteMove(m *draft, s stack.Stack) {
	// Lost policies are checked here too, because Git may not recognise the stack's move as a rename.
	if from, err := stack.ParseKey(m.MovedFrom); err == nil && m.MovedFrom != "" {
		r.out.Warnings = r.head.Config.NoteLostPolicies(r.out.Warnings, from.Path, s.Key.Path)
	}
	old, _ := r.former.Graph.Stack(s.Key)
	if m.LeavesState = s.State.Leaves(old.State); m.LeavesState {
		m.Ties.StateChange.Was = old.State.Address()
		r.out.warn(problem.Notice{Code: rollout.LeavesState, Subject: m.Key, Message: r.describeStateChange(m.Key, old.State, s.State)})
	} else {
		m.Ties.StateChange.Was = r.head.LeftStates[s.Key]
	}
	m.Ties.StateChange.Abandons = s.Abandons
}

func (r *selector) describeStateChange(key string, was, now stack.State) string {
	text := fmt.Sprintf("the state of %s changes from %s %s to %s %s", key, was.Type, was.ID, now.Type, now.ID)
	switch {
	case !isExternal(was) || now.Type == "local":
		return text + ", and is not migrated; copy it with state pull and state push"
	case r.head.Graph.DeclaresRename(key):
		return text
	}
	return text + ", and is not migrated; to move it, " + statemove.SuggestRename(key, key)
}
