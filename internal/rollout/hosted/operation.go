package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Destroys reports whether the stack's plan is a destroy plan.
func (m *Member) Destroys() bool { return m.Operation != nil && m.Operation.Destroy }

// Targeted reports whether the stack's plan leaves out part of its configuration.
func (m *Member) Targeted() bool { return m.Operation != nil && len(m.Operation.Targets) > 0 }

// RequestOperation makes the stack's plans include an operation, unless that is empty.
func (m *Member) RequestOperation(o api.Operation) {
	if len(o.Parts()) > 0 {
		m.Operation = &o
	}
}

// CompleteOperation notes that the applied parts of the stack's operation have been deducted from the pending
// requests, so that they are not deducted twice.
func (m *Member) CompleteOperation() { m.OperationDone = true }

// A DestroyPreview holds the plans that assize destroy would make for the stacks that a pull request deletes. Those
// stacks are not members of the rollout, so that no apply can select them and no check waits for them.
type DestroyPreview struct {
	Members Members            `json:"members"`
	Diffs   map[string]v1.Diff `json:"diffs"`
}

// AsRollout returns a rollout that cannot be applied, and that shares the preview's stacks and diffs.
func (p *DestroyPreview) AsRollout() *Rollout {
	return &Rollout{Members: p.Members, Rollout: v1.Rollout{Diffs: p.Diffs}}
}

// operationBlockers returns the reasons why the commit would not describe the
// infrastructure even after its plans were applied. They block the merge, not the apply.
func (r *Rollout) operationBlockers() []problem.Notice {
	if r.Kind == v1.RolloutPush || (len(r.Unapplied()) > 0 && !r.Rules.OnMerge) {
		return nil
	}
	out := r.deletionBlockers()
	out.addFault(r.Members.matchingKeys((*Member).Targeted), "targeted", "-target may hide further changes in", "comment `assize plan` to plan without it")
	if r.Kind == v1.RolloutPullRequest && !r.PullRequest.Merged {
		out.addFault(r.Members.matchingKeys(func(m *Member) bool { return m.Incomplete && m.NewOptions && !m.Targeted() && !m.Narrowed }), "incomplete",
			"this pull request's own settings leave changes out of the plan of",
			"remove -target, -exclude, -refresh-only and -destroy from them; to keep an option, merge it first in a pull request that changes nothing else")
	}
	out.addFault(r.Members.matchingKeys(func(m *Member) bool { return m.Destroys() && !m.Targeted() && m.Operation.BaseCommit == "" }), "destroyed",
		"the next apply would undo the destroy of", "delete the stack in this pull request, or comment `assize plan` to keep it")
	return out
}

// staleLockAdvice explains how to release the backend's state lock if a run has failed to get it. Otherwise it returns "".
func (r *Rollout) staleLockAdvice() string {
	locked := r.Members.matchingKeys(func(m *Member) bool {
		return slices.ContainsFunc(m.Diagnostics, diagnostic.IsLockConflict)
	})
	if len(locked) == 0 || !r.Appliable() {
		return ""
	}
	if r.Kind == v1.RolloutPush {
		return " If the state lock's holder has ended, open a pull request and comment `assize plan STACK`, then `assize force-unlock STACK LOCK_ID`."
	}
	return " If the state lock's holder has ended, release it: `assize force-unlock STACK LOCK_ID`."
}

// operationRefusals enforces apply.four_eyes for operations, such as an import or a destroy. The user who
// requested the operation counts as an author of the change, and so may not apply it.
func (r *Rollout) operationRefusals(login string, selected []string) []problem.Notice {
	if !r.NeedsFourEyes() {
		return nil
	}
	var out refusals
	out.addForStacks(r.Members.matchingKeys(func(m *Member) bool {
		return m.Operation != nil && m.Operation.HasRequester(login) && slices.Contains(selected, m.Key)
	}), LayerRequester, "apply.four_eyes forbids applying your own operation on", "ask someone else to apply")
	return out
}

// OrderDestroys reverses every dependency of or on a stack that is destroyed, and numbers the waves again. A
// stack is then destroyed after its dependents have stopped using it, and before the stacks that it reads have
// changed. A reversed dependency that would close a cycle is dropped.
func (r *Rollout) OrderDestroys() {
	type edge struct{ dependent, dependency *Member }
	var first, second []edge
	follows := map[string][]string{}
	for _, m := range r.Members {
		var kept []string
		for _, key := range m.After {
			switch dependency := r.Member(key); {
			case dependency == nil:
			case dependency.Destroys():
				first = append(first, edge{m, dependency})
			case m.Destroys():
				second = append(second, edge{m, dependency})
			default:
				kept = append(kept, key)
			}
		}
		m.After = kept
		follows[m.Key] = m.Follows
		m.Follows = nil
		m.Reads = slices.DeleteFunc(m.Reads, func(key string) bool { return m.Destroys() || (r.Member(key) != nil && r.Member(key).Destroys()) })
	}
	for _, e := range slices.Concat(first, second) {
		if !r.Members.waitsFor(e.dependent, e.dependency.Key, map[string]bool{}) {
			e.dependency.After = append(e.dependency.After, e.dependent.Key)
		}
	}
	r.Members.reverseDestroyedOrder(follows)

	for _, m := range r.Members {
		slices.Sort(m.After)
	}
	r.OrderWaves()
}

// reverseDestroyedOrder restores the order that the stacks' after settings ask for, wherever no dependency
// opposes it. The order is reversed between two stacks that are both destroyed.
func (members Members) reverseDestroyedOrder(follows map[string][]string) {
	for _, m := range members {
		for _, key := range follows[m.Key] {
			earlier := members.Find(key)
			later := m
			if earlier != nil && earlier.Destroys() && later.Destroys() {
				earlier, later = later, earlier
			}
			if earlier != nil && !members.waitsFor(earlier, later.Key, map[string]bool{}) {
				later.Follows = append(later.Follows, earlier.Key)
			}
		}
	}
}

func (members Members) waitsFor(m *Member, key string, seen map[string]bool) bool {
	if seen[m.Key] {
		return false
	}
	seen[m.Key] = true
	return m.Key == key || slices.ContainsFunc(m.predecessors(), func(next string) bool { return members.waitsFor(members.Find(next), key, seen) })
}
