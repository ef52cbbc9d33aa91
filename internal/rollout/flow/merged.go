package flow

import (
	"cmp"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

const closedReply = "This pull request is closed. Open another one to plan or apply."

// ForwardCommands handles the commands on a closed or merged pull request. It returns the plain plan, apply and cancel
// commands of a merged pull request, which the caller queues for the base branch. It replies to all other commands.
func (st *State) ForwardCommands(commands []Command, users People) (forwarded []hosted.Command, _ error) {
	for _, c := range commands {
		if st.refuseInTrial(c) {
			continue
		}
		// The pull request was closed or merged while its own apply is still running, so cancel that apply.
		if c.Verb == hosted.VerbCancel && st.Rollout != nil && len(st.Rollout.Keys(api.StackApplying)) > 0 {
			if _, err := st.DecideCancel(c, nil, users); err != nil {
				return nil, err
			}
			continue
		}
		if c.Verb == hosted.VerbCancel && st.MergedSubject() != "" {
			c.Cancel = &hosted.PushRequest{PullRequest: st.PullRequest.Number, Login: c.login}
			forwarded = append(forwarded, c.Command)
			continue
		}
		if c.Verb == hosted.VerbApprove && st.MergedSubject() != "" {
			st.refuseCommand(c, "this pull request does not apply on merge. To approve the plans of its base branch, comment on its issue about unapplied changes, or run `assize rollout approve ROLLOUT`.")
			continue
		}
		plain := (c.Verb == hosted.VerbPlan || c.Verb == hosted.VerbApply) && !c.Operation.HasOptions()
		if st.MergedSubject() == "" || c.login == "" || !plain {
			st.queueReply(st.describeClosed(c))
			continue
		}
		if st.resolveProject(&c) && st.resolveExclusions(&c) {
			forwarded = append(forwarded, st.addressBranch(c))
		}
	}
	st.Inbox.ObserveDecided()
	return forwarded, nil
}

func (st *State) describeClosed(c Command) string {
	if st.MergedSubject() != "" && c.Operation.Destroy {
		return "This pull request is closed. Open another one for the destroy. " + destroyDeletedAdvice
	}
	if st.MergedSubject() != "" {
		return "This pull request is closed. Only a plain `assize plan` or `assize apply` works here, for what the merge left unapplied. For anything else, open another one."
	}
	return closedReply
}

// MergedSubject returns the name under which the server processes the branch that the pull request was merged into, or
// "" if there is none. That branch plans what the merge has left unapplied. A pull request that was never planned does
// not know the default branch's name, and is assumed to have been merged into the default branch.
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

// HandsOver reports whether a merged pull request must trigger the processing of its base branch. It must do so once it
// has nothing left to plan or apply, and also while its runs are held up.
func (st *State) HandsOver() bool {
	r := cmp.Or(st.Rollout, &hosted.Rollout{})
	finished := !st.MergeApply && !r.Busy()
	return st.MergedSubject() != "" && (finished || r.Members.Waits())
}

// verbRecheck is the internal command that makes a branch treat one of its stacks as unapplied (pending) again.
const verbRecheck = "recheck"

// SelectRechecks returns the commands that make the base branch plan stacks again, to be sent before those stacks are
// unlocked. They are needed after a merged pull request has applied an operation such as a destroy, because the branch
// may have found the stack up to date before that apply.
func (st *State) SelectRechecks(released []string) (commands []hosted.Command) {
	r := st.Rollout
	if r == nil || !r.Rules.OnMerge || st.MergedSubject() == "" {
		return nil
	}
	for _, key := range released {
		if m := r.Member(key); m != nil && departsFromCommit(m) && m.Operation.BaseCommit == "" {
			commands = append(commands, hosted.Command{Verb: verbRecheck, Stacks: []string{key}})
		}
	}
	return commands
}
