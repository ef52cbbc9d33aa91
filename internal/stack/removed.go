package stack

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// removedStacks lists the stacks that are gone, and marks the stacks that still declare a dependency on
// them as affected (docs/concepts/stacks.md#removed-stacks).
func (s *search) removedStacks(c Changes) []api.RemovedStack {
	var gone []string
	for _, k := range c.Deleted {
		if len(s.g.byPath[k.Path]) == 0 {
			gone = append(gone, k.Path)
		}
	}
	slices.Sort(gone)
	out, moved := []api.RemovedStack{}, s.movedDirectories(slices.Compact(gone), c)
	for _, k := range c.Deleted {
		here := s.g.byPath[k.Path]
		if _, ok := s.g.Stack(k); ok || k.Instance == "" && len(here) > 0 {
			continue // the stack is listed as deleted, but still exists
		}
		for _, key := range []string{k.String(), k.Path} {
			if i, ok := s.g.byKey[key]; ok && i >= len(s.g.stacks) {
				s.moved[i] = true
			}
		}
		removed := api.RemovedStack{Key: k.String(), RenamedTo: moved[k.Path]}
		if removed.RenamedTo == "" {
			removed.StateUsedBy = s.findStateUser(k, c.Former)
		}
		out = append(out, removed)
	}
	slices.SortFunc(out, func(a, b api.RemovedStack) int { return strings.Compare(a.Key, b.Key) })
	return slices.Compact(out)
}

// findStateUser returns a remaining stack with the state of a removed stack or of an instance of a
// removed directory, or "".
func (s *search) findStateUser(removed Key, former []Stack) string {
	for _, old := range former {
		if old.State.ID == "" || old.Key != removed && (Key{Path: old.Key.Path}) != removed {
			continue
		}
		for _, now := range s.g.stacks {
			if now.State.Address() == old.State.Address() {
				return now.Key.String()
			}
		}
	}
	return ""
}

// movedDirectories maps each removed directory to its new location, if there is exactly one. Ties are
// omitted, because a wrong match would give a stack another's state.
func (s *search) movedDirectories(gone []string, c Changes) map[string]string {
	isCopy := func(name string) bool { _, found := slices.BinarySearch(c.Copies, name); return found }
	// votes counts the evidence for each move, by former directory and then by new directory.
	votes, targets := map[string]map[string]int{}, map[string]bool{}
	for _, dir := range gone {
		for _, r := range c.Renamed {
			to := r.movedDir(dir)
			if len(s.g.byPath[to]) == 0 {
				continue
			}
			targets[to] = true
			if votes[dir] == nil {
				votes[dir] = map[string]int{}
			}
			if !isCopy(r.From) && !isCopy(r.To) {
				votes[dir][to] += 2
			}
		}
	}
	claims := map[string]map[string]int{} // the votes of the best matches, by new directory and then by former directory
	for dir, own := range votes {
		onlyCopies := len(own) == 0
		// Among new directories with the same files, prefer the one that has the former directory's base name.
		for to := range targets {
			if path.Base(to) == path.Base(dir) && (onlyCopies || own[to] > 0) || len(votes) == 1 && len(targets) == 1 {
				own[to]++
			}
		}
		if to := soleMaximum(own); to != "" && (path.Base(to) == path.Base(dir) || c.keepsConfiguration(dir, to)) {
			if claims[to] == nil {
				claims[to] = map[string]int{}
			}
			claims[to][dir] = own[to]
		}
	}
	moved := map[string]string{}
	for to, claimants := range claims {
		if dir := soleMaximum(claimants); dir != "" {
			moved[dir] = to
		}
	}
	for dir, to := range c.Readdressed {
		if moved[dir] == "" && !slices.Contains(slices.Collect(maps.Values(moved)), to) {
			moved[dir] = to
		}
	}
	return moved
}

// keepsConfiguration reports whether most configuration files of the removed directory dir were renamed, and none was
// rewritten in the directory to. One renamed file proves little, because unrelated stacks share files such as
// backend.tf.
func (c Changes) keepsConfiguration(dir, to string) bool {
	renamed, deleted := 0, 0
	for _, name := range c.Paths {
		base := path.Base(name)
		isCode := tfconfig.IsNative(base) || slices.Contains([]string{".tfvars", ".hcl", ".cue"}, path.Ext(base))
		if path.Dir(name) != dir || base == tfconfig.LockFileName || !isCode {
			continue
		}
		switch {
		case slices.ContainsFunc(c.Renamed, func(r Rename) bool { return r.From == name }):
			renamed++
		case slices.Contains(c.Paths, path.Join(to, base)):
			return false
		default:
			deleted++
		}
	}
	return deleted == 0 || renamed > deleted
}

// soleMaximum returns the key with the highest count, or "" if there is a tie.
func soleMaximum(counts map[string]int) string {
	best, highest := "", 0
	for key, n := range counts {
		if n > highest {
			best, highest = key, n
		} else if n == highest {
			best = ""
		}
	}
	return best
}

// movedDir returns the new path of dir that the rename r implies. r may rename dir, an ancestor of dir, or a file in
// dir that keeps the rest of its path. It returns "" if r does not involve dir.
func (r Rename) movedDir(dir string) string {
	if rest, ok := strings.CutPrefix(dir+"/", r.From+"/"); ok {
		return strings.TrimSuffix(r.To+"/"+rest, "/")
	}
	if rest, ok := strings.CutPrefix(r.From, dir+"/"); ok {
		to, _ := strings.CutSuffix(r.To, "/"+rest)
		return to
	}
	return ""
}

// These are the codes of the warnings about a removed stack. The subject of such a notice is the stack's key.
const (
	Moved   problem.NoticeCode = "stack_moved"
	Deleted problem.NoticeCode = "stack_deleted"
)

// RemovalNotices returns advice for each removed stack in a checkout.
func (g Graph) RemovalNotices(removed []api.RemovedStack, former []Stack) (notices []problem.Notice) {
	for _, r := range removed {
		n := problem.Notice{Code: Deleted, Subject: r.Key}
		switch {
		case g.DeclaresRename(r.Key):
			continue
		case r.RenamedTo != "":
			const unknownAddress = "if its state address depends on the directory, move the state too, or its resources will be created again"
			n.Code = Moved
			n.Message = fmt.Sprintf("stack %s has moved to %s: %s", r.Key, r.RenamedTo, cmp.Or(g.describeStateMove(r, former), unknownAddress))
			if g.describeStateMove(r, former) != sameAddress {
				n.Message += "; to move it, " + statemove.SuggestRename(r.Key, r.RenamedTo)
			}
		case r.StateUsedBy != "":
			n.Message = fmt.Sprintf("stack %s was removed from the repository, but %s uses its state: do not destroy it", r.Key, r.StateUsedBy)
		// The message is cautious, because another stack may use the state at an address that is not known.
		default:
			n.Message = fmt.Sprintf("stack %s was removed from the repository, but its resources may still exist: unless another stack uses its state, "+
				"check out the base and run assize destroy %s, or move the resources to another stack", r.Key, formerKeys(r, former))
		}
		notices = append(notices, n)
	}
	return notices
}

// ListRemovalNotices returns the [Graph.RemovalNotices] that the caller of a comparison needs.
func (g Graph) ListRemovalNotices(removed []api.RemovedStack, c Changes) []problem.Notice {
	return slices.DeleteFunc(g.RemovalNotices(removed, c.Former), func(n problem.Notice) bool { return c.ReadsDeletedStates && n.Code == Deleted })
}

// formerKeys returns the keys that a removed stack had at the base commit, as command-line arguments. A removed
// directory has a key for each of its instances.
func formerKeys(r api.RemovedStack, former []Stack) string {
	var keys []string
	for _, old := range former {
		if old.Key.Path == r.Key {
			keys = append(keys, old.Key.String())
		}
	}
	return cmp.Or(strings.Join(sortedTexts(keys), " "), r.Key)
}

const sameAddress = "its state address is the same"

// describeStateMove returns advice about the state of a renamed stack. It returns "" unless the state keeps a known
// address, or is in a backend both before and after the rename.
func (g Graph) describeStateMove(r api.RemovedStack, former []Stack) string {
	var moves []string
	found := false
	for _, old := range former {
		if old.Key.Path != r.Key && old.Key.String() != r.Key {
			continue
		}
		moved, _ := g.Stack(Key{Path: r.RenamedTo, Instance: old.Key.Instance})
		was, now := old.State.Address(), moved.State.Address()
		if (was != now || was.ID == "") && (!was.isInBackend() || !now.isInBackend()) {
			return ""
		}
		found = true
		if was != now {
			moves = append(moves, fmt.Sprintf("from %s %s to %s %s", was.Type, was.ID, now.Type, now.ID))
		}
	}
	switch {
	case !found:
		return ""
	case len(moves) == 0:
		return sameAddress
	}
	return "move the state too, " + Abbreviate(moves, 3) + ", or its resources will be created again"
}

// StatesLeftBehind returns the former state address of each renamed stack whose address in a backend has changed.
func (g Graph) StatesLeftBehind(removed []api.RemovedStack, former []Stack) map[Key]State {
	left := map[Key]State{}
	for _, r := range removed {
		for _, old := range former {
			if r.RenamedTo == "" || old.Key.Path != r.Key && old.Key.String() != r.Key {
				continue
			}
			moved, _ := g.Stack(Key{Path: r.RenamedTo, Instance: old.Key.Instance})
			if was, now := old.State.Address(), moved.State.Address(); was.isInBackend() && now.isInBackend() && was != now {
				left[moved.Key] = was
			}
		}
	}
	return left
}

func (s State) isInBackend() bool { return s.ID != "" && s.Type != "local" }
