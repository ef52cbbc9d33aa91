package rollout

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/stack"
)

// Requirements are the default branch's conditions on a pull request for one stack.
type Requirements struct {
	Approvals    *int     `json:"approvals,omitempty"` // nil in older rollouts, where [Rules] has the count
	Mergeable    bool     `json:"mergeable,omitempty"`
	Checks       []string `json:"checks,omitempty"` // names or globs
	AllChecks    bool     `json:"all_checks,omitempty"`
	PlanApproval bool     `json:"plan_approval,omitempty"`
	PlanComment  bool     `json:"plan_comment,omitempty"`
	Branch       string   `json:"branch,omitempty"`       // the environment branch; "" for the default one
	CodeOwner    bool     `json:"code_owner,omitempty"`   // even if [Rules] no longer ask for one
	InvalidLine  string   `json:"invalid_line,omitempty"` // FILE:LINE of CODEOWNERS that may cover the stack

	ChecksWait time.Duration `json:"checks_wait,omitempty"` // of an apply, for unfinished checks

	// Secrets is set by the server, when the stack's plan would get a secret that is withheld until an approval.
	Secrets bool `json:"secrets,omitempty"`
}

// An EnvBranch is the environment branch of a rollout. The zero value is the default branch.
type EnvBranch struct {
	Name string `json:"name"`
	Tip  string `json:"tip"`
	Base string `json:"base"` // the commit that the change is compared with; Tip until the merge
}

// BaseBranch returns the branch that the rollout's stacks are applied from.
func (r *Remote) BaseBranch(defaultBranch string) string {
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

// Holds reports whether a stack's first plan waits for an approval or a comment.
func (r *Remote) Holds(m *Member) bool { return r.awaitsApproval(m) || r.awaitsComment(m) }

func (r *Remote) awaitsApproval(m *Member) bool {
	return r.Kind == v1.RolloutPullRequest && m.Is(v1.StackPending) && (m.Requires.PlanApproval || m.Requires.Secrets) && !r.PlanApproved
}

func (r *Remote) awaitsComment(m *Member) bool {
	return r.Kind == v1.RolloutPullRequest && m.Is(v1.StackPending) && m.Requires.PlanComment && !r.PlanRequested
}

// Held returns the keys of the stacks that [Remote.Holds] reports.
func (r *Remote) Held() []string { return r.matchingKeys(r.Holds) }

// onlyWaits reports whether no plan is running, and some wait for a person.
func (r *Remote) onlyWaits() bool {
	running := func(m *Member) bool { return m.isRunning() && !m.Undecided }
	return r.Status == v1.RolloutPlanning && len(r.Held()) > 0 && !slices.ContainsFunc(r.Members, running)
}

func (r *Remote) holdVerdict() (verdict, next string) {
	verdict = "Waiting to plan " + countStacks(r.Held())
	reason := ""
	if slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Requires.Secrets }) {
		reason = " Until the approval, sensitive variables and the states of other stacks are withheld."
	}
	switch {
	case !slices.ContainsFunc(r.Members, r.awaitsApproval):
		return verdict, "Comment `assize plan`."
	case !slices.ContainsFunc(r.Members, r.awaitsComment):
		return verdict, "Review the code and approve this commit." + reason
	}
	return verdict, "Review the code and approve this commit, then comment `assize plan`." + reason
}

// NeedsMergeStatus reports whether the gate depends on the forge's checks or branch protection.
func (r *Remote) NeedsMergeStatus() bool {
	return slices.ContainsFunc(r.Members, r.needsStatus)
}

// needsProtection is false for a pull request with on_merge, where the forge enforces its rules before
// the apply, and [Remote.BypassRefusals] checks that it has.
func (r *Remote) needsProtection(m *Member) bool {
	return m.Requires.Mergeable && (!r.Rules.OnMerge || r.Kind == v1.RolloutPush)
}

// isOwnCheck reports whether a check follows the rollout, so that the gate must not wait for it.
func isOwnCheck(name string) bool {
	return name == PlanCheck || name == ApplyCheck || strings.HasPrefix(name, StackCheckPrefix)
}

// MergeStatusRefusals applies apply.require_checks, require_all_checks and require_mergeable of the
// selected stacks, or of all if selected is nil.
func (r *Remote) MergeStatusRefusals(status forge.MergeStatus, selected []string) []problem.Notice {
	var patterns []string
	protected, all := false, false
	for _, m := range r.Members {
		if m.selectedBy(selected) {
			patterns, protected = append(patterns, m.Requires.Checks...), protected || r.needsProtection(m)
			all = all || m.Requires.AllChecks
		}
	}
	var others forge.MergeStatus
	for _, c := range status.Checks {
		if !isOwnCheck(c.Name) {
			c.Required = c.Required && protected || all && !strings.HasPrefix(c.Name, namedCheckPrefix)
			others.Checks = append(others.Checks, c)
		}
	}
	reported := len(others.Checks)
	for _, pattern := range slices.Compact(slices.Sorted(slices.Values(patterns))) {
		if !isOwnCheck(pattern) && !isNamedCheck(pattern) {
			others.Require(pattern, func(i int) bool {
				name := others.Checks[i].Name // a glob is not met by what Assize itself publishes
				return i < reported && forge.MatchCheck(pattern, name) && (name == pattern || !strings.HasPrefix(name, namedCheckPrefix))
			})
		}
	}
	byState := map[forge.CheckState][]string{}
	for _, c := range others.Checks {
		if c.Required {
			byState[c.State] = append(byState[c.State], c.Name)
		}
	}
	var out refusals
	failed, missing := r.unmetNamedChecks(selected)
	hint := "wait for them"
	var unreported []string
	for _, c := range others.Checks[reported:] {
		unreported = append(unreported, c.Name)
	}
	unreported = append(unreported, missing.names...)
	if len(unreported) > 0 {
		hint = "nothing has reported " + stack.Abbreviate(unreported, 3) + " yet: wait if its job is queued, and otherwise start it or correct apply.require_checks"
	}
	if len(missing.names) > 0 {
		hint += "; only `assize rollout check --name NAME` reports assize/NAME"
	}
	out.addForChecks(byState[forge.Failure], failed, problem.Notice{Summary: "required checks failed", Hint: "fix them, or run them again"})
	out.addForChecks(byState[forge.Pending], missing, problem.Notice{Code: ChecksPending, Summary: "required checks have not finished", Hint: hint})
	for _, rule := range status.Unmet {
		if protected {
			out.add(LayerReview, "meet that rule on the forge", "branch protection requires %s", rule)
		}
	}
	return out
}

func (m *Member) selectedBy(selected []string) bool {
	return !m.Linked && (selected == nil || slices.Contains(selected, m.Key))
}

// unmetChecks are named checks, with the keys of their stacks.
type unmetChecks struct{ names, keys []string }

func (u *unmetChecks) add(pattern, key string) {
	u.names = append(u.names, pattern+" for "+key)
	u.keys = slices.Compact(append(u.keys, key))
}

// addForChecks adds n for any number of checks.
func (all *refusals) addForChecks(onForge []string, named unmetChecks, n problem.Notice) {
	if names := slices.Concat(onForge, named.names); len(names) > 0 {
		n.What, n.Stacks, n.Message = LayerReview, named.keys, n.Summary+": "+stack.Abbreviate(names, 5)
		*all = append(*all, n)
	}
}

const namedCheckPrefix = "assize/"

// isNamedCheck reports whether a name or glob stands for results of `assize rollout check`.
func isNamedCheck(pattern string) bool {
	return strings.HasPrefix(pattern, namedCheckPrefix) && !isOwnCheck(pattern) && !strings.Contains(pattern, " ")
}

// unmetNamedChecks names the required named checks that a changed stack has failed or lacks. The
// forge's check of that name proves nothing: it covers all stacks, and anyone with write access can set it.
func (r *Remote) unmetNamedChecks(selected []string) (failed, missing unmetChecks) {
	byStack := map[string][]v1.NamedCheck{}
	for _, c := range r.Checks {
		byStack[c.Key] = append(byStack[c.Key], c)
	}
	for _, m := range r.Members {
		if !m.selectedBy(selected) || m.Is(api.StackUnchanged, api.StackApplied) {
			continue
		}
		for _, pattern := range m.Requires.Checks {
			if !isNamedCheck(pattern) {
				continue
			}
			matches := slices.DeleteFunc(slices.Clone(byStack[m.Key]), func(c v1.NamedCheck) bool { return !forge.MatchCheck(pattern, namedCheckPrefix+c.Name) })
			if len(matches) == 0 {
				missing.add(pattern, m.Key)
			} else if slices.ContainsFunc(matches, func(c v1.NamedCheck) bool { return c.Status == "fail" }) {
				failed.add(pattern, m.Key)
			}
		}
	}
	return failed, missing
}

// ChecksWait returns how long an apply of the selected stacks may wait instead of being refused:
// their longest apply.wait_for_checks if only unfinished checks refuse it, and otherwise 0.
func (r *Remote) ChecksWait(selected []string, refusals []problem.Notice) (wait time.Duration) {
	if len(refusals) != 1 || refusals[0].Code != ChecksPending {
		return 0
	}
	for _, m := range r.Members {
		if m.selectedBy(selected) {
			wait = max(wait, m.Requires.ChecksWait)
		}
	}
	return wait
}
