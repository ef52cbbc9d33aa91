package hosted

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file describes the stacks that a pull request deletes without destroying their resources.

const removedNamesBytes = 60 // the room for keys in a verdict, which must fit into a check's title

// ListAbandoned returns the removed stacks whose states no other stack takes over.
func (r *Rollout) ListAbandoned() []api.RemovedStack {
	return slices.DeleteFunc(slices.Clone(r.Removed), func(gone api.RemovedStack) bool { return gone.RenamedTo != "" || gone.StateUsedBy != "" })
}

// CoversRemoved reports whether a key names the removed stack or one of its instances.
func (r *Rollout) CoversRemoved(gone api.RemovedStack, key string) bool {
	return key == gone.Key || (stack.Selects(gone.Key, key) && !slices.Contains(r.Replaced, gone.Key))
}

// ListLeftBehind returns the keys of the abandoned stacks, except those whose previews have found nothing to destroy.
// resources is the number of resources in these stacks, or 0 unless previews have counted them all.
func (r *Rollout) ListLeftBehind() (keys []string, resources int) {
	countedAll := true
	for _, gone := range r.ListAbandoned() {
		previews := slices.DeleteFunc(slices.Clone(r.DestroyPreview.Members), func(m *Member) bool { return !r.CoversRemoved(gone, m.Key) })
		mayHaveResources := func(m *Member) bool { return !m.Is(api.StackUnchanged) || m.LockedBy != 0 }
		if len(previews) > 0 && !slices.ContainsFunc(previews, mayHaveResources) {
			continue
		}
		keys = append(keys, gone.Key)
		countedAll = countedAll && len(previews) > 0
		for _, m := range previews {
			if m.Summary != nil {
				resources += m.Summary.Destroy
			} else if !m.Is(api.StackUnchanged) {
				countedAll = false
			}
		}
	}
	if !countedAll {
		return keys, 0
	}
	return keys, resources
}

// ObserveAbandons records the skips of deleted stacks, with which users have chosen to leave their resources behind.
func (r *Rollout) ObserveAbandons(skips map[string]v1.StackSkip) {
	for _, gone := range r.ListAbandoned() {
		if skip, found := skips[gone.Key]; found {
			r.Warn(problem.Notice{Code: StackAbandoned, Subject: gone.Key, Message: skip.By + " leaves the resources of " + gone.Key + " behind: " + skip.Reason})
		}
	}
}

// deletionBlockers holds the merge of a pull request until someone has decided what becomes of the resources of each
// stack that it deletes. After the merge, no stack would have them.
func (r *Rollout) deletionBlockers() (out refusals) {
	if r.Kind != v1.RolloutPullRequest || r.isMerged() {
		return nil
	}
	keys, _ := r.ListLeftBehind()
	keys = slices.DeleteFunc(keys, func(key string) bool { return r.Warns(StackAbandoned, key) })
	argument := "STACK"
	if len(keys) == 1 {
		argument = hintKey(keys[0])
	}
	out.addCoded(keys, DeletionUndecided, "the merge would abandon the resources of",
		"comment `assize destroy "+argument+"`, or to keep them, `assize skip "+argument+" --reason TEXT`")
	return out
}

// DescribeRemoval says which stacks a pull request deletes without destroying their resources.
// The result is a predicate that begins in lower case, or "" if the pull request leaves nothing behind.
func (r *Rollout) DescribeRemoval() string {
	keys, resources := r.ListLeftBehind()
	if r.Kind != v1.RolloutPullRequest || len(keys) == 0 {
		return ""
	}

	names := "`" + strings.Join(keys, "`, `") + "`"
	if len(names) > removedNamesBytes || slices.ContainsFunc(keys, func(key string) bool { return hintKey(key) != key }) {
		names = countStacks(keys)
	}
	left := "the resources"
	if resources > 0 {
		left = problem.Count(resources, "resource", "resources")
	}
	return "removes " + names + ", but leaves " + left + " behind"
}

// removalVerdict returns the verdict of a pull request that has no stacks to plan, but deletes some.
func (r *Rollout) removalVerdict() string {
	if text := r.DescribeRemoval(); text != "" {
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return "Removes " + problem.Count(len(r.ListAbandoned()), "stack", "stacks") + " without resources"
}

// OnlyRemoves reports whether a pull request deletes stacks, and has no stack to plan.
func (r *Rollout) OnlyRemoves() bool {
	return r.Kind == v1.RolloutPullRequest && len(r.Members) == 0 && len(r.ListAbandoned()) > 0
}

// SettleRemovals forgets the removed stacks that leave nothing behind, and retracts the warnings about them.
func (r *Rollout) SettleRemovals(leavesNothing func(api.RemovedStack) bool) {
	r.Removed = slices.DeleteFunc(r.Removed, func(gone api.RemovedStack) bool {
		if !leavesNothing(gone) {
			return false
		}
		r.Retract(stack.Moved, gone.Key)
		return true
	})
}

// showsOnlyRemoval reports whether the deleted stacks are all that the verdict has to say, so that it is [Rollout.removalVerdict].
func (r *Rollout) showsOnlyRemoval() bool {
	return r.OnlyRemoves() && r.Status == v1.RolloutPlanned && len(r.Blockers) == 0
}
