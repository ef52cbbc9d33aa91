package rollout

import (
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
)

func countStacks(keys []string) string { return problem.Count(len(keys), "stack", "stacks") }

// Title names the rollout in the messages of its runs.
func (r *Remote) Title() string {
	if r.PullRequest != nil {
		return fmt.Sprintf("Pull request %s#%d", r.RepositoryName, r.PullRequest.Number)
	}
	return fmt.Sprintf("Rollout of %s (%s)", r.RepositoryName, r.Kind)
}

// summaryText summarises the rollout in words that contain no user text.
func (r *Remote) summaryText() (verdict, next string) {
	retry := "Push a fix, or comment `assize plan` to try again."
	if r.Kind != v1.RolloutPullRequest {
		retry = ""
	}
	switch denied := r.Keys(api.StackRefused); {
	case r.Status == v1.RolloutSuperseded:
		return "Superseded", ""
	case r.Status == v1.RolloutClosed && r.PullRequest != nil && r.PullRequest.Merged:
		return "Merged", ""
	case r.Status == v1.RolloutClosed:
		return "Closed", ""
	case r.Busy() && slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Waiting != "" }):
		return "Waiting for an agent", "Check the agent pool; the notes below give the reason."
	case r.onlyWaits():
		return r.holdVerdict()
	case r.Status == v1.RolloutPlanning:
		return "Planning " + countStacks(r.Keys()), ""
	case r.Status == v1.RolloutApplying && r.Selected == nil:
		return "Stopping after the running applies", ""
	case r.Status == v1.RolloutApplying:
		return "Applying " + countStacks(r.Selected), ""
	case len(r.Diagnostics) > 0 && retry != "":
		return "Not planned", "Push a fix for the errors below."
	case r.Error != "" && retry != "":
		return "Not planned", "Resolve the blockers below."
	case r.Error != "":
		return "Not planned", ""
	case len(r.Keys(v1.StackUncertain)) > 0:
		return "An apply was interrupted", "Run `assize run recover` for it, then comment `assize plan`."
	case len(denied) > 0 && len(denied) == len(r.matchingKeys(func(m *Member) bool { return m.Is(api.StackRefused) && m.OnlyChecks })):
		return "Checks deny " + countStacks(denied), retry + r.linkedOverrideAdvice() + r.namedApplyAdvice()
	case len(denied) > 0:
		return "Policy denies " + countStacks(denied), retry + r.linkedOverrideAdvice() + r.namedApplyAdvice()
	case r.breaksPolicies():
		return "The changed policies fail", retry
	case r.Status == v1.RolloutFailed && r.failedAfterApplying():
		if retry != "" {
			retry = " Then comment `assize plan` to continue."
		}
		return "Applied " + countStacks(r.Keys(api.StackApplied, api.StackFailed)) + ", but a later step failed", "Follow the hint in the error." + retry
	case r.Status == v1.RolloutFailed:
		return countStacks(r.Keys(api.StackFailed)) + " failed", retry + r.staleLockAdvice() + r.namedApplyAdvice()
	case r.Kind == v1.RolloutDrift:
		return countStacks(r.Keys(api.StackDrifted)) + " drifted", ""
	case r.Repair && r.Kind == v1.RolloutPullRequest && len(r.Blockers) > 0:
		return "Repairs the default branch, not ready to merge", "Resolve the blockers below."
	case r.Repair && r.Kind == v1.RolloutPullRequest && !r.PullRequest.Merged:
		return "Repairs the default branch", "Merge this pull request."
	case len(r.Members) == 0 && r.proposesPolicies() && len(r.Blockers) > 0:
		return "Changes settings or policies, not ready to merge", "Resolve the blockers below."
	case len(r.Members) == 0:
		return "No stacks to plan", ""
	case r.Kind != v1.RolloutPullRequest:
		return "Changes in " + countStacks(r.Unapplied()), ""
	}
	return r.applyVerdict()
}

// failedAfterApplying reports whether stacks have failed, but only after a complete apply, as in a post-apply hook.
func (r *Remote) failedAfterApplying() bool {
	applied := r.matchingKeys(func(m *Member) bool { return m.Is(api.StackFailed) && m.Apply != nil && m.Apply.Complete })
	return len(applied) > 0 && len(applied) == len(r.Keys(api.StackFailed))
}

// onlyChecksBlock reports whether every mandatory result that did not pass is that of a check.
func onlyChecksBlock(c *api.Composition) (only bool) {
	if c == nil {
		return false
	}
	for _, result := range c.Results {
		if result.Outcome == api.Passed || result.Outcome == api.Failed && result.Enforcement == api.Advisory {
			continue
		}
		if result.Engine != api.Checks {
			return false
		}
		only = true
	}
	return only
}

// namedApplyAdvice points to the stacks that a failure does not block.
func (r *Remote) namedApplyAdvice() string {
	if r.Kind != v1.RolloutPullRequest || r.breaksPolicies() || r.Rules.OnMerge && !r.PullRequest.Merged {
		return ""
	}
	steps, blocked := r.applySteps(), map[string]bool{}
	for _, m := range r.Members {
		blocked[m.Key] = m.hasFailed() || slices.ContainsFunc(m.After, func(key string) bool { return blocked[key] })
		if !blocked[m.Key] && steps[m.Key] != Skip {
			return " Stacks that do not depend on a failed one can be applied by name: `assize apply STACK`."
		}
	}
	return ""
}

// deferralAdvice explains that more than one apply is needed.
func (r *Remote) deferralAdvice() string {
	deferred := r.Keys(api.StackDeferred)
	if len(deferred) == 0 {
		return ""
	}
	return " The apply stops for a review of " + problem.Count(len(deferred), "deferred stack", "deferred stacks") +
		", which can be planned only after the dependencies are applied."
}

// onlyOutdated reports whether all that an apply has left to do is to repeat plans without changes.
func (r *Remote) onlyOutdated() bool {
	todo := r.Unapplied()
	return len(todo) > 0 && !slices.ContainsFunc(todo, func(key string) bool { return !r.Member(key).Is(api.StackUnchanged) })
}

func (r *Remote) outdatedVerdict(apply string) (verdict, next string) {
	verdict = countStacks(r.Unapplied()) + " must be planned again"
	next = "A dependency was applied after the plans without changes were made. To confirm them, "
	if len(r.Blockers) > 0 {
		next += "resolve the blockers below, then "
	}
	return verdict, next + apply
}

func (r *Remote) applyVerdict() (verdict, next string) {
	apply, merge, todo := "comment `assize apply`.", "Merge this pull request.", r.Unapplied()
	if r.PullRequest.Merged || r.Stale {
		merge = ""
	} else if r.Rules.OnMerge {
		apply = "merge to apply them."
	} else if r.Rules.AutoMerge != "" {
		apply = "comment `assize apply` to apply and merge."
		if r.Status == v1.RolloutApplied && r.KeepOpen {
			merge = "Merge this pull request yourself: Assize leaves it open."
		} else if r.Status == v1.RolloutApplied && len(r.Reviews) > 0 {
			merge = "Assize merges this pull request only when it meets the review requirements of all its stacks. You can also merge it yourself."
		} else if r.Status == v1.RolloutApplied {
			merge = "Assize merges this pull request. You can also merge it yourself."
		}
	}
	stopped := r.matchingKeys(func(m *Member) bool { return m.Difference != "" && m.Is(api.StackPlanned) })
	apply += r.deferralAdvice()
	switch {
	case len(stopped) > 0 && r.Member(stopped[0]).WasDeferred:
		return "Stopped: a deferred stack needs a review", "Review its plan, then " + apply
	case len(stopped) > 0:
		return "Stopped: a plan exceeds its preview", "Review the difference, then " + apply
	case len(r.Blockers) > 0 && len(todo) == 0:
		return "Not ready to merge", "Resolve the blockers below."
	case r.onlyOutdated():
		return r.outdatedVerdict(apply)
	case len(r.Blockers) > 0 && r.isMerged():
		return "Merged with changes in " + countStacks(todo) + ", not ready to apply", "Resolve the blockers below, then " + apply
	case len(r.Blockers) > 0:
		return "Changes in " + countStacks(todo) + ", not ready to apply", "Resolve the blockers below, then " + apply
	case len(todo) > 0:
		return "Ready to apply " + countStacks(todo), "Review the plans, then " + apply
	case r.Status == v1.RolloutApplied:
		return "Applied " + countStacks(r.Keys(api.StackApplied)) + r.describeEarlierApplies(), merge
	case r.linkedVerdict() != "":
		return r.linkedVerdict(), merge
	}
	return "No changes", merge
}

// describeEarlierApplies counts the stacks that have no changes because the pull request has applied them.
func (r *Remote) describeEarlierApplies() string {
	earlier := r.matchingKeys(func(m *Member) bool { return m.Is(api.StackUnchanged) && slices.Contains(r.AppliedBefore, m.Key) })
	if len(earlier) == 0 {
		return ""
	}
	return fmt.Sprintf(", and %d earlier", len(earlier))
}

// CheckStates returns the results of assize/plan and assize/apply (docs/guides/pull-requests.md#checks).
func (r *Remote) CheckStates() (plan, apply forge.CheckState) {
	mergeApplies := r.Kind != v1.RolloutPullRequest || r.Rules.OnMerge && !r.PullRequest.Merged
	switch {
	case r.Status == v1.RolloutFailed:
		return forge.Failure, forge.Failure
	case r.Status == v1.RolloutPlanning || r.Stale || r.Retired():
		return forge.Pending, forge.Pending
	case r.Busy() || len(r.Blockers) > 0 || len(r.Unapplied()) > 0 && !mergeApplies:
		return forge.Success, forge.Pending
	}
	return forge.Success, forge.Success
}
