package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// unappliedEdits are the imports and state removals that merged pull requests have left, by
// stack key. A plan of their base branch without them would create or destroy those resources.
type unappliedEdits map[string]api.Operation

// ObserveBaseBranch notes what a pull request would apply along with its own changes.
func (st *State) ObserveBaseBranch(branch *Record, others []Contributor) {
	st.edits = unappliedEdits{}
	st.basePending = branch.Push.Pending
	for key, pending := range branch.Push.Pending {
		st.edits[key] = pending.Edits
	}

	st.baseSkips = map[string]int{}
	for _, other := range others {
		for key := range other.Skips {
			if branch.Push.Pending[key] != nil && other.PullRequest.Number != st.PullRequest.Number {
				st.baseSkips[key] = max(st.baseSkips[key], other.PullRequest.Number)
			}
		}
	}

	if st.Rollout != nil { // the rollout may have been resolved before the branch's subject had read the tip
		st.InheritPending(st.Rollout)
	}

	// The branch's subject takes over a merge only later, such as after its own apply.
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

// editsToInherit returns the unapplied edits that a stack's plan must have, and their digest
// or "". A branch that is behind may lack the configuration that they need.
func (st *State) editsToInherit(m *remote.Member) (o api.Operation, digest string) {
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

// digestEdits identifies the imports and state removals of an operation; "" means none.
func digestEdits(o *api.Operation) string {
	if o == nil || !o.EditsState() {
		return ""
	}
	imports := slices.SortedFunc(slices.Values(o.Imports), func(a, b api.Import) int { return cmp.Compare(a.Address, b.Address) })
	return rollout.ShortDigest(rollout.Union(o.Remove, nil), imports)
}

// inheritEdits adds the unapplied edits to the operations of a new rollout.
func (st *State) inheritEdits(r *remote.Rollout) {
	for _, m := range r.Members {
		inherited, digest := st.editsToInherit(m)
		if digest == "" {
			continue
		}
		var own api.Operation
		if m.Operation != nil {
			own = *m.Operation
		}
		own = mergeStateEdits(own, mergeStateEdits(inherited, own)) // the pull request's own import of an address wins
		m.Operation = &own
		m.InheritedEdits = digest
		r.Warn(problem.Notice{Stacks: []string{m.Key}, Message: "the plan of " + m.Key + " includes the imports and state removals that a merged pull request left unapplied; " +
			"to plan without them, comment: assize reset " + m.Key})
	}
}

// declineEdits drops the inherited edits of the named stacks, and reports whether there were
// any. A reset that can mean one of the pull request's own operations never does.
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
