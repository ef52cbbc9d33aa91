package hosted

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

func countStacks(keys []string) string { return problem.Count(len(keys), "stack", "stacks") }

// Title names the rollout in the messages of its runs.
func (r *Rollout) Title() string {
	if r.PullRequest != nil {
		return fmt.Sprintf("Pull request %s#%d", r.RepositoryName, r.PullRequest.Number)
	}
	return fmt.Sprintf("Rollout of %s (%s)", r.RepositoryName, r.Kind)
}

// commands holds the phrases with which a verdict tells users how to request a plan and an apply. Both are
// empty for a rollout that is never applied.
type commands struct{ plan, apply string }

func (r *Rollout) listCommands() commands {
	switch r.Kind {
	case v1.RolloutPush:
		return commands{"run `assize rollout rerun " + r.ID + "`", "run `assize rollout apply " + r.ID + "`"}
	case v1.RolloutPullRequest:
		c := commands{"comment `assize plan`", "comment `assize apply`"}
		if open := !r.isMerged() && !r.Stale; open && r.Rules.OnMerge {
			c.apply = "merge to apply them"
			if r.NeedsFourEyes() {
				c.apply += "; `apply.four_eyes` needs someone other than the author or a pusher to merge"
			}
		} else if open && r.Rules.AutoMerge != "" {
			c.apply += " to apply and merge"
		}
		return c
	}
	return commands{}
}

// decideVerdict returns the summary of a rollout of any kind, and the user's next step. Neither contains text
// that a user wrote, except for keys that [hintKey] accepts.
func (r *Rollout) decideVerdict() (verdict, next string) {
	switch {
	case r.Status == v1.RolloutSuperseded:
		return "Superseded", ""
	case r.Status == v1.RolloutClosed && r.isMerged():
		return "Merged", ""
	case r.Status == v1.RolloutClosed:
		return "Closed", ""
	case r.Busy():
		return r.busyVerdict()
	case r.Status == v1.RolloutFailed:
		verdict, next = r.failureVerdict()
		if !r.Appliable() {
			next = ""
		}
		return verdict, next
	case r.Kind == v1.RolloutDrift:
		return countStacks(r.Keys(api.StackDrifted)) + " drifted", ""
	case len(r.Members) == 0 || (r.Appliable() && len(r.Unapplied()) == 0):
		return r.finishedVerdict()
	case !r.Appliable():
		return "Changes in " + countStacks(r.Unapplied()), ""
	}
	return r.applyVerdict()
}

// WithdrawAdvice ends the next step of an apply that waits, and that a comment can cancel.
const WithdrawAdvice = "To withdraw it, comment `assize cancel`."

func (r *Rollout) busyVerdict() (verdict, next string) {
	verdict, next = r.describeWork()
	if r.Kind != v1.RolloutPullRequest || r.Selected == nil || len(r.ListLastingWaits()) == 0 {
		return verdict, next
	}
	return verdict, cmp.Or(next, "The apply continues by itself once the obstacle below is removed.") + " " + WithdrawAdvice
}

func (r *Rollout) describeWork() (verdict, next string) {
	switch {
	case problem.HasNotice(r.Blockers, StackLocked) && r.Selected != nil:
		return "Waiting for a lock", "The apply continues by itself when the lock below is released."
	case problem.HasNotice(r.Blockers, RunsPaused) && r.Selected != nil:
		return "Waiting for the server's operator: the apply is paused", "The apply starts by itself when the pause ends, however late that is."
	case problem.HasNotice(r.Blockers, StackLocked):
		return "Waiting for a lock", "It continues when the lock below is released."
	case problem.HasNotice(r.Blockers, RunsPaused):
		return "Waiting for the server's operator", "It continues when runs are resumed."
	case slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Waiting != "" }):
		return "Waiting for an agent", "Check the agent pool; the notes below give the reason."
	case len(r.YieldsTo) > 0:
		return "Waiting to plan again after " + HolderName(r.YieldsTo[0]),
			"That pull request is approved for the same stacks, so this one waits for up to two minutes. To plan now, comment `assize plan`."
	case r.onlyWaits():
		return r.holdVerdict()
	case r.Status == v1.RolloutPlanning:
		return "Planning " + countStacks(r.Keys()), ""
	case r.Selected == nil:
		return "Stopping after the running applies", ""
	}
	return "Applying " + countStacks(r.Selected), ""
}

func (r *Rollout) failureVerdict() (verdict, next string) {
	plan := r.listCommands().plan
	retry := "Push a fix, or " + plan + " to try again."
	if r.isMerged() {
		retry = "Open a pull request with a fix, or " + plan + " to try again."
	}

	failed := r.Members.activeKeys(api.StackFailed)
	failedApplies := r.Members.matchingKeys(func(m *Member) bool { return m.FailedInApply() && !m.IsSkipped() })
	switch denied := r.Members.activeKeys(api.StackRefused); {
	case r.Error != "" && r.Kind == v1.RolloutPush:
		return "Not planned", retry
	case len(r.Diagnostics) > 0:
		return "Not planned", "Push a fix for the errors below."
	case r.Error != "":
		return "Not planned", "Resolve the blockers below."
	case len(r.Members.activeKeys(v1.StackUncertain)) > 0:
		return "An apply was interrupted", "Run `assize run recover` for it, then " + plan + "."
	case r.Members.failedAfterApplying():
		return "Applied " + countStacks(r.Keys(api.StackApplied, api.StackFailed)) + ", but a later step failed", "Follow the hint in the error. Then " + plan + " to continue."
	case r.Members.onlyCancelled() && len(denied) == 0:
		return "Cancelled in " + countStacks(failed), "To go on, " + plan + "."
	case len(failedApplies) > 0:
		return "The apply of " + countStacks(failedApplies) + " failed", retry + r.staleLockAdvice() + r.namedApplyAdvice()
	case len(denied) > 0:
		return r.describeDenial(denied), retry + r.Members.linkedOverrideAdvice() + r.namedApplyAdvice()
	case r.breaksPolicies():
		return "The changed policies fail", retry
	}
	if advice := r.AdviseOnMissingInputs(r.Members); advice != "" {
		retry = advice + " Then " + plan + "."
	}
	return "The plan of " + countStacks(failed) + " failed", retry + r.staleLockAdvice() + r.namedApplyAdvice()
}

// describeDenial returns the verdict for denied stacks, which names checks only if no policy has a part in it.
func (r *Rollout) describeDenial(keys []string) string {
	if slices.ContainsFunc(keys, func(key string) bool { return !r.Member(key).OnlyChecks }) {
		return "Policy denies " + countStacks(keys)
	}
	return "Checks deny " + countStacks(keys)
}

// failedAfterApplying reports whether stacks have failed, but only after a complete apply, as in a post-apply hook.
func (members Members) failedAfterApplying() bool {
	applied := members.matchingKeys(func(m *Member) bool { return m.Is(api.StackFailed) && m.Apply != nil && m.Apply.Complete })
	return len(applied) > 0 && len(applied) == len(members.activeKeys(api.StackFailed))
}

// onlyChecksBlock reports whether checks block a plan and no policy does. Advisory failures do not count.
func onlyChecksBlock(c *api.Composition) (only bool) {
	if c == nil {
		return false
	}
	for _, result := range c.Results {
		if result.Outcome == api.Passed || (result.Outcome == api.Failed && result.Enforcement == api.Advisory) {
			continue
		}
		if result.Engine != api.Checks {
			return false
		}
		only = true
	}
	return only
}

// namedApplyAdvice tells the user that the stacks which no failure blocks can be applied by name. It returns
// "" if no stack can.
func (r *Rollout) namedApplyAdvice() string {
	if r.Kind != v1.RolloutPullRequest || r.breaksPolicies() {
		return ""
	}
	if r.Rules.OnMerge && !r.PullRequest.Merged {
		return ""
	}
	failed := r.Members.matchingKeys(func(m *Member) bool { return m.hasFailed() && !m.IsSkipped() })
	if len(r.Members.withoutFollowers(r.Unapplied(), failed)) == 0 {
		return ""
	}
	return " Stacks that do not depend on a failed one can be applied by name: `assize apply STACK`."
}

// ApplyWarnings returns warnings about deferred stacks, and about other pull requests' changes that an apply would
// undo. Each warning starts with a space, so that it can follow the sentence that tells the user to apply.
func (members Members) ApplyWarnings() string { return members.deferralAdvice() + members.undoAdvice() }

// deferralAdvice warns that the apply will stop for a review of the deferred stacks. It returns "" if no stack is deferred.
func (members Members) deferralAdvice() string {
	deferred := members.activeKeys(api.StackDeferred)
	if len(deferred) == 0 {
		return ""
	}
	return " The apply stops for a review of " + problem.Count(len(deferred), "deferred stack", "deferred stacks") +
		", which can be planned only after the dependencies are applied."
}

// onlyOutdated reports whether the only work left for an apply is to repeat outdated plans that had no changes.
func (r *Rollout) onlyOutdated() bool {
	todo := r.Unapplied()
	return len(todo) > 0 && !slices.ContainsFunc(todo, func(key string) bool { return !r.Member(key).Is(api.StackUnchanged) })
}

func (r *Rollout) outdatedVerdict(apply string) (verdict, next string) {
	verdict = countStacks(r.Unapplied()) + " must be planned again"
	next = "A dependency was applied after the plans without changes were made. To confirm them, "
	if len(r.Blockers) > 0 {
		next += "resolve the blockers below, then "
	}
	return verdict, next + apply
}

// applyVerdict returns the verdict and the next step of a rollout that has stacks left to apply.
func (r *Rollout) applyVerdict() (verdict, next string) {
	apply := r.listCommands().apply + "." + r.Members.ApplyWarnings()
	todo := countStacks(r.Unapplied())
	next = "Review the plans, then " + apply
	awaitsReview := r.AwaitsReview()
	switch {
	case r.AwaitsRuleApply():
		next = "Assize applies the plans once nothing blocks them. To prevent that, comment `assize cancel`."
	case awaitsReview && r.awaitsOnlyChecks():
		next = "Review the plans and wait for the checks, then " + apply
	case awaitsReview:
		next = "Review and approve the plans, then " + apply
	case len(r.Blockers) > 0:
		next = "Resolve the blockers below, then " + apply
	}
	if problem.HasNotice(r.Notices, rollout.MayMove) {
		next = "Declare the move as the warning says, and push. Only to destroy the objects and create new ones, " + strings.ToLower(next[:1]) + next[1:]
	}

	denied := r.Members.listNeedingOverride()
	hold, afterHold := r.describeRuleHold()
	switch stopped := r.Members.matchingKeys(func(m *Member) bool { return m.Difference != "" && m.Is(api.StackPlanned) && !m.IsSkipped() }); {
	case len(denied) > 0:
		return r.describeDenial(denied) + ", unless overridden", "Fix the findings, or get an override. Once the blockers below are resolved, " + apply
	case len(stopped) > 0 && r.Member(stopped[0]).WasDeferred:
		return "Stopped: a deferred stack needs a review", "Review its plan, then " + apply
	case len(stopped) > 0:
		return "Stopped: a plan exceeds its preview", "Review the difference, then " + apply
	case r.onlyOutdated():
		return r.outdatedVerdict(apply)
	case r.Kind == v1.RolloutPush && len(r.Releases) > 0:
		return "Unapplied changes in " + todo, next + " That leaves out the held stacks; to promote a release, add `--release NUMBER`."
	case r.Kind == v1.RolloutPush:
		return "Unapplied changes in " + todo, next
	case hold != "":
		return "Changes in " + todo + hold, afterHold
	case len(r.Blockers) == 0 && r.IsPaused():
		return "Changes in " + todo, next
	case len(r.Blockers) == 0:
		return "Ready to apply " + todo, next + r.describeWaysOn()
	case awaitsReview && r.awaitsOnlyChecks():
		return "Changes in " + todo + ", waiting for checks", next
	case awaitsReview:
		return "Changes in " + todo + ", ready for review", next
	case r.isMerged():
		return "Merged with changes in " + todo + ", not ready to apply", next
	}
	return "Changes in " + todo + ", not ready to apply", next
}

// finishedVerdict returns the verdict and the next step of a rollout that has nothing left to apply.
func (r *Rollout) finishedVerdict() (verdict, next string) {
	const resolve = "Resolve the blockers below."
	switch blocked := r.Kind == v1.RolloutPullRequest && len(r.Blockers) > 0; {
	case blocked && r.Repair:
		return "Repairs the default branch, not ready to merge", resolve
	case blocked && len(r.Members) == 0 && !r.OnlyRemoves():
		return "Changes settings or policies, not ready to merge", resolve
	case blocked:
		return "Not ready to merge", resolve
	case r.Status == v1.RolloutApplied:
		return "Applied " + countStacks(r.Keys(api.StackApplied)) + r.describeEarlierApplies(), r.mergeAdvice()
	case r.Kind == v1.RolloutPush && len(r.Removed) > 0:
		return "Nothing to apply; removed stacks keep their resources", r.mergeAdvice()
	case r.Kind == v1.RolloutPush:
		return "Nothing to apply", r.mergeAdvice()
	case r.Repair && r.mergeAdvice() != "":
		return "Repairs the default branch", r.mergeAdvice()
	case r.showsOnlyRemoval():
		return r.removalVerdict(), r.mergeAdvice()
	case len(r.Members) == 0:
		return "No stacks to plan", ""
	case len(r.Members.SkippedKeys()) > 0:
		return "Nothing to apply", r.mergeAdvice()
	}
	return cmp.Or(r.Members.linkedVerdict(), "No changes"), r.mergeAdvice()
}

func (r *Rollout) mergeAdvice() string {
	tooLate := r.isMerged() && !r.Rules.OnMerge
	switch {
	case len(r.Releases) > 0 && !r.Retired() && slices.ContainsFunc(r.Members, (*Member).hasFailed):
		return "Push a fix for the held stacks, or run `assize rollout rerun " + r.ID + "`."
	case len(r.Releases) > 0 && !r.Retired():
		return "To promote a release, run `assize rollout apply " + r.ID + " --release NUMBER`."
	case r.Kind != v1.RolloutPullRequest || r.Stale || tooLate:
		return ""
	case r.isMerged():
		return r.ResumeAdvice()
	case r.MergesUnchanged() && !r.KeepOpen && r.HasRuleForUnchanged():
		return "Assize merges this pull request once nothing blocks it. To prevent that, comment `assize cancel`."
	case r.MergesUnchanged() && !r.KeepOpen:
		return "Assize merges this pull request once it is approved and meets the requirements of its stacks. You can also merge it yourself."
	case r.Rules.OnMerge || r.Rules.AutoMerge == "" || r.Status != v1.RolloutApplied:
		if len(r.ChangesRequestedBy) > 0 {
			return "Read the request for changes before you merge."
		}
		if r.Status != v1.RolloutApplied { // no apply has asked for an approval, but branch protection may
			return "Merge this pull request once it has any reviews that the forge requires."
		}
		return "Merge this pull request."
	case r.KeepOpen:
		return "Merge this pull request yourself: Assize leaves it open."
	case !OnlyUnchecked(r.Reviews):
		return "Assize merges this pull request only when it meets the review requirements of all its stacks. You can also merge it yourself."
	}
	return "Assize merges this pull request. You can also merge it yourself."
}

// undoAdvice names the pull requests whose unmerged changes an apply would undo.
func (members Members) undoAdvice() string {
	var names []string
	for _, m := range members {
		for _, number := range m.Undoes {
			if m.HasPlan() {
				names = rollout.Union(names, []string{HolderName(number)})
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " The plans undo or change what " + stack.Abbreviate(names, rollout.NamesMax) + " applied without being merged."
}

// describeEarlierApplies returns the end of a verdict, which counts the stacks that have no changes because an
// earlier rollout of the pull request applied them.
func (r *Rollout) describeEarlierApplies() string {
	earlier := r.Members.matchingKeys(func(m *Member) bool { return m.Is(api.StackUnchanged) && slices.Contains(r.AppliedBefore, m.Key) })
	if len(earlier) == 0 {
		return ""
	}
	return fmt.Sprintf(", and %d earlier", len(earlier))
}

// CheckStates returns the results of assize/plan and assize/apply (docs/reference/pull-requests.md#checks).
func (r *Rollout) CheckStates() (plan, apply forge.CheckState) {
	mergeApplies := r.Kind != v1.RolloutPullRequest || (r.Rules.OnMerge && !r.PullRequest.Merged)
	awaitsApply := len(r.Unapplied()) > 0 && !mergeApplies
	switch {
	case r.Status == v1.RolloutFailed:
		return forge.Failure, forge.Failure
	case r.Status == v1.RolloutPlanning || r.Stale || r.Retired():
		return forge.Pending, forge.Pending
	case r.HasFailure():
		return forge.Failure, forge.Failure
	case r.Busy() || len(r.Blockers) > 0 || awaitsApply:
		return forge.Success, forge.Pending
	}
	return forge.Success, forge.Success
}
