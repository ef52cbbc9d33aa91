package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

// AddOperations gives the members of a pull request's new rollout their operations.
func (st *State) AddOperations(r *remote.Rollout) {
	for _, m := range r.Members {
		o := st.Operations[m.Key].Operation
		o.ForceUnlock = st.ForceUnlocks[m.Key]
		if len(o.Parts()) > 0 {
			m.Operation = &o
		}
		warnOfRepeats(r, m, st.Operations[m.Key].Unknown, "comment: assize plan "+m.Key)
	}
}

// warnOfRepeats names the replacements of a stack that a failed apply may have made already.
func warnOfRepeats(r *remote.Rollout, m *remote.Member, unknown []string, remedy string) {
	repeated := slices.DeleteFunc(slices.Clone(unknown), func(address string) bool {
		return m.Operation == nil || !slices.Contains(m.Operation.Replace, address)
	})
	if len(repeated) > 0 {
		r.Warn(problem.Notice{Stacks: []string{m.Key}, Message: "the plan of " + m.Key + " repeats -replace for " + stack.Abbreviate(repeated, 10) +
			", which a failed apply may have replaced already; to plan without it, " + remedy})
	}
}

// WithdrawImpossible ends the operations that no longer fit the commit, and reports whether
// there were any. It notes the base commit of the deleted stacks.
func (st *State) WithdrawImpossible(r *remote.Rollout) (withdrawn bool) {
	for _, key := range st.operationKeys() {
		o := st.Operations[key]
		present := r.Member(key) != nil
		removed := slices.ContainsFunc(r.Removed, func(s api.RemovedStack) bool { return coversRemoved(r, s, key) })
		own := st.Stacks[key].Unmerged[st.PullRequest.Number]
		var reason, advice string
		switch {
		case present && o.BaseCommit != "":
			reason = "it is no longer deleted"
		case present:
		case st.otherBranchOf(r, key) != "":
			reason = "it is applied from the branch " + report.Code(st.otherBranchOf(r, key))
		case slices.ContainsFunc(r.Members, func(m *remote.Member) bool { return m.MovedFrom == key }):
			reason = "another stack takes over its state"
		case o.Destroy && st.PullRequest.Merged && o.BaseCommit != "":
		case o.Destroy && removed:
			st.Requests.destroyFrom(key, cmp.Or(r.EnvBranch.Base, r.BaseCommit))
		case o.Destroyed: // this pull request added the stack too, so no commit is left to plan
		case o.Destroy && own.Added && own.Commit != "": // only an earlier commit of the pull request has the stack
			st.Requests.destroyFrom(key, own.Commit)
		default:
			reason = "this pull request does not have it"
			if o.Destroy {
				advice = " " + destroyDeletedAdvice
			}
		}
		if reason != "" {
			st.Requests.withdrawOperation(key)
			st.queueReply("**Withdrew** " + report.Operation(o.Operation) + " for " + report.Code(key) + ": " + reason + "." + advice)
			withdrawn = true
		} else if !present {
			r.Retract(rollout.NoMatch, key)
		}
	}
	return withdrawn
}

const destroyDeletedAdvice = "To destroy a stack that the default branch no longer has, restore its directory in a pull request, " +
	"comment `assize destroy STACK`, apply that, and delete the directory again."

// RequiredKeys returns the applied stacks that a commit must still contain.
func (st *State) RequiredKeys(s remote.Selection) []string {
	return slices.DeleteFunc(st.appliedStacks(), func(key string) bool { return s.OfDeleted || st.Operations[key].Destroy })
}

// SelectDeleted selects the stacks to destroy from the commits that still have them.
func (st *State) SelectDeleted(r *remote.Rollout) (all []remote.Selection) {
	for _, key := range st.operationKeys() {
		commit := st.Operations[key].BaseCommit
		if commit != "" && !slices.ContainsFunc(all, func(s remote.Selection) bool { return s.Commit == commit }) {
			// The other stacks are named too, to learn their order.
			all = append(all, remote.Selection{Commit: commit, Trusted: r.BaseCommit, Named: slices.Concat(st.operationKeys(), r.Keys()),
				Fork: st.PullRequest.Fork && !st.PullRequest.Merged, EnvBranch: r.EnvBranch, OfDeleted: true})
		}
	}
	return all
}

// AddDeletedStacks adds the stacks to destroy from base, a resolution of [State.SelectDeleted].
func (st *State) AddDeletedStacks(r, base *remote.Rollout) {
	deleted := slices.DeleteFunc(st.operationKeys(), func(key string) bool { return st.Operations[key].BaseCommit != base.Commit })
	if base.Error != "" {
		r.Fail("cannot plan the destroy of " + deleted[0] + " from the base commit: " + base.Error + "; to withdraw it, comment: assize reset " + deleted[0])
		return
	}
	changed := slices.Clone(r.Members)
	for _, key := range deleted {
		m := base.Member(key)
		if m == nil {
			r.Fail("the base commit has no stack " + key + "; comment: assize reset " + key)
			return
		}
		updateSharers(m, changed)
		m.Archive = base.Archive
		m.Behind = false // after the merge, the default branch is ahead by this deletion
		for _, kept := range r.Members {
			if was := base.Member(kept.Key); was != nil && was != kept && slices.Contains(was.After, key) {
				kept.After = append(kept.After, key)
			}
		}
		r.Members = append(r.Members, m)
	}
	r.Dropped = slices.DeleteFunc(r.Dropped, func(key string) bool { return slices.Contains(deleted, key) })
	st.dropRemovalNotes(r)
}

// dropRemovalNotes takes back the warnings that the resources of deleted stacks are left behind.
func (st *State) dropRemovalNotes(r *remote.Rollout) {
	r.Removed = slices.DeleteFunc(r.Removed, func(s api.RemovedStack) bool {
		keys := slices.DeleteFunc(st.KnownKeys(), func(key string) bool { return !coversRemoved(r, s, key) || st.otherBranchOf(r, key) != "" })
		if len(keys) == 0 || slices.ContainsFunc(keys, func(key string) bool { return !st.Operations[key].DestroysAll() }) {
			return false
		}
		r.Retract(stack.Moved, s.Key)
		return true
	})
}

// coversRemoved reports whether a key is a removed stack, or an instance of a removed directory.
func coversRemoved(r *remote.Rollout, gone api.RemovedStack, key string) bool {
	return key == gone.Key || (stack.Selects(gone.Key, key) && !slices.Contains(r.Replaced, gone.Key))
}

// updateSharers corrects the ties of a deleted stack, which are the base commit's, for the stacks that
// the change has added or given another state.
func updateSharers(deleted *remote.Member, changed []*remote.Member) {
	deleted.Ties.StateSharers = slices.Concat(deleted.Ties.StateSharers, deleted.Ties.PossibleSharers)
	deleted.Ties.PossibleSharers = nil
	for _, other := range changed {
		sharers := slices.DeleteFunc(deleted.Ties.StateSharers, func(key string) bool { return key == other.Key })
		if deleted.State.ID != "" && other.State.Address() == deleted.State.Address() {
			sharers = append(sharers, other.Key)
		}
		deleted.Ties.StateSharers = sharers
	}
}
