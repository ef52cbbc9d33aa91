package report

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
)

// DescribeRule returns a paragraph of Markdown about the decision of the approval rules, or "" for nil.
func DescribeRule(d *v1.RuleDecision) string {
	prose := func(text string) string { return Prose(page.Clip(text, 500)) }
	switch {
	case d == nil:
		return ""
	case d.Hold == v1.HoldApplyFailed && d.Outcome != v1.RuleApproved:
		return "The apply that the rule " + Code(d.Rule) + " started has failed. The rule does not repeat it, even after a rebase."
	case d.Outcome != v1.RuleApproved:
		return "The rule " + Code(d.Rule) + " does not approve this: " + prose(d.Reason) + "."
	case d.Hold == v1.HoldApplyFailed:
		return "**Approved** by the rule " + Code(d.Rule) + ", but " + d.HoldReason + "."
	case d.Hold != "":
		return "**Approved** by the rule " + Code(d.Rule) + ", which waits: " + prose(d.HoldReason) + "."
	}
	return "**Approved** by the rule " + Code(d.Rule) + "."
}
