package report

import (
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// The labels that start a [FindingLine], besides those of [levelLabel]. Rollouts store them.
const (
	labelDeny       = "DENY"
	labelOverridden = "OVERRIDDEN"
	labelError      = "ERROR"
	labelNote       = "NOTE"
)

// A FindingLine is an error, a finding or a note of a policy, as one line of plain text.
type FindingLine struct {
	Text string

	label       string
	overridable string // the path of the policy, if the line is a denial that an override can lift

	// The parts of a finding's text. They are empty if the line is not a finding, or if Text was truncated before the
	// message.
	rule, source, address, message string
}

// IsNote reports whether the line only says what a policy did not check.
func (l FindingLine) IsNote() bool { return l.label == labelNote }

// Blocks reports whether the line is a denial or an error.
func (l FindingLine) Blocks() bool { return l.label == labelDeny || l.label == labelError }

// IsOverridden reports whether the line is a denial that an override has lifted.
func (l FindingLine) IsOverridden() bool { return l.label == labelOverridden }

// FindingLines returns a line for each error, finding and note, the worst first.
func FindingLines(verdicts []api.Verdict) (lines []FindingLine) {
	type ranked struct {
		rank int
		line FindingLine
	}
	var findings []ranked
	for _, v := range verdicts {
		for _, f := range v.Findings {
			if v.Enforcement == api.Advisory { // an advisory finding does not block, so it must not read or rank like a denial
				f.Level = api.Warn
			}
			findings = append(findings, ranked{policy.Rank(f), newFindingLine(v, f)})
		}
		if v.Error != "" {
			lines = append(lines, newErrorLine(v))
		}
	}
	slices.SortStableFunc(findings, func(a, b ranked) int { return a.rank - b.rank })
	for _, f := range findings {
		lines = append(lines, f.line)
	}
	for _, note := range CoverageNotes(verdicts) {
		lines = append(lines, FindingLine{Text: shortenText(labelNote+" "+note, spanMax), label: labelNote})
	}
	return lines
}

func newErrorLine(v api.Verdict) FindingLine {
	text := shortenText(labelError+" "+v.Path+": "+JoinOutput(v.Engine, v.Error), spanMax)
	if v.Engine == api.Checks && v.Hint != "" {
		text += "; hint: " + v.Hint
	}
	return FindingLine{Text: text, label: labelError}
}

func newFindingLine(v api.Verdict, f api.Finding) FindingLine {
	path := strings.TrimPrefix(v.Path, "./")
	source := "(" + path + ")"
	if v.Enforcement != api.HardMandatory {
		source = "(" + path + ", " + string(v.Enforcement) + ")"
	}
	l := FindingLine{label: levelLabel(f)}
	if l.label == labelDeny && v.Enforcement == api.SoftMandatory {
		l.overridable = path
	}

	head := strings.TrimSpace(l.label+" "+f.RuleName()+" "+source+" "+f.Address) + ": "
	l.Text = shortenText(head+JoinOutput(f.Engine, f.Message), spanMax) + shortenText(f.PositionSuffix(), spanMax)
	if message, isWhole := strings.CutPrefix(l.Text, head); isWhole {
		l.rule = f.RuleName()
		l.source = source
		l.address = strings.TrimRightFunc(f.Address, unicode.IsSpace)
		l.message = message
	}
	return l
}

// StoreFindings replaces the findings of a rollout's stack.
func StoreFindings(s *v1.RolloutStack, lines []FindingLine) {
	s.Findings = nil
	s.FindingLayout = nil
	for _, l := range lines {
		s.Findings = append(s.Findings, storable(l.Text))
		s.FindingLayout = append(s.FindingLayout, v1.FindingLayout{Label: l.label, Overridable: l.overridable,
			Rule: len(storable(l.rule)), Source: len(storable(l.source)), Address: len(storable(l.address))})
	}
}

// storable replaces invalid UTF-8 and NUL. JSON and the database would otherwise do so later, and shift the layout.
func storable(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\ufffd"), "\x00", "\ufffd")
}

// StoredFindings returns the lines that [StoreFindings] has stored, with invisible characters escaped.
// A line without a fitting layout has only its label and its text.
func StoredFindings(s *v1.RolloutStack) (lines []FindingLine) {
	for i, text := range s.Findings {
		label, _, _ := strings.Cut(text, " ")
		layout := v1.FindingLayout{Label: label}
		if len(s.FindingLayout) == len(s.Findings) {
			layout = s.FindingLayout[i]
		}
		lines = append(lines, restoreFinding(text, layout))
	}
	return lines
}

func restoreFinding(text string, layout v1.FindingLayout) FindingLine {
	l := FindingLine{Text: page.Visible(text), label: layout.Label}
	if layout.Source == 0 {
		return l
	}

	// take removes a separator and the part that follows it from the start of text.
	fits := true
	take := func(separator string, length int) (part string) {
		rest, found := strings.CutPrefix(text, separator)
		if !found || length < 0 || length > len(rest) {
			fits = false
			return ""
		}
		text = rest[length:]
		return page.Visible(rest[:length])
	}
	parts := l
	parts.rule = take(layout.Label+" ", layout.Rule)
	parts.source = take(" ", layout.Source)
	if layout.Address > 0 {
		parts.address = take(" ", layout.Address)
	}
	parts.message = take(": ", len(text)-len(": "))
	if !fits {
		return l
	}
	return parts
}

// MarkOverridden labels a stack's stored denials OVERRIDDEN if their soft-mandatory policy is among
// the given policies. It restores the label DENY once the policy is no longer among them.
func MarkOverridden(s *v1.RolloutStack, policies []string) {
	if len(s.FindingLayout) != len(s.Findings) {
		return
	}
	for i, text := range s.Findings {
		layout := &s.FindingLayout[i]
		if layout.Overridable == "" {
			continue
		}
		label := labelDeny
		if slices.ContainsFunc(policies, func(path string) bool { return strings.TrimPrefix(path, "./") == layout.Overridable }) {
			label = labelOverridden
		}
		s.Findings[i] = label + strings.TrimPrefix(text, layout.Label)
		layout.Label = label
	}
}

// ruleDigests matches the end of the name of an unnamed Rego rule, which identifies the rule's definitions.
var ruleDigests = lazy.Regexp(`@[0-9a-f]+(\+[0-9a-f]+)*$`)

// Shorten returns the line as a comment shows it: without the digest that stands in for a rule's name, and with the
// resource's address only once.
func (l FindingLine) Shorten() FindingLine {
	if l.source == "" {
		return l
	}
	if l.address != "" {
		l.message = strings.TrimPrefix(strings.TrimPrefix(l.message, l.address+": "), l.address+" ")
	}
	l.rule = ruleDigests().ReplaceAllString(l.rule, "")
	address := l.address
	if strings.Contains(l.message, address) {
		address = ""
	}
	l.Text = strings.TrimSpace(l.describeRule()+" "+address) + ": " + l.message
	return l
}

// describeRule returns the line's label, rule and policy. It leaves out a rule's name that only repeats the label.
func (l FindingLine) describeRule() string {
	if isUnnamed(l.rule) {
		return l.label + " " + l.source
	}
	return l.label + " " + l.rule + " " + l.source
}
