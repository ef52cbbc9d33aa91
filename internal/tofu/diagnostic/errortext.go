package diagnostic

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A Reason tells the reader why the text of an apply's errors is withheld.
type Reason string

// The reasons for withholding the text of errors.
const (
	UnreadState    Reason = "It may quote a secret that this apply created, and the state could not be read to mask that secret."
	EphemeralValue Reason = "A provisioner's command may hold the value of an ephemeral resource, which no plan or state records and so cannot be masked. " +
		"To see why the command failed, make it write its output to a place that you can read."
)

func (r Reason) notice() string { return "The text of the errors is withheld. " + string(r) }

var (
	errorLine    = lazy.Regexp(`^(?:│ )?Error: (.*)`)
	unsavedState = lazy.Regexp(`^Failed to (?:save|persist|serialize) state`)
)

// StartsError reports whether a line of the tool's output, or the start of one, is the heading of an error.
func StartsError(line string) bool { return errorLine().MatchString(ansi.Strip(line)) }

// valuesLine matches the first line of a diagnostic, and the indented lines in which the tools print every value of a plan.
var valuesLine = lazy.Regexp(`^([ ╷│]|Error: |Warning: )`)

// MayShowValues reports whether a line of the output of a plan starts a part that can quote values.
func MayShowValues(line string) bool { return valuesLine().MatchString(ansi.Strip(line)) }

// printedState matches the line of a state that has the tool's version, whether the state is indented or not.
var printedState = lazy.Regexp(`^(\{"version":\d+,|  )"terraform_version":`)

// ExceptPrintedState returns a mask for the lines of one stream that leaves a state intact. A tool that can save its
// state nowhere prints it, and that is then the only copy.
func ExceptPrintedState(mask func(string) string) func(string) string {
	inState := false
	return func(line string) string {
		startsState := strings.Contains(line, `"terraform_version":`) && printedState().MatchString(ansi.Strip(line))
		if !inState && !startsState {
			return mask(line)
		}
		inState = strings.HasPrefix(ansi.Strip(line), " ")
		return line
	}
}

// IsUnsavedState reports whether the tool failed to write the state to its backend.
func IsUnsavedState(d api.Diagnostic) bool { return unsavedState().MatchString(d.Summary) }

// WithoutErrorText returns r with only the positions and the fixed summaries of an apply's errors. It is for an apply
// that may have created secrets which are not known, and so cannot be masked.
func (r Report) WithoutErrorText() Report {
	r.Diagnostics = slices.Clone(r.Diagnostics)
	for i, d := range r.Diagnostics {
		if d.Severity == api.SeverityError && d.Step == StepApply {
			d.Summary, d.Snippet = fixedSummary(d.Summary), ""
			r.Diagnostics[i] = withDetail(d, UnreadState.notice())
		}
	}
	return r
}

// LogWithoutErrorText is [Report.WithoutErrorText] for the tool's output. From the first error on, it keeps only the
// errors' headings. For [UnreadState], it also drops the earlier lines that can quote a new value.
func LogWithoutErrorText(log string, reason Reason) string {
	var kept strings.Builder
	var lines ApplyLines
	hasErrors, hasValues := false, false
	for line := range strings.Lines(log) {
		text := ansi.Strip(line)
		switch part := lines.Classify(text); {
		case part == PartErrors:
			hasErrors = true
			if heading := errorLine().FindStringSubmatch(text); heading != nil {
				kept.WriteString("Error: " + fixedSummary(strings.TrimSpace(heading[1])) + "\n")
			}
		case part == PartProgress || reason != UnreadState || summaryLine().MatchString(text):
			kept.WriteString(line)
		case strings.Trim(text, "╷ \r\n") != "":
			hasValues = true
		}
	}
	if hasValues {
		kept.WriteString("[The text of provisioners, warnings and outputs is withheld. " + string(reason) + "]\n")
	}
	if hasErrors {
		kept.WriteString("[" + reason.notice() + "]\n")
	}
	return kept.String()
}

func fixedSummary(summary string) string {
	if mayHoldValue(summary) {
		return "Message withheld"
	}
	return summary
}
