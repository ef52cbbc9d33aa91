package hosted

import (
	"cmp"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Inherit adds the requirements that a branch's unapplied changes put on the stack.
func (m *Member) Inherit(pending require.Set) {
	if m.Inherits.IsZero() && !pending.IsZero() {
		m.Uninherited = new(m.Requires)
	}
	m.Inherits = m.Inherits.Strictest(pending)
	m.Requires = m.Inherits.Strictest(m.Requires)
}

// An EnvBranch is the environment branch of a rollout. The zero value is the default branch.
type EnvBranch struct {
	Name string `json:"name"`
	Tip  string `json:"tip"`
	Base string `json:"base"` // the commit that the change is compared with; equal to Tip until the merge
}

// BaseBranch returns the branch that the rollout's stacks are applied from.
func (r *Rollout) BaseBranch(defaultBranch string) string {
	return cmp.Or(r.EnvBranch.Name, defaultBranch)
}

// BranchOf returns the first environment branch that lists a stack, or "" for the default branch.
func (rules Rules) BranchOf(key, defaultBranch string) string {
	for _, name := range rules.Branches {
		if slices.ContainsFunc(rules.BranchStacks[name], func(pattern string) bool { return stack.Selects(pattern, key) }) {
			if name == defaultBranch {
				return ""
			}
			return name
		}
	}
	return ""
}

// A PlanConsent says which of the conditions for a first plan the head commit meets.
type PlanConsent struct {
	Approved  bool
	Requested bool // a maintainer has commented assize plan
}

// AllowPlans lets the plans start that wait for the given consent. A consent lasts as long as the rollout.
func (r *Rollout) AllowPlans(c PlanConsent) {
	r.PlanApproved = r.PlanApproved || c.Approved
	r.PlanRequested = r.PlanRequested || c.Requested
}

// Holds reports whether a stack's first plan waits for an approval or a comment.
func (r *Rollout) Holds(m *Member) bool { return r.awaitsApproval(m) || r.awaitsComment(m) }

func (r *Rollout) awaitsApproval(m *Member) bool {
	lacksApproval := (m.Requires.PlanApproval || m.NeedsSecrets) && !r.PlanApproved
	return r.Kind == v1.RolloutPullRequest && m.Is(v1.StackPending) && lacksApproval
}

func (r *Rollout) awaitsComment(m *Member) bool {
	lacksComment := m.Requires.PlanComment && !r.PlanRequested
	return r.Kind == v1.RolloutPullRequest && m.Is(v1.StackPending) && lacksComment
}

// Held returns the keys of the stacks whose first plan waits for an approval or a comment.
func (r *Rollout) Held() []string { return r.Members.matchingKeys(r.Holds) }

// ListAwaitedConsents names what the held stacks wait for, each once. Nobody is asked to consent for a skipped stack.
func (r *Rollout) ListAwaitedConsents() (consents []string) {
	members := slices.DeleteFunc(slices.Clone(r.Members), (*Member).IsSkipped)
	if slices.ContainsFunc(members, r.awaitsApproval) {
		consents = append(consents, "plan_approval")
	}
	if slices.ContainsFunc(members, r.awaitsComment) {
		consents = append(consents, "plan_comment")
	}
	return consents
}

// onlyWaits reports whether no plan is running, and some stacks wait for an approval or a comment before they are planned.
func (r *Rollout) onlyWaits() bool {
	running := func(m *Member) bool { return m.isRunning() && !m.Undecided }
	return r.Status == v1.RolloutPlanning && len(r.Held()) > 0 && !slices.ContainsFunc(r.Members, running)
}

func (r *Rollout) holdVerdict() (verdict, next string) {
	verdict = "Waiting to plan " + countStacks(r.Held())
	reason := r.explainSecrets()
	switch {
	case !slices.ContainsFunc(r.Members, r.awaitsApproval):
		return verdict, "Comment `assize plan`."
	case !slices.ContainsFunc(r.Members, r.awaitsComment):
		return verdict, "Review the code and approve this commit." + reason
	}
	return verdict, "Review the code and approve this commit, then comment `assize plan`." + reason
}

// NeedsFourEyes reports whether apply.four_eyes is in force. If one stack requires the setting, it covers the whole rollout.
func (r *Rollout) NeedsFourEyes() bool {
	return r.Rules.Root.FourEyes || slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Requires.FourEyes })
}

// NeedsMergeStatus reports whether the gate depends on the forge's checks or branch protection.
func (r *Rollout) NeedsMergeStatus() bool {
	need := r.statusRequirements(nil)
	return need.Mergeable || need.NeedsChecks()
}

// combineRequirements returns the strictest requirements of the selected stacks, or of all for nil.
// It leaves out the code owners, whose lists grow with the rollout.
func (members Members) combineRequirements(selected []string) (all require.Set) {
	for _, m := range members {
		if m.selectedBy(selected) {
			all = all.Strictest(m.Requires)
			all.Owners = nil
		}
	}
	return all
}

// statusRequirements returns the combined requirements of the selected stacks. Code that is on the branch counts as
// mergeable. So does a pull request that is applied on merge: the forge enforces branch protection at the merge, and
// [Rollout.BypassRefusals] checks that the merge did not bypass it.
func (r *Rollout) statusRequirements(selected []string) require.Set {
	all := r.Members.combineRequirements(selected)
	if r.Rules.OnMerge || r.Kind == v1.RolloutPush {
		all.Mergeable = false
	}
	return all
}

// MergeStatusRefusals applies apply.require_checks, require_all_checks and require_mergeable of the
// selected stacks, or of all if selected is nil.
func (r *Rollout) MergeStatusRefusals(status forge.MergeStatus, selected []string) []problem.Notice {
	unmet := r.statusRequirements(selected).Unmet(require.Evidence{Status: &status})
	failed, missing := r.unmetNamedChecks(selected)

	hint := "wait for them"
	if unreported := slices.Concat(unmet.Checks.Unreported, missing.names); len(unreported) > 0 {
		hint = "nothing has reported " + stack.Abbreviate(unreported, 3) + " yet: wait if its job is queued, and otherwise start it or correct apply.require_checks"
	}
	if len(missing.names) > 0 {
		hint += "; only `assize rollout check --name NAME` reports assize/NAME"
	}
	var out refusals
	unfinished := slices.Concat(unmet.Checks.Pending, unmet.Checks.Unreported)
	out.addForChecks(unmet.Checks.Failed, failed, problem.Notice{Code: ChecksFailed, Summary: "required checks failed", Hint: "fix them, or run them again"})
	out.addForChecks(unfinished, missing, problem.Notice{Code: ChecksPending, Summary: "required checks have not finished", Hint: hint})
	for _, rule := range unmet.Protection {
		n := problem.Notice{Code: ProtectionUnmet, What: LayerReview, Subject: classifyProtection(rule),
			Message: "branch protection requires " + rule, Hint: "meet that rule on the forge"}
		if n.Subject == "" { // it may be a rule that nobody can meet before the apply, or that Assize cannot evaluate
			n.Hint += "; " + IgnoreProtectionHint
		}
		out = append(out, n)
	}
	return out
}

// IgnoreProtectionHint names the setting that turns the check of branch protection off.
const IgnoreProtectionHint = "to ignore branch protection, set `apply.require_mergeable: false` on the default branch"

// classifyProtection returns the subject of the notice about an unmet rule of branch protection, or "".
func classifyProtection(rule string) string {
	switch {
	case forge.AsksForApprovals(rule):
		return ForgeApprovals
	case rule == forge.OwnersRule:
		return ForgeOwners
	case rule == forge.NoObjectionRule:
		return ForgeObjections
	}
	return ""
}

func (m *Member) selectedBy(selected []string) bool {
	return !m.Linked && (selected == nil || slices.Contains(selected, m.Key))
}

// unmetChecks lists the required named checks that have not passed, and the keys of the stacks that they belong to.
type unmetChecks struct{ names, keys []string }

func (u *unmetChecks) add(patterns []string, key string) {
	for _, pattern := range patterns {
		u.names = append(u.names, pattern+" for "+key)
		u.keys = slices.Compact(append(u.keys, key))
	}
}

// addForChecks adds one refusal, based on n, that lists the unmet checks on the forge and the unmet named
// checks. It adds nothing if there are none.
func (all *refusals) addForChecks(onForge []string, named unmetChecks, n problem.Notice) {
	if names := slices.Concat(onForge, named.names); len(names) > 0 {
		n.What = LayerReview
		n.Stacks = named.keys
		n.Message = n.Summary + ": " + stack.Abbreviate(names, 5)
		*all = append(*all, n)
	}
}

// unmetNamedChecks returns the required checks of assize rollout check that have failed or are missing for a
// stack with changes.
func (r *Rollout) unmetNamedChecks(selected []string) (failed, missing unmetChecks) {
	byStack := map[string][]forge.CheckResult{}
	for _, c := range r.Checks {
		result := forge.CheckResult{Name: require.CheckPrefix + c.Name, State: forge.Success}
		if c.Status == "fail" {
			result.State = forge.Failure
		}
		byStack[c.Key] = append(byStack[c.Key], result)
	}

	for _, m := range r.Members {
		if m.selectedBy(selected) && !m.Is(api.StackUnchanged, api.StackApplied) {
			unmet := m.Requires.Unmet(require.Evidence{Named: byStack[m.Key]}).Named
			failed.add(unmet.Failed, m.Key)
			missing.add(unmet.Unreported, m.Key)
		}
	}
	return failed, missing
}

// ChecksWait returns how long an apply of the selected stacks may wait instead of being refused. If unfinished
// checks are the only refusal, that is the longest apply.wait_for_checks of those stacks. Otherwise it is 0.
func (members Members) ChecksWait(selected []string, refusals []problem.Notice) time.Duration {
	if len(refusals) != 1 || refusals[0].Code != ChecksPending {
		return 0
	}
	return members.combineRequirements(selected).ChecksWait
}
