package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/page"
)

// This file groups and words a result in the same way for every format, so that formats cannot
// disagree.

// A section is one plan with all its results.
type section struct {
	plan     api.PlanCheck
	groups   []group // the worst first
	verdicts []api.Verdict
}

// A group holds all findings for one object. An empty address means the whole plan.
type group struct {
	address, deposed string
	findings         []api.Finding // denies, then warnings, then excepted
}

// A failure is one evaluation error. It closes the gate, so no format may leave one out
// (docs/reference/report.md#every-format).
type failure struct {
	plan, policy string // policy is "" if the error concerns the whole plan
	why, hint    string
}

// groupByPlan groups a result by plan. Items that name an unlisted plan get their own section
// (docs/reference/report.md#every-format).
func groupByPlan(c api.Check) []section {
	out := make([]section, 0, len(c.Plans))
	at := map[string]int{}
	for _, p := range c.Plans {
		if _, ok := at[p.Path]; !ok {
			at[p.Path] = len(out)
		}
		out = append(out, section{plan: p})
	}
	// If there is only one plan, a finding without a plan path belongs to that plan.
	find := func(path string) int {
		if _, ok := at[path]; !ok && path == "" && len(c.Plans) == 1 {
			return 0
		} else if !ok {
			at[path] = len(out)
			out = append(out, section{plan: api.PlanCheck{Path: path}})
		}
		return at[path]
	}
	for _, v := range c.Policies {
		i := find(v.Plan)
		out[i].verdicts = append(out[i].verdicts, v)
	}
	// An object is identified by address and deposed key: a deposed object repeats the current
	// one's address.
	type object struct {
		section          int
		address, deposed string
	}
	groups := map[object]int{}
	for _, f := range rankFindings(c.Findings) {
		o := object{find(f.Plan), f.Address, f.Deposed}
		s := &out[o.section]
		if _, ok := groups[o]; !ok {
			groups[o] = len(s.groups)
			s.groups = append(s.groups, group{address: f.Address, deposed: f.Deposed})
		}
		g := &s.groups[groups[o]]
		g.findings = append(g.findings, f)
	}
	return out
}

// groupByRule returns a section's findings, in the order of its objects.
func (s section) groupByRule() []RuleGroup {
	var findings []api.Finding
	for _, g := range s.groups {
		findings = append(findings, g.findings...)
	}
	return GroupByRule(findings)
}

// describeInvocations names the Terraform actions that a plan runs, or returns "". Every format
// shows it, because a policy about resources passes whatever an action does.
func describeInvocations(p api.PlanCheck) string {
	if p.Invocations == nil {
		return ""
	}
	return "the plan invokes " + page.Visible(strings.Join(*p.Invocations, ", "))
}

// maxIdleNotes is how many rules that selected nothing get a note each.
const maxIdleNotes = 3

// briefNotes returns a verdict's notes, condensed for display. In a large rule set most rules select
// nothing, and a line for each would bury the other notes.
func briefNotes(v api.Verdict) []string {
	others := WithoutIdleNotes(v).Notes
	if n := len(v.Notes) - len(others); n > maxIdleNotes {
		return append(others, fmt.Sprintf("%d of %d rules looked at nothing in this plan", n, len(v.Rules)))
	}
	return v.Notes
}

// WithoutIdleNotes drops the notes about rules that selected nothing. They help a policy's author,
// but whoever plans a change cannot act on them.
func WithoutIdleNotes(v api.Verdict) api.Verdict {
	idle := map[string]bool{}
	for _, r := range v.Rules {
		idle[policy.IdleNote(r.Rule)] = r.Matched == 0
	}
	v.Notes = slices.DeleteFunc(slices.Clone(v.Notes), func(note string) bool { return idle[note] })
	return v
}

// CoverageNotes returns the notes on what policies left unchecked, for output that omits their verdicts.
func CoverageNotes(verdicts []api.Verdict) (lines []string) {
	for _, v := range verdicts {
		for _, note := range WithoutIdleNotes(v).Notes {
			if !strings.HasPrefix(note, policy.StrictNotePrefix) {
				lines = append(lines, strings.TrimPrefix(v.Path, "./")+": "+note)
			}
		}
	}
	return lines
}

// noteLines returns the notes of a verdict, one per line.
func noteLines(v api.Verdict) string {
	if len(v.Notes) == 0 {
		return ""
	}
	return "note: " + strings.Join(briefNotes(v), "\nnote: ")
}

// rankFindings sorts findings without relying on the result's order, since a caller may have assembled
// it. Denies come first, then warnings, then excepted findings, each in policy order.
func rankFindings(findings []api.Finding) []api.Finding {
	return slices.SortedStableFunc(slices.Values(findings), func(a, b api.Finding) int { return policy.Rank(a) - policy.Rank(b) })
}

// levelLabel returns a finding's label in the human-readable formats.
func levelLabel(f api.Finding) string {
	return [...]string{labelDeny, "WARN", "EXCEPTED"}[policy.Rank(f)]
}

// ExceptionNote describes a finding's exception, or returns "".
func ExceptionNote(f api.Finding) string {
	if f.Exception == nil || !f.Excepted {
		return ""
	}
	return "excepted until " + f.Exception.Expires + " by " + f.Exception.Owner + ": " + f.Exception.Reason
}

// findingSubject names a finding's subject and its planned action, since a message matters more on a
// replacement than on an update.
func findingSubject(f api.Finding) string {
	at := cmp.Or(page.Visible(f.Address), generalSubject(f))
	if what := actionWords(f); what != "" {
		at += " (" + what + ")"
	}
	return at
}

// generalSubject names the subject of a finding without an address.
func generalSubject(f api.Finding) string {
	if f.Engine == api.Checks && len(f.Positions) > 0 {
		return "the code"
	}
	return "the plan"
}

// findingMessage returns a finding's text. In every format, the title is a prefix of the message.
func findingMessage(f api.Finding) string {
	if f.Title == "" {
		return f.Message
	}
	return f.Title + ": " + f.Message
}

// messageBeforePositions returns a finding's message without the position that a check repeats in it.
func messageBeforePositions(f api.Finding) string {
	if f.Engine == api.Checks && len(f.Positions) > 0 {
		return strings.TrimSuffix(findingMessage(f), " ("+f.Positions[0]+")")
	}
	return findingMessage(f)
}

// actionWords describes the planned action at a finding's address. Labels such as "replace (create
// before destroy)" lose their parentheses, because the result is itself parenthesised.
func actionWords(f api.Finding) string {
	words := strings.TrimSuffix(strings.Replace(f.Action, " (", ", ", 1), ")")
	if f.Deposed == "" {
		return page.Visible(words)
	}
	return strings.TrimPrefix(page.Visible(words+", deposed "+f.Deposed), ", ")
}

// listFailures lists the evaluation errors (docs/reference/report.md#every-format). It relies on outcomes, not on error
// texts: an outcome that is neither passed nor failed is an evaluation error, even without a message.
func listFailures(c api.Check) []failure {
	var out []failure
	for _, s := range groupByPlan(c) {
		n := len(out)
		if s.plan.Error != "" {
			out = append(out, failure{s.plan.Path, "", reasonOrDefault(s.plan.Error), s.plan.Hint})
		}
		for _, v := range s.verdicts {
			if !isConclusive(v.Outcome) {
				out = append(out, failure{s.plan.Path, v.Path, reasonOrDefault(v.Error), v.Hint})
			}
		}
		if len(out) == n && !isConclusive(s.plan.Outcome) {
			out = append(out, failure{plan: s.plan.Path, why: "no policy evaluated this plan"})
		}
	}
	if len(out) == 0 && !isConclusive(c.Outcome) {
		out = append(out, failure{why: "nothing was evaluated"})
	}
	return out
}

// effectiveOutcome returns a result's outcome, checked against its parts: a result with an unevaluated part
// is never shown as passed.
func effectiveOutcome(c api.Check) api.Outcome {
	if len(listFailures(c)) > 0 {
		return api.Errored
	}
	return c.Outcome
}

// isConclusive reports whether an outcome is passed or failed.
func isConclusive(o api.Outcome) bool { return o == api.Passed || o == api.Failed }

// reasonOrDefault ensures that a failure has a reason to print, since a line ending in a colon looks
// truncated.
func reasonOrDefault(why string) string {
	if strings.TrimSpace(why) == "" {
		return "no reason was given"
	}
	return why
}

// text describes an evaluation error and its subject. The reason is verbatim and may have several
// lines.
func (f failure) text() string {
	var parts []string
	if f.policy != "" {
		parts = append(parts, "policy "+page.Visible(f.policy))
	}
	if f.plan != "" {
		parts = append(parts, "plan "+page.Visible(f.plan))
	}
	return strings.TrimPrefix(strings.Join(parts, " on ")+": "+f.why, ": ")
}

// textWithHint returns the text with the hint below it.
func (f failure) textWithHint() string {
	if f.hint == "" {
		return f.text()
	}
	return f.text() + "\nhint: " + f.hint
}

// summaryLine returns the last line of a report and the first of a comment. It follows the outcome, not
// the counts: eight advisory denies are a pass, and one errored policy is not.
func summaryLine(c api.Check) string {
	c.Outcome = effectiveOutcome(c)
	counted := formatCounts(c)
	switch {
	case c.Outcome == api.Passed && counted == "":
		return "policy passed"
	case c.Outcome == api.Passed:
		return "policy passed: " + counted
	case c.Outcome == api.Failed && counted == "":
		return "policy failed"
	case c.Outcome == api.Failed && c.Counts.Deny == 0 && c.Counts.Warn > 0:
		return counted + ", and warnings fail this check"
	case c.Outcome == api.Failed && c.Counts.Deny > 0:
		return counted
	case c.Outcome == api.Failed:
		return "policy failed: " + counted
	case counted == "":
		return "could not evaluate"
	default:
		return "could not evaluate; so far " + counted
	}
}

// formatCounts lists the number of findings by level, omitting zeros.
func formatCounts(c api.Check) string {
	var parts []string
	if n := c.Counts.Deny; n > 0 && c.Outcome == api.Passed {
		parts = append(parts, page.Plural(n, "advisory violation"))
	} else if n > 0 {
		parts = append(parts, fmt.Sprintf("%d denied", n))
	}
	if n := c.Counts.Warn; n > 0 {
		parts = append(parts, page.Plural(n, "warning"))
	}
	if n := c.Counts.Excepted; n > 0 {
		parts = append(parts, fmt.Sprintf("%d excepted", n))
	}
	return strings.Join(parts, ", ")
}

// policyLabel returns a policy's name and short digest. A policy that could not be read has no digest.
func policyLabel(v api.Verdict) string {
	if v.Digest == "" {
		return page.Visible(v.Path)
	}
	return fmt.Sprintf("%s (sha256:%s)", page.Visible(v.Path), page.Visible(policy.Short(v.Digest)))
}

// verdictPrefix returns the prefix of a verdict's line.
func verdictPrefix(v api.Verdict) string {
	if v.Engine == api.Exceptions {
		return "Exceptions "
	}
	if v.Engine == api.Checks {
		return "Check "
	}
	return "Policy "
}

// describeResult describes a policy's outcome and enforcement, so that a reader can see why a violation
// does not block without knowing the configuration.
func describeResult(v api.Verdict) string {
	switch {
	case v.Engine == api.Exceptions && v.Outcome == api.Passed:
		return "are in force."
	case v.Engine == api.Exceptions:
		return "cannot be used: "
	case v.Outcome == api.Passed:
		return "is satisfied."
	case v.Outcome == api.Failed && v.Enforcement == api.Advisory:
		return "is violated (advisory: it does not block)."
	case v.Outcome == api.Failed && v.Enforcement == api.SoftMandatory:
		return "is violated (soft mandatory: an override can allow it)."
	case v.Outcome == api.Failed:
		return "is violated."
	default:
		return "could not evaluate: "
	}
}

// A weight determines which findings block an apply. Besides a finding's level, that depends on whether its policy is
// advisory and whether warnings fail the check.
type weight struct {
	advisory map[[2]string]bool // by plan and policy, whether every verdict of the policy is advisory
	warnings bool               // warnings fail this check
}

func weighPolicies(c api.Check) weight {
	w := weight{advisory: map[[2]string]bool{}}
	// A policy that is named twice is as strict as its strictest use.
	for _, v := range c.Policies {
		k := [2]string{v.Plan, v.Path}
		before, seen := w.advisory[k]
		w.advisory[k] = v.Enforcement == api.Advisory && (before || !seen)
	}
	w.warnings = c.Outcome == api.Failed && !slices.ContainsFunc(c.Findings, w.isBlocking)
	return w
}

// isBlocking reports whether a finding blocks the apply. A policy that is not listed is taken to be
// mandatory.
func (w weight) isBlocking(f api.Finding) bool {
	if f.Excepted {
		return false
	}
	if f.Level == api.Deny {
		return !w.advisory[[2]string{f.Plan, f.Policy}]
	}
	return w.warnings
}
