package commits

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// addReplacedStacks lists the stacks that are gone although their directory remains, such as a stack that has gained a
// workspace or instances. Only the state addresses distinguish such a replacement from a rename.
func (r *selector) addReplacedStacks() {
	for _, old := range r.former.Scan.Stacks {
		key := old.Key.String()
		if _, remains := r.head.Graph.Stack(old.Key); remains || slices.Contains(r.behind, old.Key) {
			continue
		}
		affected := slices.ContainsFunc(r.head.Scan.Stacks, func(s stack.Stack) bool { return s.Key.Path == old.Key.Path && r.via[s.Key.String()] != nil })
		_, unreadable := r.head.Unreadable(old.Key.Path)
		if !affected || unreadable || slices.ContainsFunc(r.out.Removed, func(s api.RemovedStack) bool { return s.Key == key }) {
			continue
		}
		if old.State.ID != "" && slices.ContainsFunc(r.head.Scan.Stacks, func(s stack.Stack) bool { return s.State.Address() == old.State.Address() }) {
			continue
		}
		r.out.Removed = append(r.out.Removed, api.RemovedStack{Key: key})
		if old.Key.Instance == "" {
			r.out.Replaced = append(r.out.Replaced, key)
		}
	}
}

// forgetSharedLocalStates clears StateUsedBy of a removed stack if the state is local. Another stack cannot be using
// such a state, because the server stores a separate state for each stack key.
func (r *selector) forgetSharedLocalStates() {
	for i, gone := range r.out.Removed {
		isLocalUser := func(s stack.Stack) bool { return s.Key.String() == gone.StateUsedBy && s.State.Type == "local" }
		if gone.StateUsedBy != "" && slices.ContainsFunc(r.head.Scan.Stacks, isLocalUser) {
			r.out.Removed[i].StateUsedBy = ""
		}
	}
}

// dropRemovedElsewhere drops the removed stacks that are applied from another branch, with a warning. Only a pull
// request into a stack's own branch can destroy that stack.
func (r *selector) dropRemovedElsewhere() {
	var own []api.RemovedStack
	elsewhere := map[string][]string{}
	for _, gone := range r.out.Removed {
		var here []api.RemovedStack
		keys := r.removedKeys(gone)
		for _, key := range keys {
			if branch := r.envBranchOf(key); branch != r.EnvBranch.Name && gone.RenamedTo == "" {
				elsewhere[branch] = append(elsewhere[branch], key)
			} else {
				here = append(here, api.RemovedStack{Key: key})
			}
		}
		if len(here) == len(keys) {
			here = []api.RemovedStack{gone}
		}
		own = append(own, here...)
	}
	r.out.Removed = own
	for _, branch := range slices.Sorted(maps.Keys(elsewhere)) {
		r.out.Warnings = append(r.out.Warnings, "removed here, but destroyed only in pull requests into "+cmp.Or(branch, r.DefaultBranch)+": "+stack.Abbreviate(elsewhere[branch], 10))
	}
}

// removedKeys expands a removed directory to its former instances.
func (r *selector) removedKeys(gone api.RemovedStack) (keys []string) {
	for _, old := range r.former.Scan.Stacks {
		if old.Key.Path == gone.Key {
			keys = append(keys, old.Key.String())
		}
	}
	if len(keys) == 0 {
		return []string{gone.Key}
	}
	return keys
}

// listRemovedStacks returns the removed stacks as they were before the change.
func (r *selector) listRemovedStacks() (removed []stack.Stack) {
	for _, gone := range r.out.Removed {
		for _, key := range r.removedKeys(gone) {
			if old, found := findStack(r.former.Graph, key); found {
				removed = append(removed, old)
			}
		}
	}
	return removed
}
