package approvalrule

import (
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file decides whether the forge would let a change that a rule approves be merged. An apply without that merge
// leaves the change live, and its stacks locked.

// MergeFacts are what the forge says about the merge of a pull request's head.
type MergeFacts struct {
	Status  forge.MergeStatus
	Outlook *forge.MergeOutlook // nil if it was not read, as without apply.auto_merge
	Refusal error               // why the forge does not show these facts
}

// A Hold says why a rule does not start an apply that it approves. The zero value holds nothing.
type Hold struct {
	Kind   string // one of the holds of [v1.RuleDecision]
	Reason string
	Unmet  int // the number of the forge's requirements that the reason names
}

// CheckHold returns the hold that the forge's required checks cause. It ignores the checks that wait for the apply.
func (f MergeFacts) CheckHold() Hold {
	checks := require.UnmetProtectedChecks(f.Status.Checks)
	switch {
	case f.Refusal != nil:
		return Hold{Kind: v1.HoldUnmergeable, Reason: "cannot read the checks and branch protection: " + f.Refusal.Error()}
	case len(checks.Failed) > 0:
		return Hold{Kind: v1.HoldChecksFailed, Reason: "required checks failed: " + stack.Abbreviate(checks.Failed, 5)}
	case len(checks.Pending) > 0:
		return Hold{Kind: v1.HoldChecksPending, Reason: "required checks have not finished: " + stack.Abbreviate(checks.Pending, 5)}
	}
	return Hold{}
}

// FindHold returns why a rule must not start an apply. Waiting does not end a hold for the merge, so that hold comes
// before the one for unfinished checks.
func (f MergeFacts) FindHold(rule settings.ApprovalRule) Hold {
	hold := f.CheckHold()
	unmet := f.listUnmet(rule)
	if len(unmet) == 0 || (hold.Kind != "" && hold.Kind != v1.HoldChecksPending) {
		return hold
	}
	reason := "the merge could not follow, because the forge requires " + strings.Join(unmet, ", and ")
	switch {
	case !slices.Contains(unmet, f.Outlook.Approval):
	case rule.ForgeReview:
		reason += "; forge_review gives no approval, because " + f.Outlook.NoApproval
	default:
		reason += "; with forge_review, the rule can give one"
	}
	return Hold{Kind: v1.HoldUnmergeable, Reason: reason, Unmet: len(unmet)}
}

// listUnmet returns the forge's requirements for the merge that remain after any review that the rule supplies.
func (f MergeFacts) listUnmet(rule settings.ApprovalRule) []string {
	if f.Outlook == nil {
		return nil
	}
	return f.WithoutSupplied(rule, f.Outlook.Unmet)
}

// SuppliesReview reports whether the rule gives the one approval that the forge still requires.
func (f MergeFacts) SuppliesReview(rule settings.ApprovalRule) bool {
	return rule.ForgeReview && f.Outlook != nil && f.Outlook.Approval != "" && f.Outlook.NoApproval == ""
}

// WithoutSupplied returns unmet rules of branch protection without the one that the rule's own review will meet.
func (f MergeFacts) WithoutSupplied(rule settings.ApprovalRule, unmet []string) []string {
	return slices.DeleteFunc(slices.Clone(unmet), func(entry string) bool { return f.SuppliesReview(rule) && entry == f.Outlook.Approval })
}
