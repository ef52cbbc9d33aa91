package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// unappliedEdits are the imports and state removals that merged pull requests requested but did not apply, by stack key.
// Later plans on the same base branch must include them, or those plans would create or destroy the resources concerned.
type unappliedEdits map[string]api.Operation

// ObserveBaseBranch notes the unapplied work of the base branch that the pull request would apply along with its
// own changes: pending stacks, holds, imports and state removals. others are the merged pull requests.
func (st *State) ObserveBaseBranch(branch *Record, others []Contributor) {
	st.edits = unappliedEdits{}
	st.base = branch.Push
	for key, pending := range branch.Push.Pending {
		st.edits[key] = pending.Edits
	}

	st.ObserveHolds(branch, slices.DeleteFunc(slices.Clone(others), func(c Contributor) bool { return c.PullRequest.Base != st.PullRequest.Base }))

	// Update what the rollout inherits from the base branch's unapplied changes, because the rollout may have begun
	// before the server had processed that branch's newest commit.
	if st.Rollout != nil {
		st.forgetFinishedRenames()
		st.InheritPending(st.Rollout)
	}

	// Add the operations of the merged pull requests that the base branch's record has not taken over yet. That record
	// may lag behind, for example while the branch's own apply runs.
	for _, other := range others {
		pr := other.PullRequest
		mergedIntoBase := pr.Merged && pr.Base == st.PullRequest.Base
		if !mergedIntoBase || pr.Number == st.PullRequest.Number || slices.Contains(branch.Push.Merges, pr.Number) {
			continue
		}
		for key, o := range other.Operations {
			st.edits[key] = mergeStateEdits(st.edits[key], o.Operation)
		}
	}
}

// editsToInherit returns the imports and state removals of merged pull requests that concern a
// stack, and their digest. The digest is "" if the stack's plan must not include them, for example
// because the pull request is behind its base and may lack the configuration that they need.
func (st *State) editsToInherit(m *hosted.Member) (o api.Operation, digest string) {
	o = mergeStateEdits(st.edits[m.MovedFrom], st.edits[m.Key])
	inherits := !m.Linked && !m.Behind && !m.Destroys()
	if !o.EditsState() || !inherits {
		return o, ""
	}
	if digest = digestEdits(&o); digest == st.DeclinedEdits[m.Key] {
		return o, ""
	}
	return o, digest
}

// digestEdits returns a digest of an operation's imports and state removals, or "" if it has neither.
func digestEdits(o *api.Operation) string {
	if o == nil || !o.EditsState() {
		return ""
	}
	imports := slices.SortedFunc(slices.Values(o.Imports), func(a, b api.Import) int { return cmp.Compare(a.Address, b.Address) })
	return rollout.ShortDigest(rollout.Union(o.Remove, nil), imports)
}

// inheritEdits adds the imports and state removals that merged pull requests left unapplied
// to the stacks of a new rollout, with a warning.
func (st *State) inheritEdits(r *hosted.Rollout) {
	for _, m := range r.Members {
		inherited, digest := st.editsToInherit(m)
		if digest == "" {
			continue
		}
		var own api.Operation
		if m.Operation != nil {
			own = *m.Operation
		}
		own = mergeStateEdits(own, mergeStateEdits(inherited, own)) // if both import the same address, the pull request's own import wins
		r.InheritEdits(m, own, digest)
	}
}

// declineEdits handles assize reset for stacks that have inherited imports or state removals from
// merged pull requests. It plans them again without those edits, and reports whether any stack
// matched. It does nothing if a pattern also matches one of the pull request's own operations.
func (st *State) declineEdits(patterns []string) bool {
	own, _ := chooseKeys(st.operationKeys(), patterns)
	if st.Rollout == nil || len(patterns) == 0 || len(own) > 0 {
		return false
	}
	keys, _ := chooseKeys(st.Rollout.Keys(), patterns)
	keys = slices.DeleteFunc(keys, func(key string) bool { return st.Rollout.Member(key).InheritedEdits == "" })
	if len(keys) == 0 {
		return false
	}
	for _, key := range keys {
		st.Requests.declineEditsOf(st.Rollout.Member(key))
	}

	st.requestReplan()
	st.queueReply("Planning " + report.StackList(keys) + " without the imports and state removals of merged pull requests. " +
		"**The plan may now create or destroy those resources.** Earlier approvals do not cover that.")
	return true
}
