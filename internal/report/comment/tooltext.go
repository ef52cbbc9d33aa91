package comment

import (
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/report/page"
)

var (
	planStart = lazy.Regexp(`(?m)^(Note: Objects have changed outside of|(OpenTofu|Terraform) (will perform the following actions|planned the following actions)|Changes to Outputs:)`)
	planBody  = lazy.Regexp(`(?m)^(Plan: \d+ to|Changes to Outputs:)`)
	// planEnd matches a rule, a diagnostic or the advice that follows a plan. Its own lines are indented.
	planEnd = lazy.Regexp(`(?m)^(─|╷|Warning: |Error: |Saved the plan to|You can apply this plan)`)
)

// ToolText returns the plan in a run's plan log, without colours and without the output of
// init and refresh. It returns "" if the log has none.
func ToolText(log string) string {
	log = page.StripColor(log)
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
// them. Multi-line strings stay as they are, since a YAML list would look like removals.
func markersFirst(lines []string) []string {
	end := "" // the start of the line that ends the current multi-line string
	for i, line := range lines {
		if end != "" {
			if strings.HasPrefix(line, end) {
				end = ""
			}
			continue
		}
		indent := len(line) - len(strings.TrimLeft(line, " "))
		if m := marker().FindStringSubmatch(line); m != nil {
			lines[i] = strings.Replace(m[2], "~", "!", 1) + m[1] + line[len(m[0])-1:]
			indent = len(m[0])
		}
		if heredoc().MatchString(line) {
			end = strings.Repeat(" ", indent) + "EOT"
		}
	}
	return lines
}
