package comment

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

var (
	planStart = lazy.Regexp(`(?m)^(Note: Objects have changed outside of|(OpenTofu|Terraform) (will perform the following actions|planned the following actions)|Changes to Outputs:)`)
	planBody  = lazy.Regexp(`(?m)^(Plan: \d+ to|Changes to Outputs:)`)
	// planEnd matches the first line after a plan: a horizontal rule, a diagnostic or the tool's advice. The plan's own
	// lines are indented, so they do not match.
	planEnd = lazy.Regexp(`(?m)^(─|╷|Warning: |Error: |Saved the plan to|You can apply this plan)`)
)

// ToolText returns the plan in a run's plan log, without colours and without the output of
// init and refresh. It returns "" if the log has none.
func ToolText(log string) string {
	log = ansi.Strip(log)
	start := planStart().FindStringIndex(log)
	if start == nil {
		return ""
	}
	log = log[start[0]:]
	if body := planBody().FindStringIndex(log); body != nil {
		if end := planEnd().FindStringIndex(log[body[0]:]); end != nil {
			log = log[:body[0]+end[0]]
		}
	}
	return strings.TrimSpace(log)
}

var (
	marker  = lazy.Regexp(`^( *)([-+~]|-/\+|\+/-) `)
	heredoc = lazy.Regexp(`<<-?EOT( #.*)?$`)
)

// markersFirst moves the tool's +, - and ~ to the first column, where a diff block colours
// them. In a multi-line string only one column has markers; a YAML list starts to the right of it.
func markersFirst(lines []string) []string {
	const outside = -1
	textIndent := outside // the indentation of the key whose multi-line string is being read
	for i, line := range lines {
		indent := len(line) - len(strings.TrimLeft(line, " "))
		m := marker().FindStringSubmatch(line)
		if m != nil && (textIndent == outside || indent == textIndent+2) {
			lines[i] = strings.Replace(m[2], "~", "!", 1) + m[1] + line[len(m[0])-1:]
			indent = len(m[0])
		}
		switch {
		case textIndent == outside && heredoc().MatchString(line):
			textIndent = indent
		case indent == textIndent && strings.HasPrefix(line[indent:], "EOT"):
			textIndent = outside
		}
	}
	return lines
}
