package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A CommandEffect is the work that remains after a user's command has been handled, and that needs I/O by the caller.
// At most one field is set.
type CommandEffect struct {
	// An apply command, which the caller passes to [State.DecideApply] once it has read the facts that the apply gate
	// needs.
	Apply  *Command
	Skip   *Command // a skip command, which the caller passes to [State.DecideSkip]
	Cancel *Command // a cancel command, which the caller passes to [State.DecideCancel]
	Unlock *Unlock
	// The stacks of an override command; the caller reads their runs, and passes the runs to [State.SelectOverrides].
	Override []*hosted.Member
	// The stack to force-unlock; the caller looks for its unfinished run, and passes that run to
	// [State.DecideForceUnlock].
	ForceUnlock *hosted.Member
}

// An Unlock asks the caller to release the pull request's locks on the stacks with these Keys.
type Unlock struct{ Keys, applied []string }

// RunCommand carries out a user's command as far as it can without I/O, and returns the work that is left to the
// caller.
func (st *State) RunCommand(c Command) (e CommandEffect) {
	switch r := st.Rollout; {
	case c.Verb == hosted.VerbHelp:
		st.queueReply(helpText(c.Err))
	case st.refuseInTrial(c), !st.resolveProject(&c), !st.resolveExclusions(&c):
	case c.Verb == hosted.VerbApply:
		e.Apply = &c
	case c.Verb == hosted.VerbCancel:
		e.Cancel = &c
	case r != nil && r.Status == v1.RolloutApplying && len(r.Blockers) > 0:
		st.refuseCommand(c, "an apply is in progress, and waits.\n\n"+report.GateRefusals(problem.Refusals(r.Blockers)))
	case r != nil && r.Status == v1.RolloutApplying:
		st.refuseCommand(c, "an apply is in progress. Wait for it to end, or comment `assize cancel`.")
	case c.Verb == hosted.VerbApprove:
		st.approveCommand(c)
	case c.Verb == hosted.VerbUnlock:
		st.Gate.holdRule(st.PullRequest.Head)
		e.Unlock = &Unlock{Keys: st.chooseAliased(st.HeldStacks(), c.Stacks), applied: st.chooseAliased(st.appliedStacks(), c.Stacks)}
	case len(c.Stacks) > requestedMax:
		st.refuseCommand(c, "name at most 100 stacks, or use a glob.")
	case len(c.Releases) > 0 && (len(c.Stacks) == 0 || c.Operation.HasOptions()):
		st.refuseCommand(c, "`--release` needs the stacks or an environment to promote the release to, and takes no plan options.")
	case c.Verb == hosted.VerbSkip:
		e.Skip = &c
	case c.Verb == hosted.VerbOverride:
		e.Override = st.overrideCommand(c)
	case c.Verb == hosted.VerbForceUnlock:
		e.ForceUnlock = st.forceUnlockCommand(c)
	case c.Verb == hosted.VerbReset:
		st.resetCommand(c)
	case c.Operation.HasOptions() || c.Operation.EditsState():
		st.operationCommand(c)
	default:
		st.planCommand(c)
	}
	return e
}

// RefuseUnevaluated replies that the apply commands of a failed pass are refused, and reports whether the pass
// had any. They are not retried, because a retry could start an apply long after the user asked for it.
func (st *State) RefuseUnevaluated(commands []Command) bool {
	if !slices.ContainsFunc(commands, func(c Command) bool { return c.Verb == hosted.VerbApply }) {
		return false
	}
	st.queueReply("**Apply refused:** the forge or the server could not be read, so the gate was not evaluated. Comment again later.")
	return true
}

// auditOf returns the unsaved audit entry of a command from a comment, so that the caller
// can amend it. For any other command it returns a dummy entry, which is not saved.
func (st *State) auditOf(c Command) *hosted.AuditedCommand {
	if c.login == "" || c.audit >= len(st.Audit) {
		return &hosted.AuditedCommand{}
	}
	return &st.Audit[c.audit]
}

// refuseCommand replies to a command that has no effect, and audits it as forbidden. reason is Markdown.
func (st *State) refuseCommand(c Command, reason string) {
	st.auditOf(c).Accepted = false
	st.queueReply("**Command refused:** " + reason)
}

// explainError returns an error and its hint as Markdown. It escapes both, because they can quote a user's comment.
func explainError(err error) string {
	text := report.Prose(err.Error())
	if hint := problem.Hint(err); hint != "" {
		text += " → " + report.Prose(hint)
	}
	return text
}

// ConfirmUnlock replies to an unlock command once its stacks are released.
func (st *State) ConfirmUnlock(u *Unlock) {
	keys := u.Keys
	applied := u.applied
	reply := "Unlocked " + report.StackList(keys) + "."
	// Warn about applied but unmerged stacks as they are unlocked, because the warning given when the pull request is
	// closed covers only the stacks that are still locked.
	if len(applied) > 0 && !st.PullRequest.Merged {
		reply += " **This pull request has applied** " + report.StackList(applied) + ". Unless it is merged first, the next apply of these stacks may revert the changes."
	}
	st.queueReply(reply)
	if r := st.Rollout; r != nil && r.Error != "" {
		outdate(st.Rollout, requested) // plan again, because the released lock may have caused the rollout's error
	}
}

// requestReplan makes this pass start a new rollout, because a maintainer has asked for new plans. Their result is the answer.
func (st *State) requestReplan() {
	st.Published.setAsked(true)
	st.replan()
}

// replan is [State.requestReplan] for a request that is no comment, and so needs no answer.
func (st *State) replan() {
	st.Requests.noteReplan(st.PullRequest.Head)
	outdate(st.Rollout, requested)
}

// KnownKeys returns the sorted keys of all stacks that the server knows: the default
// branch's stacks, and the stacks that any pull request has planned.
func (st *State) KnownKeys() []string { return slices.Sorted(maps.Keys(st.Stacks)) }

// projectKey returns the key of the stack that the Atlantis flags -p, -d and -w select. If only -w is
// given, it searches only the planned stacks, because every directory may have a workspace of that name.
func (st *State) projectKey(c Command) (string, error) {
	switch project := c.Project; {
	case len(c.Aliased) > 1:
		return "", problem.New(api.Invalid, "-p %s matches several stacks: %s", project.Name, stack.Abbreviate(c.Aliased, 10)).WithHint("name them by key instead")
	case len(c.Aliased) == 1:
		return c.Aliased[0], nil
	case project.Name+project.Directory == "" && st.Rollout != nil && len(st.Rollout.Members) > 0:
		return project.Key(st.Rollout.Keys())
	}
	return c.Project.Key(st.KnownKeys())
}

// resolveProject replaces a command's Atlantis flags (-p, -d and -w) with the key of the stack
// that they select. If they select no single stack, it refuses the command and reports false.
func (st *State) resolveProject(c *Command) bool {
	if c.Project == (hosted.Project{}) {
		return true
	}
	key, err := st.projectKey(*c)
	if err != nil {
		st.refuseCommand(*c, explainError(err))
		return false
	}
	c.Stacks = []string{key}
	st.auditOf(*c).Stacks = c.Stacks
	return true
}

// chooseKeys returns the keys that match at least one pattern, or all keys if there are no
// patterns. It also returns the patterns that match no key.
func chooseKeys(keys, patterns []string) (chosen, unknown []string) {
	unknown = slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return stack.Selects(pattern, key) })
	})
	return slices.DeleteFunc(keys, func(key string) bool {
		return len(patterns) > 0 && !slices.ContainsFunc(patterns, func(pattern string) bool { return stack.Selects(pattern, key) })
	}), unknown
}

// currentStacks returns the planned stacks that a command names. It refuses the command if
// there is no such stack, or if the plans are about to be replaced.
func (st *State) currentStacks(c Command) (keys []string, ok bool) {
	r := st.Rollout
	if !r.IsLive() || r.Head != st.PullRequest.Head {
		st.refuseCommand(c, "the plans are out of date. Comment again when the new ones are ready.")
		return nil, false
	}
	keys, unknown := chooseKeys(r.Keys(), c.Stacks)
	if len(unknown) > 0 {
		st.refuseCommand(c, "no planned stack matches "+report.StackList(unknown)+". To add a stack, comment `assize plan STACK`.")
	}
	return keys, len(unknown) == 0
}
