package flow

import (
	"cmp"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

const closedReply = "This pull request is closed. Open another one to plan or apply."

// ForwardCommands answers the commands of an ended pull request. It returns those for its base
// branch's subject, which plans what the merge left unapplied.
func (st *State) ForwardCommands(commands []Command) (forwarded []remote.Command) {
	for _, c := range commands {
		if st.refuseInTrial(c) {
			continue
		}
		if c.Verb == remote.VerbApprove && st.MergedSubject() != "" {
			st.refuseCommand(c, "this pull request does not apply on merge. To approve the plans of its base branch, run `assize rollout approve ROLLOUT`.")
			continue
		}
		plain := (c.Verb == remote.VerbPlan || c.Verb == remote.VerbApply) && !c.Operation.HasOptions()
		if st.MergedSubject() == "" || c.login == "" || !plain {
			st.queueReply(st.describeClosed())
			continue
		}
		if st.resolveProject(&c) && st.resolveExclusions(&c) {
			c.Push = &remote.PushRequest{PullRequest: st.PullRequest.Number, Login: c.login, Written: c.written}
			forwarded = append(forwarded, c.Command)
		}
	}
	return forwarded
}

func (st *State) describeClosed() string {
	if st.MergedSubject() != "" {
		return "This pull request is closed. Only a plain `assize plan` or `assize apply` works here, for what the merge left unapplied. For anything else, open another one."
	}
	return closedReply
}

// MergedSubject returns the subject that plans what the pull request's merge has left unapplied,
// or "". In doubt it is the default branch's: a pull request that was never planned does not know that name.
func (st *State) MergedSubject() string {
	switch pr := st.PullRequest; {
	case !pr.Merged:
		return ""
	case st.DefaultBranch == "" || pr.Base == st.DefaultBranch:
		return v1.RolloutPush
	case pr.Base == st.EnvBase || (st.Rollout != nil && pr.Base == st.Rollout.EnvBranch.Name):
		return PushSubject(pr.Base)
	}
	return ""
}

// HandsOver reports whether a merged pull request has news for its base branch's subject: it has
// nothing left to do, or must wait.
func (st *State) HandsOver() bool {
	r := cmp.Or(st.Rollout, &remote.Rollout{})
	finished := !st.MergeApply && !r.Busy()
	return st.MergedSubject() != "" && (finished || r.Members.Waits())
}

// verbRecheck makes stacks pending on a branch again.
const verbRecheck = "recheck"

// SelectRechecks returns the commands for the base branch's subject that precede the release of stacks.
// That subject may have found the stacks up to date before the merged pull request's operation was applied.
func (st *State) SelectRechecks(released []string) (commands []remote.Command) {
	r := st.Rollout
	if r == nil || !r.Rules.OnMerge || st.MergedSubject() == "" {
		return nil
	}
	for _, key := range released {
		if m := r.Member(key); m != nil && departsFromCommit(m) && m.Operation.BaseCommit == "" {
			commands = append(commands, remote.Command{Verb: verbRecheck, Stacks: []string{key}})
		}
	}
	return commands
}
