package report

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// legacyFinding matches the label, rule, policy, address and message of a line. The wording in this
// file is that of the releases which stored findings without a layout, so it never changes.
var legacyFinding = lazy.Regexp(`^([A-Z]+) (.+?) (\(.+?\))(?: ((?:[^\s":]|"(?:[^"\\]|\\.)*")+))?: (.*)$`)

// decodeLegacyFinding returns the parts of a line that was stored without a layout.
func decodeLegacyFinding(text string) FindingLine {
	if strings.HasPrefix(text, "NOTE ") {
		return FindingLine{Text: text, label: labelNote}
	}
	m := legacyFinding().FindStringSubmatch(text)
	if m == nil || m[1] == "ERROR" {
		return FindingLine{Text: text}
	}
	return FindingLine{Text: text, label: m[1], rule: m[2], source: m[3], address: m[4], message: m[5]}
}

// markLegacyOverridden is [MarkOverridden] for one line that was stored without a layout.
func markLegacyOverridden(line string, policies []string) string {
	label, rest, _ := strings.Cut(line, " ")
	if label != "DENY" && label != "OVERRIDDEN" {
		return line
	}
	// The first parenthesis names the policy. A later one would be part of the message.
	_, source, _ := strings.Cut(rest, " (")
	isSource := func(policy string) bool {
		return strings.HasPrefix(source, strings.TrimPrefix(policy, "./")+", soft_mandatory)")
	}
	if slices.ContainsFunc(policies, isSource) {
		return "OVERRIDDEN " + rest
	}
	return "DENY " + rest
}
