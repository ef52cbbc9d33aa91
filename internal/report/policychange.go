package report

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
)

// policyChangeMax is the size limit of the policy change section in a comment, in bytes.
const policyChangeMax = 12_000

// PolicyChangeSummary says how the proposed policies did, in words that contain no user text.
func PolicyChangeSummary(c v1.PolicyChange) string {
	if c.Error != "" {
		return "The policies of this commit do not compile or fail their tests."
	}
	text := fmt.Sprintf("Compiled %s and passed %s.", countPolicies(c.Policies), page.Plural(c.Tests, "test"))
	if c.Replayed > 0 {
		text += fmt.Sprintf(" Compared with the default branch's policies, the result differs for %d of %s.", len(c.Plans), page.Plural(c.Replayed, "recent plan"))
	}
	return strings.TrimSpace(text + " " + c.Note)
}

// PolicyChangeOutcome describes the effect of proposed policies on a recent plan.
func PolicyChangeOutcome(d api.Difference) string {
	switch d {
	case api.NewlyRefused:
		return "would be denied"
	case api.NewlyPassed:
		return "would no longer be denied"
	case api.NewlyErrored, api.Unjudged:
		return "could not be evaluated"
	case api.NewlyJudged:
		return "could be evaluated again"
	}
	return "would have other findings"
}

// PolicyChangeFindings returns a line of plain text for each added and removed finding.
func PolicyChangeFindings(p v1.PolicyChangePlan) (lines []string) {
	for _, f := range p.Added {
		lines = append(lines, "+ "+f)
	}
	for _, f := range p.Removed {
		lines = append(lines, "- "+f)
	}
	if p.Omitted > 0 {
		lines = append(lines, "and "+page.Plural(p.Omitted, "more finding"))
	}
	return lines
}

// FindingSubject returns a finding's level, policy and address.
func FindingSubject(f api.Finding) string {
	return page.Clip(strings.TrimSpace(levelLabel(f)+" "+strings.TrimPrefix(f.Policy, "./")+" "+f.Address), 300)
}

// PolicyChange returns a comment's section about proposed policies in Markdown, or "".
func PolicyChange(change *v1.PolicyChange) string {
	if change == nil {
		return ""
	}
	items := []string{"\n" + PolicyChangeSummary(*change) + "\n"}
	if change.Error != "" {
		items = append(items, "    "+strings.Join(page.Paragraphs(page.Clip(change.Error, 2000)), "\n    "))
	}
	for _, p := range change.Plans {
		item := "- " + Code(p.Key) + ": [its last plan](" + p.RunURL + ") " + PolicyChangeOutcome(p.Difference)
		for _, line := range PolicyChangeFindings(p) {
			item += "\n  - " + Code(line)
		}
		items = append(items, item)
	}
	var c comment
	c.writeSection("#### Proposed policies", policyChangeMax, items)
	return c.String()
}

// WritePolicyChange is [PolicyChange] for a terminal.
func WritePolicyChange(p *page.Page, change *v1.PolicyChange) {
	if change == nil {
		return
	}
	p.Line(0, PolicyChangeSummary(*change))
	if change.Error != "" {
		p.Line(2, page.Visible(change.Error))
	}
	for _, plan := range change.Plans {
		p.Line(2, page.Visible(plan.Key)+": its last plan "+PolicyChangeOutcome(plan.Difference))
		for _, line := range PolicyChangeFindings(plan) {
			p.Line(4, page.Visible(line))
		}
	}
}

func countPolicies(n int) string {
	if n == 1 {
		return "1 policy"
	}
	return fmt.Sprintf("%d policies", n)
}
