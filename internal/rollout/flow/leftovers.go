package flow

import (
	"cmp"
	"slices"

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
	rules := cmp.Or(st.Rollout, &hosted.Rollout{}).Rules
	keys := map[string][]string{}
	for _, key := range st.listLeftovers() {
		subject := PushSubject(rules.BranchOf(key, st.DefaultBranch))
		keys[subject] = append(keys[subject], key)
	}
	commands := map[string][]hosted.Command{}
	for subject, stacks := range keys {
		commands[subject] = []hosted.Command{{Verb: verbRecheck, Stacks: stacks}}
	}
	return commands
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
		reply += "\n\nAssize now plans the branch of these stacks, and opens an issue if they differ from it. To undo the changes, comment `assize apply` on that issue."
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
