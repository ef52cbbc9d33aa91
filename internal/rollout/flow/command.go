package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

// A CommandEffect is what a command asks of the driver. At most one field is set.
type CommandEffect struct {
	Apply       *Command // for [State.DecideApply], once the gate has its facts
	Skip        *Command // for [State.DecideSkip]
	Unlock      *Unlock
	Override    []*remote.Member // the stacks whose runs go to [State.SelectOverrides]
	ForceUnlock *remote.Member   // the stack whose live run goes to [State.DecideForceUnlock]
}

// An Unlock releases stacks.
type Unlock struct{ Keys, applied []string }

// RunCommand carries out a command as far as it can without the driver.
func (st *State) RunCommand(c Command) (e CommandEffect) {
	switch r := st.Rollout; {
	case c.Verb == remote.VerbHelp:
		st.queueReply(helpText(c.Err))
	case st.refuseInTrial(c), !st.resolveProject(&c), !st.resolveExclusions(&c):
	case c.Verb == remote.VerbApply:
		e.Apply = &c
	case r != nil && r.Status == v1.RolloutApplying && len(r.Blockers) > 0:
		st.refuseCommand(c, "an apply is in progress, and waits.\n\n"+report.GateRefusals(problem.Refusals(r.Blockers)))
	case r != nil && r.Status == v1.RolloutApplying:
		st.refuseCommand(c, "an apply is in progress. Wait for it to end.")
	case c.Verb == remote.VerbApprove:
		st.approveCommand(c)
	case c.Verb == remote.VerbUnlock:
		e.Unlock = &Unlock{Keys: st.chooseAliased(st.HeldStacks(), c.Stacks), applied: st.chooseAliased(st.appliedStacks(), c.Stacks)}
	case len(c.Stacks) > requestedMax:
		st.refuseCommand(c, "name at most 100 stacks, or use a glob.")
	case c.Verb == remote.VerbSkip:
		e.Skip = &c
	case c.Verb == remote.VerbOverride:
		e.Override = st.overrideCommand(c)
	case c.Verb == remote.VerbForceUnlock:
		e.ForceUnlock = st.forceUnlockCommand(c)
	case c.Verb == remote.VerbReset:
		st.resetCommand(c)
	case c.Operation.HasOptions() || c.Operation.EditsState():
		st.operationCommand(c)
	default:
		st.planCommand(c)
	}
	return e
}

// RefuseUnevaluated answers the applies of a pass that has failed, and reports whether it had any.
// Trying them again could apply long after they were asked for.
func (st *State) RefuseUnevaluated(commands []Command) bool {
	if !slices.ContainsFunc(commands, func(c Command) bool { return c.Verb == remote.VerbApply }) {
		return false
	}
	st.queueReply("**Apply refused:** the forge or the server could not be read, so the gate was not evaluated. Comment again later.")
	return true
}

// auditOf returns a comment's unsaved audit entry. For other commands, changes to the result are lost.
func (st *State) auditOf(c Command) *remote.AuditedCommand {
	if c.login == "" || c.audit >= len(st.Audit) {
		return &remote.AuditedCommand{}
	}
	return &st.Audit[c.audit]
}

// refuseCommand replies to a command that has no effect, and audits it as forbidden. reason is Markdown.
func (st *State) refuseCommand(c Command, reason string) {
	st.auditOf(c).Accepted = false
	st.queueReply("**Command refused:** " + reason)
}

// explainError returns an error and its hint in Markdown. Both can quote a comment.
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
	if len(applied) > 0 && !st.PullRequest.Merged { // without the lock, closing gives no such warning
		reply += " **This pull request has applied** " + report.StackList(applied) + ". Unless it is merged first, the next apply of these stacks may revert the changes."
	}
	st.queueReply(reply)
	if r := st.Rollout; r != nil && r.Error != "" {
		outdate(st.Rollout, requested) // the lock may have been the cause
	}
}

// requestReplan makes this pass start a new rollout, as a maintainer has asked for.
func (st *State) requestReplan() {
	st.Requests.noteReplan(st.PullRequest.Head)
	outdate(st.Rollout, requested)
}

// KnownKeys returns the stacks of the default branch and of all planned pull requests.
func (st *State) KnownKeys() []string { return slices.Sorted(maps.Keys(st.Stacks)) }

// projectKey looks for -w alone among the planned stacks, because every directory may have that workspace.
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

// resolveProject replaces the flags of Atlantis with a key, or refuses the command.
func (st *State) resolveProject(c *Command) bool {
	if c.Project == (remote.Project{}) {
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

// chooseKeys returns the keys that match a pattern, or all of them if there is none, and the
// patterns that match nothing.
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
