package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// AddOperations gives each stack of a pull request's new rollout the operation that commands
// have requested for it, such as a destroy or an import.
func (st *State) AddOperations(r *hosted.Rollout) {
	for _, m := range r.Members {
		o := st.Operations[m.Key].Operation
		o.ForceUnlock = st.ForceUnlocks[m.Key]
		m.RequestOperation(o)
		warnOfRepeats(r, m, st.Operations[m.Key].Unknown, "comment: assize plan "+m.Key)
	}
}

// warnOfRepeats warns if a stack's plan uses -replace for resources that a failed apply may
// already have replaced. unknown are the addresses of those resources.
func warnOfRepeats(r *hosted.Rollout, m *hosted.Member, unknown []string, remedy string) {
	repeated := slices.DeleteFunc(slices.Clone(unknown), func(address string) bool {
		return m.Operation == nil || !slices.Contains(m.Operation.Replace, address)
	})
	if len(repeated) > 0 {
		r.Warn(problem.Notice{Stacks: []string{m.Key}, Message: "the plan of " + m.Key + " repeats -replace for " + stack.Abbreviate(repeated, 10) +
			", which a failed apply may have replaced already; to plan without it, " + remedy})
	}
}

// WithdrawImpossible withdraws, with a reply, each operation whose stack the new rollout can no longer plan, and reports whether
// it withdrew any. For the destroy of a stack that the pull request deletes, it records a commit that still has the stack.
func (st *State) WithdrawImpossible(r *hosted.Rollout) (withdrawn bool) {
	for _, key := range st.operationKeys() {
		o := st.Operations[key]
		present := r.Member(key) != nil
		removed := slices.ContainsFunc(r.Removed, func(s api.RemovedStack) bool { return r.CoversRemoved(s, key) })
		own := st.Stacks[key].Unmerged[st.PullRequest.Number]
		var reason, advice string
		switch {
		case present && o.BaseCommit != "":
			reason = "it is no longer deleted"
		case present:
		case st.otherBranchOf(r, key) != "":
			reason = "it is applied from the branch " + report.Code(st.otherBranchOf(r, key))
		case slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return m.MovedFrom == key }):
			reason = "another stack takes over its state"
		case o.Destroy && st.PullRequest.Merged && o.BaseCommit != "":
		case o.Destroy && removed:
			st.Requests.destroyFrom(key, cmp.Or(r.EnvBranch.Base, r.BaseCommit))
		case o.Destroyed: // the pull request both added and destroyed the stack, so nothing is left to plan
		// The stack exists only in an earlier commit of the pull request, so plan the destroy from that commit.
		case o.Destroy && own.Added && own.Commit != "":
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

// RequiredKeys returns the keys of the stacks that the pull request has applied and still holds,
// except for stacks that it destroys. The commit that is planned next must still contain them.
func (st *State) RequiredKeys(s hosted.Selection) []string {
	return slices.DeleteFunc(st.appliedStacks(), func(key string) bool { return s.OfDeleted || st.Operations[key].Destroy })
}

// SelectDeleted returns the selections that plan the destroys of deleted stacks: one
// selection for each earlier commit that still has such a stack.
func (st *State) SelectDeleted(r *hosted.Rollout) (all []hosted.Selection) {
	for _, key := range st.operationKeys() {
		commit := st.Operations[key].BaseCommit
		if commit != "" && !slices.ContainsFunc(all, func(s hosted.Selection) bool { return s.Commit == commit }) {
			// Select the rollout's other stacks too, to learn how they are ordered relative to the deleted stacks.
			all = append(all, hosted.Selection{Commit: commit, Trusted: r.BaseCommit, Named: slices.Concat(st.operationKeys(), r.Keys()),
				Fork: st.PullRequest.Fork && !st.PullRequest.Merged, EnvBranch: r.EnvBranch, OfDeleted: true})
		}
	}
	return all
}

// AddDeletedStacks adds the deleted stacks that are to be destroyed to the rollout r. It takes them from base, the
// rollout that the caller has resolved from one selection of [State.SelectDeleted].
func (st *State) AddDeletedStacks(r, base *hosted.Rollout) {
	deleted := slices.DeleteFunc(st.operationKeys(), func(key string) bool { return st.Operations[key].BaseCommit != base.Commit })
	r.AddDeletedStacks(base, deleted)
	if r.Error == "" {
		st.dropRemovalNotes(r)
	}
}

// dropRemovalNotes removes a rollout's warnings that a deleted stack's resources are left
// behind, for the deleted stacks that the pull request destroys.
func (st *State) dropRemovalNotes(r *hosted.Rollout) {
	r.SettleRemovals(func(s api.RemovedStack) bool {
		keys := slices.DeleteFunc(st.KnownKeys(), func(key string) bool { return !r.CoversRemoved(s, key) || st.otherBranchOf(r, key) != "" })
		return len(keys) > 0 && !slices.ContainsFunc(keys, func(key string) bool { return !st.Operations[key].DestroysAll() })
	})
}
