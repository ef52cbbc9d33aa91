package hosted

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
)

// This file describes a rollout to the approval rules (docs/reference/approval-rules.md).

// outlinedMax limits the changes and values in the plan summaries that one rollout keeps for approval rules, because a
// rollout is stored as one document.
const outlinedMax = 5000

// RuleFacts are what the server has read about a pull request because an approval rule concerns it.
type RuleFacts struct {
	Code approvalrule.Code `json:"code,omitzero"`
	Tip  string            `json:"tip,omitempty"` // the base branch's commit when Code was read; "" until then

	// NewDependent is the key of a stack that the change affects only because of the base branch's commits since the plans.
	NewDependent string `json:"new_dependent,omitempty"`

	Pushers approvalrule.Pushers `json:"pushers,omitzero"`
}

// SetCode stores the pull request's edits for the approval rules. If the edits have changed, it drops each stack's
// outline (the summary of its plan that the rules evaluate).
func (r *Rollout) SetCode(code approvalrule.Code, tip string) {
	if !reflect.DeepEqual(code, r.RuleFacts.Code) {
		for _, m := range r.Members {
			m.Outline = nil
			m.Outlined = ""
		}
	}
	r.RuleFacts.Code = code
	r.RuleFacts.Tip = tip
}

// ObserveNewDependent records the key of a stack that the base branch has made a dependent since the plans, or "".
func (r *Rollout) ObserveNewDependent(key string) { r.RuleFacts.NewDependent = key }

// ObserveBranchPushes records who has pushed to the pull request's branch, for the rules that name authors.
func (r *Rollout) ObserveBranchPushes(pushers approvalrule.Pushers) { r.RuleFacts.Pushers = pushers }

// ObserveRuleDecision records what the approval rules have decided. It is nil if no rule concerns the pull request.
// unmet is the number of the forge's requirements that the rule's apply waits for.
func (r *Rollout) ObserveRuleDecision(d *v1.RuleDecision, unmet int) {
	r.ApprovalRule = d
	r.RuleUnmet = unmet
}

// PrepareReplay keeps a replay of the approval rules from holding against a past rollout what its plans no longer tell.
func (r *Rollout) PrepareReplay() {
	for _, m := range r.Members {
		switch o := m.Outline; {
		case o == nil:
		case o.Obstacle == approvalrule.NoPlan:
			m.Outline = nil
		case o.HiddenRead == approvalrule.Untraced: // earlier releases did not trace plans for hidden reads and edits
			o.HiddenEdit = ""
			o.HiddenRead = ""
		}
	}
}

// ListUnoutlined returns the stacks whose latest plan has not been summarised for the approval rules yet.
func (members Members) ListUnoutlined() Members {
	return slices.DeleteFunc(slices.Clone(members), func(m *Member) bool {
		hasPlan := m.HasPlan() || m.Is(api.StackUnchanged, api.StackApplying, api.StackApplied)
		return !hasPlan || m.Linked || m.needsNoPlan() || m.Outlined == m.Run
	})
}

// needsNoPlan reports whether a stack was left unplanned because nothing that it reads has changed.
func (m *Member) needsNoPlan() bool {
	return m.Is(api.StackUnchanged) && m.SkipReason != "" && !m.HasEditedInput()
}

// SetOutline stores the summary of a stack's latest plan that the approval rules evaluate.
func (r *Rollout) SetOutline(m *Member, o approvalrule.Outline) {
	m.Outline = &o
	m.Outlined = m.Run
	size := 0
	for _, other := range r.Members {
		if other.Outline != nil {
			size += other.Outline.Size()
		}
	}
	if size > outlinedMax {
		m.Outline = &approvalrule.Outline{Obstacle: "the plans have too many changes"}
	}
}

// currentOutline returns the summary of the stack's plan that approval rules evaluate, or nil if the latest plan has no
// summary yet. While an apply plans the stack again, it returns the earlier plan's summary.
func (m *Member) currentOutline() *approvalrule.Outline {
	switch {
	case m.needsNoPlan():
		return &approvalrule.Outline{}
	case m.Outlined == m.Run, m.Is(v1.StackPlanning):
		return m.Outline
	}
	return nil
}

// DescribeChange collects from the rollout the facts about its pull request that the approval rules evaluate.
func (r *Rollout) DescribeChange() approvalrule.Change {
	c := approvalrule.Change{Author: r.PullRequest.Author, Pushers: r.RuleFacts.Pushers, Objectors: r.ChangesRequestedBy,
		AppliedBefore: len(r.AppliedBefore) > 0, Code: r.RuleFacts.Code}
	for _, gone := range r.Removed {
		c.Removed = append(c.Removed, gone.Key)
	}
	for _, m := range r.Members {
		s := r.DescribeStack(m)
		s.Edited = m.HasEditedInput()
		onlyRequested := slices.Equal(m.Reasons, []api.Reason{api.ReasonRequested})
		if s.Obstacle == "" && onlyRequested && s.Outline != nil && len(s.Outline.Changes) > 0 {
			s.Obstacle = approvalrule.Requested
		}
		if m.OutputChanges > 0 {
			s.UnplannedDependent = cmp.Or(r.FindUnplanned(Members{m}), r.RuleFacts.NewDependent)
		}
		c.Stacks = append(c.Stacks, s)
	}
	return c
}

// FindUnplanned searches the given stacks and their direct dependents for a stack that the rollout lacks. It returns
// that stack's key, or "".
func (r *Rollout) FindUnplanned(stacks Members) string {
	for _, m := range stacks {
		for _, d := range append([]Dependent{{Key: m.Key}}, m.Ties.Dependents...) {
			if r.Member(d.Key) == nil {
				return d.Key
			}
		}
	}
	return ""
}

// DescribeStack returns the facts about a stack that do not depend on why it is in the rollout.
func (r *Rollout) DescribeStack(m *Member) approvalrule.Stack {
	changesOutputs := func(key string) bool { return r.Member(key) != nil && r.Member(key).OutputChanges > 0 }
	s := approvalrule.Stack{Key: m.Key, Environment: m.Environment, HidesValues: m.SummaryOnly, Base: m.describeBasePlan(),
		Obstacle: m.findRuleObstacle(), Outline: m.currentOutline(), ReadsChangedOutputs: slices.ContainsFunc(m.After, changesOutputs)}
	if m.LeftOut && s.ReadsChangedOutputs {
		s.Obstacle = cmp.Or(s.Obstacle, approvalrule.Held)
	}
	return s
}

func (m *Member) findRuleObstacle() approvalrule.Obstacle {
	switch {
	case m.Linked:
		return approvalrule.Linked
	case m.Operation != nil, m.IsSkipped(), m.Narrowed, len(m.Promotes) > 0:
		return approvalrule.Operation
	case m.Added, m.MovedFrom != "", m.LeavesState:
		return approvalrule.Relocated
	case m.Is(api.StackRefused), m.NeedsOverride(), m.OnlySoft, len(m.Overridden) > 0:
		return approvalrule.Denied
	case m.hasFailed():
		return approvalrule.Failed
	case m.Is(api.StackDeferred), m.WasDeferred:
		return approvalrule.Deferred
	case len(m.Undoes) > 0:
		return approvalrule.Undoes
	case m.RenamedFrom != "":
		return approvalrule.Pending
	}
	return ""
}

// AuthorMayApply reports whether apply.allowed_teams lets a rule start the apply for the pull request's author.
func (r *Rollout) AuthorMayApply(people require.People) bool {
	return !slices.ContainsFunc(r.Members, func(m *Member) bool {
		return m.Requires.Unmet(require.Evidence{People: people, Requester: r.PullRequest.Author}).Team
	})
}

// AwaitsRuleApply reports whether an approval rule starts the apply of the remaining stacks once nothing blocks it.
func (r *Rollout) AwaitsRuleApply() bool {
	return r.ApprovalRule != nil && r.ApprovalRule.AutoApply && r.IsLive() && len(r.Unapplied()) > 0
}

// FindApproval returns the approval rule with an ID.
func (rules Rules) FindApproval(id string) (_ settings.ApprovalRule, found bool) {
	i := slices.IndexFunc(rules.Approval, func(rule settings.ApprovalRule) bool { return rule.ID == id })
	if i < 0 {
		return settings.ApprovalRule{}, false
	}
	return rules.Approval[i], true
}

// describeRuleHold returns the end of the verdict and the next step of plans that a rule would apply, but for the forge.
// Both are "" for any other plans.
func (r *Rollout) describeRuleHold() (verdict, next string) {
	if !r.AwaitsRuleApply() || len(r.Blockers) > 0 {
		return "", ""
	}
	switch r.ApprovalRule.Hold {
	case v1.HoldChecksPending:
		return ", waiting for checks", "Assize applies the plans once the required checks pass. To prevent that, comment `assize cancel`."
	case v1.HoldChecksFailed:
		return ", required checks failed", "Fix the checks, or run them again. Assize applies the plans once they pass."
	case v1.HoldUnmergeable:
		return ", not ready to merge", "Meet the forge's requirements for the merge. Assize applies the plans once they are met."
	}
	return "", ""
}

// HasRuleForUnchanged reports whether a rule approves the pull request, and accepts plans without changes.
func (r *Rollout) HasRuleForUnchanged() bool {
	if r.ApprovalRule == nil || r.ApprovalRule.Outcome != v1.RuleApproved {
		return false
	}
	rule, _ := r.Rules.FindApproval(r.ApprovalRule.Rule)
	return rule.Accepts(settings.NoChanges)
}
