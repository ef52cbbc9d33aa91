package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
)

// The server has one stack for each key. When a planned rename is merged, the server swaps the stacks of
// the old and the new key. After any other rename, or after a deletion and an addition, several keys have
// the same state address. Such keys are aliases: they share one lock, and the records of unmerged applies.

// An aliasIndex finds the keys of the server's stacks by their state address.
type aliasIndex struct {
	stacks map[string]hosted.ServerStack
	keys   map[stack.State][]string
}

func (st *State) indexAliases() aliasIndex { return newAliasIndex(st.Stacks) }

func newAliasIndex(stacks map[string]hosted.ServerStack) aliasIndex {
	index := aliasIndex{stacks: stacks, keys: map[stack.State][]string{}}
	for _, key := range slices.Sorted(maps.Keys(stacks)) {
		if state := stacks[key].State; state.ID != "" {
			index.keys[state] = append(index.keys[state], key)
		}
	}
	return index
}

// listKeys returns every key under which the server may know a member's stack: its aliases, its keys before a rename,
// and last its own key. The former keys are listed separately because a rename may have changed the state address too.
func (index aliasIndex) listKeys(m *hosted.Member) []string {
	keys := slices.Concat(index.keys[m.State], []string{m.RenamedFrom, m.MovedFrom})
	return append(slices.DeleteFunc(keys, func(key string) bool { return key == "" || key == m.Key }), m.Key)
}

// findHolder returns the number of the pull request or branch that has locked a member's stack under any of the stack's
// keys, or 0. It ignores a lock whose holder's number is own.
func (index aliasIndex) findHolder(m *hosted.Member, own int) int {
	for _, key := range index.listKeys(m) {
		if holder := index.stacks[key].LockedBy; holder != 0 && holder != own {
			return holder
		}
	}
	return 0
}

// countUnlocks returns how often the other server stacks that share m's state (its aliases) have been unlocked in
// total. [hosted.Member.AliasUnlocks] is that total from when the rollout began.
func (index aliasIndex) countUnlocks(m *hosted.Member) (n int) {
	for _, key := range index.keys[m.State] {
		if s := index.stacks[key]; s.Stack != m.Stack {
			n += s.Unlocks
		}
	}
	return n
}

// wasLastHolder reports whether a member's stack has been locked only by the pull request or branch with the number
// own, if at all, since the member's rollout began.
func (index aliasIndex) wasLastHolder(m *hosted.Member, own int) bool {
	sameUnlocks := index.stacks[m.Key].Unlocks == m.Unlocks && index.countUnlocks(m) == m.AliasUnlocks
	return sameUnlocks && index.findHolder(m, own) == 0
}

// collectUnmerged returns what pull requests have applied to a member's stack without being merged, by pull request number.
func (index aliasIndex) collectUnmerged(m *hosted.Member) map[int]run.UnmergedApply {
	all := map[int]run.UnmergedApply{}
	for _, key := range index.listKeys(m) {
		maps.Copy(all, index.stacks[key].Unmerged)
	}
	return all
}

// findMember returns the rollout's member that has a server stack's key. Failing that, it
// returns a member with the same state address, or nil.
func findMember(r *hosted.Rollout, s hosted.ServerStack) *hosted.Member {
	if m := r.Member(s.Key); m != nil || s.State.ID == "" {
		return m
	}
	if i := slices.IndexFunc(r.Members, func(m *hosted.Member) bool { return m.State == s.State }); i >= 0 {
		return r.Members[i]
	}
	return nil
}

// chooseAliased returns the keys that a pattern matches, either directly or through an alias
// of the key. Without patterns, it returns all keys.
func (st *State) chooseAliased(keys, patterns []string) []string {
	index := st.indexAliases()
	return slices.DeleteFunc(keys, func(key string) bool {
		named, _ := chooseKeys(append([]string{key}, index.keys[st.Stacks[key].State]...), patterns)
		return len(named) == 0
	})
}

// ListStates returns the state address that the server has recorded for each stack, by key.
func (st *State) ListStates() hosted.States {
	states := hosted.States{}
	for key, s := range st.Stacks {
		states[key] = s.State
	}
	return states
}

// SelectChangedStates returns the given state addresses that differ from the addresses that the server has recorded, by stack ID.
func (st *State) SelectChangedStates(states hosted.States) map[string]stack.State {
	changed := map[string]stack.State{}
	for key, state := range states {
		if s, known := st.Stacks[key]; known && s.State != hosted.Identity(state) {
			changed[s.Stack] = hosted.Identity(state)
		}
	}
	return changed
}

// SelectNewStates returns the state addresses of the members for which the server has recorded none yet, by
// stack ID. It leaves out the other members, because an unreviewed commit must not change a recorded address.
func (st *State) SelectNewStates(members []*hosted.Member) map[string]stack.State {
	states := hosted.States{}
	for _, m := range members {
		if st.Stacks[m.Key].State.ID == "" {
			states[m.Key] = m.State
		}
	}
	return st.SelectChangedStates(states)
}

// SelectLockedStates returns the state addresses that the server must record before an apply
// locks its stacks, by stack ID. The locks then cover the states that the apply will write.
func (st *State) SelectLockedStates(a *Apply) map[string]stack.State {
	states := hosted.States{}
	for _, m := range st.Rollout.Members.Lockable(a.Selected) {
		states[st.serverStackOf(m).Key] = m.State
	}
	return st.SelectChangedStates(states)
}
