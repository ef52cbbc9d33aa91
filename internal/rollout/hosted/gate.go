package hosted

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The layers of the pull request gate, in order (docs/reference/pull-requests.md#the-apply-gate).
const (
	LayerRequester = "requester"
	LayerReview    = "review"
	LayerPlan      = "plan"
	LayerCheck     = "check"
	LayerLock      = "lock"
)

type refusals []problem.Notice

// add appends a refusal that names no stack, and so is shown even to users who may not see all of the rollout's stacks.
func (all *refusals) add(layer, hint, format string, args ...any) {
	*all = append(*all, problem.Notice{What: layer, Message: fmt.Sprintf(format, args...), Hint: hint})
}

// addForStacks adds one refusal for any number of stacks.
func (all *refusals) addForStacks(keys []string, layer, message, hint string) {
	if len(keys) > 0 {
		*all = append(*all, listStacks(problem.Notice{What: layer, Summary: message, Hint: hint}, keys))
	}
}

// addFault is addForStacks for the plan layer. kind tells the refusal from the layer's others, whatever their wording.
func (all *refusals) addFault(keys []string, kind, message, hint string) {
	if len(keys) > 0 {
		*all = append(*all, listStacks(problem.Notice{What: LayerPlan, Subject: kind, Summary: message, Hint: hint}, keys))
	}
}

// addCoded is addForStacks for a refusal of the plan layer that other code must recognise.
func (all *refusals) addCoded(keys []string, code problem.NoticeCode, message, hint string) {
	if len(keys) > 0 {
		*all = append(*all, listStacks(problem.Notice{Code: code, What: LayerPlan, Summary: message, Hint: hint}, keys))
	}
}

// listStacks attaches the stacks to the notice n, whose message becomes its summary followed by the stacks' keys.
func listStacks(n problem.Notice, keys []string) problem.Notice {
	n.Stacks = keys
	n.Message = n.Summary + ": " + stack.Abbreviate(keys, 5)
	return n
}

// runRefusal turns a notice that blocks a stack's run into a refusal of the whole rollout.
func (r *Rollout) runRefusal(m *Member, b problem.Notice, takesComments bool) problem.Notice {
	summary := m.Key + ": " + b.Message
	n := problem.Notice{What: LayerCheck, Stacks: []string{m.Key}, Summary: summary, Message: summary + "; run: " + b.Hint, Action: b.Action}
	// A comment can resolve only a missing policy override, so offer no comment for other blockers.
	if b.What != "override" || !takesComments {
		return n
	}

	n.Summary = m.Key + ": " + cmp.Or(b.Summary, b.Message)
	n.Message = n.Summary
	command := "`assize override " + hintKey(m.Key) + " --reason TEXT`"
	n.Hint = "ask a maintainer of the stack to override it on the run's page or, once signed in to the server with this forge, to comment " + command
	// Name the policy owners only if the stack has policies from the repository, because they cannot override the
	// server's policy sets.
	if owners := r.Rules.PolicyOwners.Describe(); owners != "" && len(m.Policies) > 0 {
		n.Hint = "ask " + owners + " to comment " + command + "; a maintainer of the stack can also override it on the run's page"
	}
	return n
}

func failedCheck(c v1.NamedCheck) problem.Notice {
	return problem.Notice{What: LayerCheck, Stacks: []string{c.Key}, Message: "check " + c.Name + " failed for " + c.Key}
}

// StackRefusals evaluates the gate's plan, check and lock layers, which need no facts from the forge.
func (r *Rollout) StackRefusals() []problem.Notice { return r.StackRefusalsFor(r.Selected) }

// StackRefusalsFor is [Rollout.StackRefusals] for an apply of the selected stacks. Only the selected stacks
// and their dependencies can block such an apply.
func (r *Rollout) StackRefusalsFor(selected []string) []problem.Notice {
	return r.listStackRefusals(selected, r.Kind == v1.RolloutPullRequest)
}

// IssueStackRefusals is [Rollout.StackRefusalsFor] with the hints for the readers of a branch's issue.
func (r *Rollout) IssueStackRefusals(selected []string) []problem.Notice {
	return r.listStackRefusals(selected, true)
}

func (r *Rollout) listStackRefusals(selected []string, takesComments bool) []problem.Notice {
	needed := r.Members.Needed(selected)
	return slices.Concat(r.planRefusals(needed), r.holdRefusals(needed), r.ViolationRefusals(selected), r.checkRefusals(needed, takesComments), r.lockRefusals(needed))
}

func (r *Rollout) planRefusals(needed []*Member) (out refusals) {
	if r.Error != "" {
		out.add(LayerPlan, "", "%s", r.Error)
	}
	if name := r.Rules.Unconverted; name != "" && len(r.Unapplied()) > 0 {
		hint := "run `assize init`, and merge the `assize.yaml` that it writes"
		if r.Converts && r.Kind == v1.RolloutPullRequest {
			hint = "this pull request adds it, so comment `assize skip ** --reason setup` and merge; Assize then offers these plans under the new settings"
		}
		out.add(LayerPlan, hint, "%s has requirements that Assize would ignore, because the default branch has no assize.yaml", name)
	}
	if r.Stale {
		out.add(LayerPlan, "wait for the new plans", "the plans are out of date, because %s", cmp.Or(r.StaleCause, "their inputs have changed"))
	}
	out.addFault(keysOf(needed, func(m *Member) bool { return m.Unreadable }), "unreadable", "the configuration has errors in",
		"correct them, or list a directory that is no stack under `stacks.exclude` in `assize.yaml`")
	out.addFault(keysOf(needed, func(m *Member) bool { return m.Takeover != "" }), "takeover", "the repository may not take over the existing stack of",
		"ask a maintainer of that stack to run `assize repo takeover allow`, or list the directory under `stacks.exclude` in `assize.yaml`")
	failedPlans := keysOf(needed, func(m *Member) bool {
		hasOwnRefusal := m.Unreadable || m.Takeover != "" || m.FailedInApply() || m.IsCancelled()
		return m.Is(api.StackFailed, v1.StackUncertain) && !hasOwnRefusal
	})
	out.addCoded(failedPlans, RunFailed, "the last run failed", "plan again")
	out.addCoded(keysOf(needed, func(m *Member) bool { return m.FailedInApply() && !m.IsCancelled() }), RunFailed, "the last apply failed", "plan again to see what is left")
	out.addCoded(keysOf(needed, (*Member).IsCancelled), RunFailed, "the last run was cancelled", "plan again")
	isBehind := func(m *Member) bool { return m.Behind && !r.Members.IsUnchangedReader(m) }
	if r.HeadOnly {
		out.addFault(keysOf(needed, isBehind), "behind", "the branch is behind its base for", "merge or rebase onto "+cmp.Or(r.EnvBranch.Name, "the default branch"))
	} else { // skip locked stacks, which get a refusal of their own and are planned again when the lock is released
		out.addCoded(keysOf(needed, func(m *Member) bool { return m.LockedBy == 0 && isBehind(m) }), BaseChanged, "the base branch has changed", "wait for the new plans")
	}
	if len(r.Unapplied()) > 0 { // requirements and locks belong to a stack's key, so a state under two keys blocks every stack
		const taken = "another stack of the default branch has the state of"
		out.addFault(r.Members.matchingKeys(func(m *Member) bool { return m.MovedFrom != "" && m.Destroys() }), "destroys_shared", taken,
			"to withdraw the destroy, comment `assize reset`")
		out.addFault(r.Members.matchingKeys(func(m *Member) bool { return m.MovedFrom != "" && !m.Destroys() && !m.Renames }), "shared", taken,
			"give it its own state; for a rename, remove the former stack, name it under `moved` in the new one's `.assize.yaml`, "+
				"and give both keys the same policies and branch; to replace it, add the new stack before you remove the old one")
	}
	return out
}

func (r *Rollout) checkRefusals(needed []*Member, takesComments bool) (out refusals) {
	if r.breaksPolicies() {
		out.add(LayerCheck, "push a fix; reproduce it with `assize policy test`", "the policies of this commit do not compile or fail their tests")
	}
	const fixFindings = "fix the findings, or add an exception on the default branch; nobody can override them"
	denied := func(m *Member) bool { return m.Is(api.StackRefused) && !m.Unevaluated }
	out.addForStacks(keysOf(needed, func(m *Member) bool { return denied(m) && !m.OnlyChecks }), LayerCheck, "policy denies", fixFindings)
	out.addForStacks(keysOf(needed, func(m *Member) bool { return denied(m) && m.OnlyChecks }), LayerCheck, "checks deny", fixFindings)
	out.addForStacks(keysOf(needed, func(m *Member) bool { return m.Is(api.StackRefused) && m.Unevaluated }), LayerCheck,
		"a policy or check has an error", "resolve the error and plan again; no exception or override lifts it")
	for _, m := range needed {
		for _, b := range m.RunBlockers {
			out = append(out, r.runRefusal(m, b, takesComments))
		}
	}
	for _, c := range r.Checks {
		if c.Status == "fail" && slices.Contains(needed, r.Member(c.Key)) {
			out = append(out, failedCheck(c))
		}
	}
	return out
}

func (r *Rollout) lockRefusals(needed []*Member) (out refusals) {
	var holders []int
	for _, m := range needed {
		if m.LockedBy != 0 && !slices.Contains(holders, m.LockedBy) {
			holders = append(holders, m.LockedBy)
		}
	}
	for _, n := range holders {
		name := HolderName(n)
		if n == v1.HeldByDefaultBranch && r.EnvBranch.Name != "" {
			name = "the branch " + r.EnvBranch.Name
		}
		keys := keysOf(needed, func(m *Member) bool { return m.LockedBy == n })
		hint := r.subjectName() + " is queued, and is planned again when " + name + " releases them"
		// Only an open pull request keeps its locks until someone acts. Branches and applies on merge hold locks only
		// during an apply.
		if n != v1.HeldByDefaultBranch && !r.Rules.OnMerge {
			hint += ": merge or close it, or comment `assize unlock " + hintKeys(keys) + "` there"
		}
		out.addForStacks(keys, LayerLock, "locked by "+name, hint)
	}
	return out
}

// Lockable returns the stacks that an apply of the selected stacks locks: the stacks that the apply needs, and every other
// stack of the rollout that no other pull request holds, unless its listed environment is not applied. It leaves out the stacks that [Members.IsUnchangedReader] reports.
func (members Members) Lockable(selected []string) []*Member {
	needed := members.Needed(selected)
	applied := map[int]bool{0: true}
	for _, m := range needed {
		applied[m.EnvironmentOrder] = true
	}
	return slices.DeleteFunc(members.Needed(nil), func(m *Member) bool {
		unavailable := m.LockedBy != 0 || m.Unreadable || m.Takeover != "" || !applied[m.EnvironmentOrder]
		return members.IsUnchangedReader(m) || m.LeftOut || (unavailable && !slices.Contains(needed, m))
	})
}

// Locks returns the keys of [Members.Lockable], each with the unlock count that the stack must still have when it is
// locked. A renamed stack is locked under its former key until the merge, because other pull requests know it by that key.
func (r *Rollout) Locks(selected []string) map[string]int {
	unlocks := map[string]int{}
	for _, m := range r.Members.Lockable(selected) {
		if m.LocksFormer && !r.isMerged() {
			unlocks[m.MovedFrom] = m.FormerUnlocks
		} else {
			unlocks[m.Key] = m.Unlocks
		}
	}
	return unlocks
}

// StartRefusals returns the refusals that matter only when an apply of the selected stacks starts: another
// apply in progress, missing plans, and unselected dependencies that must be applied first.
func (r *Rollout) StartRefusals(selected []string) []problem.Notice {
	var out refusals
	if r.Status == v1.RolloutApplying {
		out.add(LayerLock, "wait for it to end", "an apply of %s is in progress", r.subjectName())
		return out
	}
	needed := r.Members.Needed(selected)
	steps := r.applySteps()
	if unplanned := keysOf(needed, func(m *Member) bool { return m.Is(v1.StackPending, v1.StackPlanning) }); len(unplanned) > 0 {
		summary := fmt.Sprintf("commit %.8s has no plan yet for", r.Commit)
		out = append(out, listStacks(problem.Notice{Code: PlansPending, What: LayerPlan, Summary: summary, Hint: "review the plans when they are ready"}, unplanned))
	}
	// The user must select even a dependency whose plan has no changes, if the apply of an earlier stack may change
	// that plan.
	changing := map[string]bool{}
	first := keysOf(needed, func(m *Member) bool {
		changing[m.Key] = steps.of(m) != rollout.Skip || slices.ContainsFunc(m.After, func(key string) bool { return changing[key] })
		return changing[m.Key] && !slices.Contains(selected, m.Key)
	})
	message, hint := "dependencies must be applied first", "name them too"
	if slices.ContainsFunc(needed, func(m *Member) bool { return len(m.Follows) > 0 }) {
		message = "dependencies and the stacks of after settings must be applied first"
	}
	if slices.ContainsFunc(needed, func(m *Member) bool { return slices.ContainsFunc(needed, m.precedes) }) {
		message = "dependencies and earlier environments must be applied first"
		if r.Kind == v1.RolloutPullRequest && !slices.ContainsFunc(needed, (*Member).Destroys) { // a skip would abandon a deleted stack
			hint += "; for a hotfix, first comment `assize skip --environment NAME --reason TEXT`"
		}
	}
	out.addFault(first, "order", message, hint)
	return out
}

// dependenciesOf returns the keys of the stacks that the selected stacks depend on or are ordered after,
// directly or indirectly.
func (members Members) dependenciesOf(selected []string) map[string]bool {
	needed := map[string]bool{}
	for _, m := range slices.Backward(members) {
		if needed[m.Key] || slices.Contains(selected, m.Key) {
			for _, key := range members.listPredecessors(m) {
				needed[key] = true
			}
		}
	}
	return needed
}
