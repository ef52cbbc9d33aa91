package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
)

// The server has one stack for each key, and swaps two when a planned rename is merged. After any other rename,
// or a deletion and an addition, several keys have one state. They are aliases, and share a lock and their records.

// An aliasIndex finds the server's stacks by their state.
type aliasIndex struct {
	stacks map[string]remote.ServerStack
	keys   map[stack.State][]string
}

func (st *State) indexAliases() aliasIndex { return newAliasIndex(st.Stacks) }

func newAliasIndex(stacks map[string]remote.ServerStack) aliasIndex {
	index := aliasIndex{stacks: stacks, keys: map[stack.State][]string{}}
	for _, key := range slices.Sorted(maps.Keys(stacks)) {
		if state := stacks[key].State; state.ID != "" {
			index.keys[state] = append(index.keys[state], key)
		}
	}
	return index
}

// listKeys returns every key of a member's stack, its own last. A rename may have changed its state too.
func (index aliasIndex) listKeys(m *remote.Member) []string {
	keys := slices.Concat(index.keys[m.State], []string{m.RenamedFrom, m.MovedFrom})
	return append(slices.DeleteFunc(keys, func(key string) bool { return key == "" || key == m.Key }), m.Key)
}

// findHolder returns the holder of a member's stack, other than own, or 0.
func (index aliasIndex) findHolder(m *remote.Member, own int) int {
	for _, key := range index.listKeys(m) {
		if holder := index.stacks[key].LockedBy; holder != 0 && holder != own {
			return holder
		}
	}
	return 0
}

// countUnlocks returns the present value of [remote.Member.AliasUnlocks].
func (index aliasIndex) countUnlocks(m *remote.Member) (n int) {
	for _, key := range index.keys[m.State] {
		if s := index.stacks[key]; s.Stack != m.Stack {
			n += s.Unlocks
		}
	}
	return n
}

// wasLastHolder reports whether no lock holder other than own has held a member's stack since its rollout began.
func (index aliasIndex) wasLastHolder(m *remote.Member, own int) bool {
	sameUnlocks := index.stacks[m.Key].Unlocks == m.Unlocks && index.countUnlocks(m) == m.AliasUnlocks
	return sameUnlocks && index.findHolder(m, own) == 0
}

// collectUnmerged returns the unmerged applies of a member's stack, by pull request.
func (index aliasIndex) collectUnmerged(m *remote.Member) map[int]run.UnmergedApply {
	all := map[int]run.UnmergedApply{}
	for _, key := range index.listKeys(m) {
		maps.Copy(all, index.stacks[key].Unmerged)
	}
	return all
}

// findMember returns the member that has a server stack's key or else its state, or nil.
func findMember(r *remote.Rollout, s remote.ServerStack) *remote.Member {
	if m := r.Member(s.Key); m != nil || s.State.ID == "" {
		return m
	}
	if i := slices.IndexFunc(r.Members, func(m *remote.Member) bool { return m.State == s.State }); i >= 0 {
		return r.Members[i]
	}
	return nil
}

// chooseAliased is [chooseKeys] for patterns that may name a stack by any of its keys.
func (st *State) chooseAliased(keys, patterns []string) []string {
	index := st.indexAliases()
	return slices.DeleteFunc(keys, func(key string) bool {
		named, _ := chooseKeys(append([]string{key}, index.keys[st.Stacks[key].State]...), patterns)
		return len(named) == 0
	})
}

// ListStates returns the recorded states.
func (st *State) ListStates() remote.States {
	states := remote.States{}
	for key, s := range st.Stacks {
		states[key] = s.State
	}
	return states
}

// SelectChangedStates returns those of the states that differ from the recorded ones, by their stack's ID.
func (st *State) SelectChangedStates(states remote.States) map[string]stack.State {
	changed := map[string]stack.State{}
	for key, state := range states {
		if s, known := st.Stacks[key]; known && s.State != remote.Identity(state) {
			changed[s.Stack] = remote.Identity(state)
		}
	}
	return changed
}

// SelectNewStates selects the states of the members that have none recorded. An unreviewed commit changes no record.
func (st *State) SelectNewStates(members []*remote.Member) map[string]stack.State {
	states := remote.States{}
	for _, m := range members {
		if st.Stacks[m.Key].State.ID == "" {
			states[m.Key] = m.State
		}
	}
	return st.SelectChangedStates(states)
}

// SelectLockedStates selects the states that the locks of an apply must cover.
func (st *State) SelectLockedStates(a *Apply) map[string]stack.State {
	states := remote.States{}
	for _, m := range st.Rollout.Members.Lockable(a.Selected) {
		states[st.serverStackOf(m).Key] = m.State
	}
	return st.SelectChangedStates(states)
}
