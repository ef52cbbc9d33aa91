package report

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/manual"
)

// The limits of a comment. Apart from the two rune limits they are in bytes, because a byte count is
// never less than whatever GitHub counts.
const (
	// A comment holds 65,536 characters; a caller adds a marker and a link.
	commentMax  = 60_000
	policiesMax = 12_000 // so that 5,000 findings do not hide the list of policies
	notesMax    = 1_000  // bytes reserved for the title and the note about omitted entries

	messageMax = 1_000 // runes of one message; one finding must not hide the others
	nameMax    = 200   // runes of a rule name, an address or a path
	foldAfter  = 20    // a list of more entries than this, about one screen, is collapsed
)

// A header is the opening and closing text of a group of entries. It takes space once, and only if
// one of its entries is kept.
type header struct {
	open, shut string
	kept       bool
}

// An entry is one list item of a comment, which is kept or left out as a whole.
type entry struct {
	under []*header // the headers that the entry is nested under, outermost first
	text  string
	noun  string // its type, for counting omitted entries
	rank  int    // priority when not all entries fit
	kept  bool
}

// Markdown writes a result as one pull-request comment: the outcome first, at most 60,000 bytes,
// denies kept before warnings, and a note on omitted entries (docs/reference/report.md#formats).
//
// It has lists and no tables: a cell cannot hold arbitrary text, but a code span in a list can.
func Markdown(w io.Writer, c api.Check, o Options) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, "### %s %s\n", outcomeMark(effectiveOutcome(c)), summaryLine(c))
	findings := slices.Concat(failureEntries(c), findingEntries(c), quietEntries(c))
	policies := policyEntries(c)
	unused := pickEntries(policies, policiesMax)
	pickEntries(findings, commentMax-notesMax-policiesMax+unused)
	writeEntries(&b, findings)
	if left := leftOut(slices.Concat(findings, policies)); left != "" {
		fmt.Fprintf(&b, "\n**Left out: %s.** A comment has a limit; "+
			"`assize policy check` prints them all, as text or with `--format json`.\n", left)
	}
	writeEntries(&b, policies)
	_, err := io.WriteString(w, manual.SourceSite(o.Version).LinkMarkdown(b.String(), commentMax))
	return err
}

// outcomeMark returns the symbol that shows an outcome at a glance. An evaluation error has its own symbol, because it
// is fixed by a different person than a violation is.
func outcomeMark(o api.Outcome) string {
	switch o {
	case api.Passed:
		return "✅"
	case api.Failed:
		return "❌"
	}
	return "⚠️"
}

// leftOut counts the omitted entries by type.
func leftOut(all []*entry) string {
	n := map[string]int{}
	for _, e := range all {
		if !e.kept {
			n[e.noun]++
		}
	}
	var parts []string
	for _, noun := range []string{"failure", "finding", "plan", "verdict"} {
		if n[noun] > 0 {
			parts = append(parts, page.Plural(n[noun], noun))
		}
	}
	return strings.Join(parts, ", ")
}

// failureEntries returns an entry for each evaluation error. They rank before all findings, since an error may hide any
// number of findings.
func failureEntries(c api.Check) []*entry {
	title := &header{open: "\nCould not be evaluated:\n\n"}
	var out []*entry
	for _, f := range listFailures(c) {
		text := "- " + f.codeSpans() + codeSpan(f.why, messageMax) + "\n"
		if f.hint != "" {
			text += "  - hint: " + codeSpan(f.hint, messageMax) + "\n"
		}
		out = append(out, &entry{under: []*header{title}, text: text, noun: "failure", rank: -1})
	}
	return out
}

// codeSpans formats the subject of an evaluation error as code spans.
func (f failure) codeSpans() string {
	var parts []string
	if f.policy != "" {
		parts = append(parts, "policy "+codeSpan(f.policy, nameMax))
	}
	if f.plan != "" {
		parts = append(parts, "plan "+codeSpan(f.plan, nameMax))
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, " on ") + ": "
}

// findingEntries returns the list items for the findings of each plan. A rule with many findings gets one group, and
// the other findings are listed under their objects.
func findingEntries(c api.Check) []*entry {
	var out []*entry
	for _, s := range groupByPlan(c) {
		plan := &header{open: fmt.Sprintf("\n#### %s\n\n%s\n\n", codeSpan(s.plan.Path, nameMax), describePlan(s.plan))}
		if n := s.countFindings(); n > foldAfter {
			plan.open += fmt.Sprintf("<details open><summary>%s</summary>\n\n", page.Plural(n, "finding"))
			plan.shut = "\n</details>\n"
		}
		objects := map[[2]string]*header{}
		for _, g := range s.groups {
			objects[[2]string{g.address, g.deposed}] = &header{open: "- " + g.codeSpan() + "\n"}
		}
		var groups []*entry
		for _, g := range s.groupByRule() {
			if !g.IsSingle() {
				groups = append(groups, ruleEntries(plan, g)...)
				continue
			}
			f := g.Findings[0]
			at := objects[[2]string{f.Address, f.Deposed}]
			text := "  - " + markdownRule(f) + ": " + markdownMessage(f, g.Message) + markdownPositions(f.Positions) + markdownException(f) + "\n"
			out = append(out, &entry{under: []*header{plan, at}, text: text, noun: "finding", rank: policy.Rank(f)})
		}
		slices.SortStableFunc(groups, func(a, b *entry) int { return a.rank - b.rank })
		out = append(out, groups...)
	}
	return out
}

// ruleEntries returns the list items for a group's findings, nested below their rule. A long list is folded.
func ruleEntries(plan *header, g RuleGroup) (out []*entry) {
	first := g.Findings[0]
	shared := g.sharedPositions()
	count := page.Plural(len(g.Findings), "finding")
	rule := &header{open: "- " + markdownRule(first) + ", " + count}
	if g.Message != "" {
		rule.open += ": " + markdownMessage(first, g.Message)
	}
	rule.open += markdownPositions(shared) + markdownException(first) + "\n"
	if len(g.Findings) > foldAfter {
		rule.open += "\n  <details><summary>" + count + "</summary>\n\n"
		rule.shut = "\n  </details>\n\n"
	}

	for i, f := range g.Findings {
		text := "  - " + group{address: f.Address, findings: []api.Finding{f}}.codeSpan()
		if g.Details[i] != "" {
			text += ": " + markdownMessage(f, g.Details[i])
		}
		text += markdownPositions(otherPositions(f, shared)) + "\n"
		out = append(out, &entry{under: []*header{plan, rule}, text: text, noun: "finding", rank: policy.Rank(f)})
	}
	return out
}

// quietEntries returns the plans without findings. Unreadable plans are listed with the failures.
func quietEntries(c api.Check) []*entry {
	var out []*entry
	title := &header{open: "\nPlans without a finding:\n\n"}
	for _, s := range groupByPlan(c) {
		if len(s.groups) == 0 && s.plan.Error == "" {
			text := "- " + codeSpan(s.plan.Path, nameMax) + ": " + describePlan(s.plan) + "\n"
			out = append(out, &entry{under: []*header{title}, text: text, noun: "plan", rank: 3})
		}
	}
	return out
}

func (s section) countFindings() (n int) {
	for _, g := range s.groups {
		n += len(g.findings)
	}
	return n
}

// codeSpan names the object that a group is about.
func (g group) codeSpan() string {
	at := "the plan"
	if !slices.ContainsFunc(g.findings, func(f api.Finding) bool { return generalSubject(f) == at }) {
		at = generalSubject(g.findings[0])
	}
	if g.address != "" {
		at = codeSpan(g.address, nameMax)
	}
	if what := actionWords(g.findings[0]); what != "" {
		at += " " + codeSpan(what, nameMax)
	}
	return at
}

func markdownRule(f api.Finding) string {
	return "**" + levelLabel(f) + "** " + codeSpan(f.RuleName(), nameMax)
}

func markdownMessage(f api.Finding, text string) string {
	return codeSpan(JoinOutput(f.Engine, text), messageMax)
}

// markdownPositions formats at most five positions, which mainly help the policy's author.
func markdownPositions(positions []string) (text string) {
	for i, at := range positions {
		if i == 5 {
			return text + ", ..."
		}
		text += [...]string{" at ", ", "}[min(i, 1)] + codeSpan(at, nameMax)
	}
	return text
}

func markdownException(f api.Finding) string {
	if why := ExceptionNote(f); why != "" {
		return "; " + codeSpan(why, messageMax)
	}
	return ""
}

// describePlan summarises a plan's changes and its outcome.
func describePlan(p api.PlanCheck) string {
	if !isConclusive(p.Outcome) {
		return "could not be evaluated"
	}
	text := fmt.Sprintf("%s (%s)", page.Tally(p.Summary), p.Outcome)
	if p.Invocations != nil {
		text += "; invokes " + codeSpan(strings.Join(*p.Invocations, ", "), messageMax)
	}
	return text
}

// policyEntries lists the evaluated policies by digest, since a comment outlives a policy version.
// Passing policies are omitted first.
func policyEntries(c api.Check) []*entry {
	title := &header{open: "\nPolicies:\n\n"}
	if len(c.Policies) > foldAfter {
		title = &header{
			open: fmt.Sprintf("\n<details><summary>%d policies evaluated</summary>\n\n", len(c.Policies)),
			shut: "\n</details>\n",
		}
	}
	var out []*entry
	for _, v := range c.Policies {
		text := "- " + codeSpan(policyLabel(v), nameMax) + " "
		if v.Engine == api.Exceptions {
			text = "- exceptions " + codeSpan(policyLabel(v), nameMax) + " "
		}
		if len(c.Plans) > 1 {
			text += "on " + codeSpan(v.Plan, nameMax) + " "
		}
		text += strings.TrimSuffix(describeResult(v), ": ") + "\n"
		if len(v.Notes) > 0 {
			text += markdownNotes(briefNotes(v))
		}
		e := &entry{under: []*header{title}, text: text, noun: "verdict"}
		if v.Outcome == api.Passed {
			e.rank = 1
		}
		out = append(out, e)
	}
	return out
}

// markdownNotes formats one policy's notes, of which there may be one per rule.
func markdownNotes(all []string) string {
	var b strings.Builder
	for i, n := range all {
		if i == 5 {
			fmt.Fprintf(&b, "  - and %s more\n", page.Plural(len(all)-i, "note"))
			break
		}
		b.WriteString("  - note: " + codeSpan(n, messageMax) + "\n")
	}
	return b.String()
}

// pickEntries keeps entries in the order of their rank until one does not fit: a warning never takes
// the place of a deny. It returns the remaining space.
func pickEntries(all []*entry, room int) int {
	byRank := slices.SortedStableFunc(slices.Values(all), func(a, b *entry) int { return a.rank - b.rank })
	for _, e := range byRank {
		// A header counts towards the size of the first entry that needs it.
		cost := len(e.text)
		for _, h := range e.under {
			if !h.kept {
				cost += len(h.open) + len(h.shut)
			}
		}
		if cost > room {
			return room
		}
		room -= cost
		e.kept = true
		for _, h := range e.under {
			h.kept = true
		}
	}
	return room
}

// writeEntries prints the kept entries in reading order, each header once, and closes a header before the
// next one opens: an open <details> would swallow the rest of the page that the comment is on.
func writeEntries(b *bytes.Buffer, all []*entry) {
	var open []*header
	for _, e := range all {
		if !e.kept {
			continue
		}
		same := 0
		for same < len(open) && same < len(e.under) && open[same] == e.under[same] {
			same++
		}
		closeHeaders(b, open[same:])
		for _, h := range e.under[same:] {
			b.WriteString(h.open)
		}
		open = e.under
		b.WriteString(e.text)
	}
	closeHeaders(b, open)
}

func closeHeaders(b *bytes.Buffer, open []*header) {
	for i := len(open) - 1; i >= 0; i-- {
		b.WriteString(open[i].shut)
	}
}

var backticks = lazy.Regexp("`+")

// codeSpan formats untrusted text for a comment. In a code span nothing is markup: no HTML, link,
// image, mention, reference or emphasis. Its fence is longer than every run of backticks in it
// (docs/reference/report.md#formats). Jobs print comments to their log as well, hence Disarm.
func codeSpan(text string, limit int) string {
	text = string(page.Disarm([]byte(page.Clip(page.Visible(text), limit))))
	fence := 1
	text = backticks().ReplaceAllStringFunc(text, func(run string) string {
		if len(run) > 16 { // GitHub's parser ignores a fence of more than 80 backticks, so escape long runs
			return strings.Repeat(`\x60`, len(run))
		}
		fence = max(fence, len(run)+1)
		return run
	})
	if text == "" { // Markdown has no empty code span
		return "(empty)"
	}
	if strings.HasPrefix(text, "`") || strings.HasSuffix(text, "`") || strings.Trim(text, " ") != text {
		text = " " + text + " " // pad the code span; Markdown removes one space from each end
	}
	quote := strings.Repeat("`", fence)
	return quote + text + quote
}
