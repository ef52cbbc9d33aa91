package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file hands to the branches what a pull request has applied and then abandoned (docs/reference/default-branch.md#closed-pull-requests).

// listLeftovers returns the keys of the stacks that an ended pull request has applied without bringing its code to
// their branch, unless they have been handed over already.
func (st *State) listLeftovers() []string {
	if st.LeftoversReported {
		return nil
	}
	return slices.DeleteFunc(st.ownApplies(), st.isMergedFor)
}

// SelectLeftoverChecks returns the commands that make an ended pull request's leftovers pending, by the name of their
// branch's subject. They only lead to plans: nothing undoes the pull request by itself.
func (st *State) SelectLeftoverChecks() map[string][]hosted.Command {
	return st.addressBranches(hosted.Command{Verb: verbRecheck}, st.listLeftovers())
}

// verbReopened is the internal command that tells a branch that a pull request wants its leftovers again.
const verbReopened = "reopened"

// SelectReopenNotices is like [State.SelectLeftoverChecks], for a pull request that the forge now reports as pr.
// Call it before [State.ObservePullRequest].
func (st *State) SelectReopenNotices(pr forge.PullRequest) map[string][]hosted.Command {
	if !pr.Open || !st.LeftoversReported {
		return nil
	}
	return st.addressBranches(hosted.Command{Verb: verbReopened, Reopened: pr.Number}, st.ownApplies())
}

// addressBranches returns a copy of the command for each branch that applies some of the stacks.
func (st *State) addressBranches(c hosted.Command, stacks []string) map[string][]hosted.Command {
	rules := cmp.Or(st.Rollout, &hosted.Rollout{}).Rules
	keys := map[string][]string{}
	for _, key := range stacks {
		subject := PushSubject(rules.BranchOf(key, st.DefaultBranch))
		keys[subject] = append(keys[subject], key)
	}
	commands := map[string][]hosted.Command{}
	for subject, own := range keys {
		c.Stacks = own
		commands[subject] = []hosted.Command{c}
	}
	return commands
}

// observeReopen voids what users have said on the issues that would undo a pull request, because they took it to be closed.
func (is *Issues) observeReopen(number int, keys []string) {
	for _, x := range is.listActive() {
		if x.Number != 0 && x.hasAny(keys) {
			x.Ledger.VoidAll()
			x.queueReplies("**" + hosted.HolderName(number) + " is open again,** and these plans would undo it, so their approvals no longer count. " +
				"To keep its changes, merge it; this issue then closes by itself.")
		}
	}
}

// reportLeftovers says once what becomes of an ended pull request's applies.
func (st *State) reportLeftovers() {
	keys := st.listLeftovers()
	if len(keys) == 0 {
		return
	}
	st.LeftoversReported = true
	how := "Closed"
	keep := " To keep them, reopen and merge this pull request."
	if st.PullRequest.Merged {
		how = "Merged into another branch"
		keep = " To keep them, merge that branch."
	}
	reply := "**" + how + " after applying** " + report.StackList(keys) + ". The locks are released, and the changes stay in the infrastructure." + keep

	isNew := func(key string) bool { return st.Stacks[key].Unmerged[st.PullRequest.Number].Added }
	if slices.ContainsFunc(keys, func(key string) bool { return !isNew(key) }) {
		reply += "\n\nAssize now plans the branch of these stacks, and opens an issue if they differ from it. To undo the changes, get any approvals that the issue asks for, and comment `assize apply` there."
	}
	if added := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !isNew(key) }); len(added) > 0 && !st.PullRequest.Merged {
		reply += "\n\nOnly this pull request has the code of " + report.StackList(added) + ". To remove those resources, reopen it and comment `assize destroy STACK`."
	}
	st.queueReply(reply)
}

// NeedsStart reports whether a branch has work although it has never had a push, so that it has no commit to compare
// the next push with. The caller must then queue [StartCommand].
func (st *State) NeedsStart() bool {
	hasWork := len(st.Push.Pending)+len(st.Issues.All) > 0
	return st.Push.Scanned == "" && hasWork && !st.Repository.PlanOnly
}

// StartCommand returns the command that starts a branch from its commit at the repository's last poll. It must go
// through the branch's queue, because an earlier push may be waiting there.
func StartCommand(repository *Record, envBranch string) (_ hosted.Command, known bool) {
	tip := repository.Poller.Tip
	if envBranch != "" {
		tip = repository.BranchTips[envBranch]
	}
	return hosted.Command{Push: &hosted.PushRequest{Since: tip}}, tip != ""
}
