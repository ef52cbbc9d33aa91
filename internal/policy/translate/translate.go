// Package translate compiles rules to Rego or CUE source. A rule that the target
// cannot express is an error, never weakened. Tests compare the output with the
// rules engine using the real evaluators.
package translate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/support/problem"
)

// untranslatableError joins all reasons why rules cannot be translated, so that the author sees them in one
// run.
func untranslatableError(language string, diagnostics []string) error {
	return problem.New(api.Invalid, "%s", strings.Join(diagnostics, "\n")).
		WithHint("run these rules with `assize policy check --rules`, or change them; docs/reference/compile.md lists the limits of %s", language)
}

const needsCost = "it needs a cost estimate, which is not part of the plan"

const needsStack = "it selects stacks, and the plan does not say which it belongs to"

func formatDiagnostic(r *rules.Rule, format string, args ...any) string {
	return fmt.Sprintf("%s: rule %q: %s", r.Position, r.ID, fmt.Sprintf(format, args...))
}

// quoteString formats text as a JSON string, which is also a Rego literal, escaping unprintable
// characters. An ID or message can then neither end the literal nor disguise the file with
// right-to-left marks or look-alike spaces.
func quoteString(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case unicode.IsPrint(r):
			b.WriteRune(r)
		case r > 0xffff:
			high, low := utf16.EncodeRune(r)
			fmt.Fprintf(&b, `\u%04x\u%04x`, high, low)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// commentHeading formats a rule's ID for a comment, which must be one line and loses trailing spaces to
// formatters.
func commentHeading(id string) string {
	if q := quoteString(id); q[1:len(q)-1] != id || strings.TrimSpace(id) != id {
		return q
	}
	return id
}

func sortedKeys(v map[string]any) []string { return slices.Sorted(maps.Keys(v)) }

const needsCause = "it selects by cause, and the plan does not say why a change is there"
