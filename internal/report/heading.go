package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// The symbols that begin a headline, so that a reader tells the verdicts apart before reading them
// (docs/reference/pull-request-comments.md#the-headline).
const (
	SymbolFailed  = "❌"
	SymbolBlocked = "⛔"
	SymbolWaiting = "⏳"
	SymbolLoss    = "⚠️"
	SymbolPlanned = "📋"
	SymbolDone    = "✅"
	SymbolEnded   = "⚪"
)

// Symbol returns the symbol of a rollout's verdict.
func Symbol(r v1.Rollout) string {
	left := slices.DeleteFunc(slices.Clone(r.Stacks), func(s v1.RolloutStack) bool {
		return s.Skip != nil || s.Status == api.StackApplied || s.Status == api.StackUnchanged
	})
	destroys := slices.ContainsFunc(left, func(s v1.RolloutStack) bool { return s.Summary != nil && s.Summary.Destroy > 0 })
	rule := r.ApprovalRule
	isJob := r.Status == "" // the report of a CI job has no status
	hasFailed := func(s v1.RolloutStack) bool { return s.Status == api.StackFailed || s.Status == api.StackRefused }
	switch {
	case r.Status == v1.RolloutClosed || r.Status == v1.RolloutSuperseded:
		return SymbolEnded
	case r.Status == v1.RolloutPlanning || r.Status == v1.RolloutApplying:
		return SymbolWaiting
	case r.Status == v1.RolloutFailed || (isJob && (len(r.Blockers) > 0 || slices.ContainsFunc(left, hasFailed))):
		return SymbolFailed
	case len(r.Blockers) > 0 || (rule != nil && rule.Hold != "" && rule.Hold != v1.HoldChecksPending):
		return SymbolBlocked
	case destroys || len(r.Removed) > 0 || (len(r.Risks) > 0 && (len(left) > 0 || (isJob && r.NextStep != ""))):
		return SymbolLoss
	case len(left) > 0:
		return SymbolPlanned
	}
	return SymbolDone
}

// RolloutHeading returns a rollout's [Opening] and its [CommitLine], for places that do not show the stacks.
func RolloutHeading(r v1.Rollout) string { return Opening(r) + "\n" + CommitLine(r) + "\n" }

// Opening returns a rollout's headline and its [Guidance] in Markdown.
func Opening(r v1.Rollout) string {
	return "### " + Symbol(r) + " Assize: " + Headline(r) + "\n" + Guidance(r)
}

// Guidance returns what follows a rollout's headline: the next step, its blockers, and what else concerns the whole rollout.
func Guidance(r v1.Rollout) string {
	var c comment
	if r.NextStep != "" {
		c.writeParagraph("**Next:** " + r.NextStep)
	}
	if len(r.Blockers) > 0 {
		var list comment
		list.writeSection("", 5000, refusalItems(r.Blockers))
		list.writeRefusalLinks(r.Blockers)
		c.writeParagraph(list.String())
	}
	if len(r.ChangesRequestedBy) > 0 && len(r.Blockers) == 0 { // else a blocker names them
		c.writeParagraph("**Changes requested** by " + StackList(r.ChangesRequestedBy) + ".")
	}
	c.writeParagraph(DescribeRule(r.ApprovalRule))
	if len(r.Stacks) > 1 {
		lines := RolloutTotals(r)
		if HeadlineCounts(r) != "" { // drop the last line of totals, because the headline already shows its counts
			lines = lines[:len(lines)-1]
		}
		for _, line := range lines {
			c.writeParagraph("**" + line + "**")
		}
		if r.Cost != nil {
			c.writeParagraph("**Monthly cost:** " + CostSummary(r.Cost))
		}
	}
	c.writeParagraph(describeEnvironments(r.Stacks))
	c.writeSection("#### Operations", 5000, operationItems(r.Stacks))
	return c.String()
}

// writeParagraph writes a text after an empty line, unless the text is empty.
func (c *comment) writeParagraph(text string) {
	if text = strings.TrimSpace(text); text != "" {
		c.WriteString("\n" + text + "\n")
	}
}

// CommitLine names the commits that a rollout has planned, and links to its page.
func CommitLine(r v1.Rollout) string {
	line := fmt.Sprintf("Commit `%.8s`", r.Commit)
	if r.MergedWith != "" {
		line += fmt.Sprintf(" merged with base `%.8s`", r.MergedWith)
	}
	if r.URL != "" {
		line += " · [Plans and logs](" + r.URL + ")"
	}
	return line
}
