package guidetest

import (
	"regexp"
	"strings"
)

// Matches reports whether a command's output matches the lines that a page shows. A "..." on the page stands for any lines,
// but never for a failing exit code.
func Matches(shown, output []string) bool {
	shown, output = cleanLines(shown), cleanLines(output)
	return endsInFailure(shown) == endsInFailure(output) && matchesPage(shown, output)
}

func endsInFailure(lines []string) bool {
	return len(lines) > 0 && strings.HasPrefix(lines[len(lines)-1], "(exit code ")
}

// varying matches text that differs between runs or machines.
var varying = regexp.MustCompile(strings.Join([]string{
	`\bsv_\w+  \d+  \d+`,                                 // a state version with its serial and size
	`\b\d{4}-\d\d-\d\d[T ][0-9:]+Z?`,                     // a time
	`\b(\d+m)?\d+(\.\d+)?s\b`,                            // a duration
	`\b[0-9a-f]{8}(-[0-9a-f]{4,12}){4}\b`,                // a UUID
	`\b[a-z]+[_-][0-9A-Za-z]{16,32}\b`,                   // an ID
	`\b(run_)?[0-9a-f]{8,64}\b`,                          // a digest or commit
	`\b(tofu|OpenTofu|Terraform) v?\d+\.\d+\.\d+(-dev)?`, // the tool's version
	`(^| )/[\w.-]+/[\w./-]+`,                             // an absolute path
	`^  timings .*`,                                      // the durations of a run
	`\d+ artifacts( \(\d+ bytes\))?`,                     // the number of artifacts, which includes garbage
}, "|"))

var (
	colour  = regexp.MustCompile("\x1b\\[[0-9;]*m")
	padding = regexp.MustCompile(` {2,}`) // padding between columns, whose width depends on varying text
)

// omittedCell matches a table's cell that a page leaves out, because it has varying text.
var omittedCell = regexp.MustCompile(`(\S  )\.\.\.(  |$)`)

// stackTime matches the start of a row in a rollout's table, up to its time. The time is not compared at all, because a
// stack that ends within a millisecond has none.
var stackTime = regexp.MustCompile(`^( *\d+  \S+  [a-z]+)  …(  |$)`)

// progress matches the progress lines of a rollout. Pages leave these lines out, because their order varies and the
// closing table repeats them.
var progress = regexp.MustCompile(`^wave \d+ of \d+: |^\S+  (planned|previewed|unchanged|applied|destroyed|drifted|denied|refused|blocked)(  |$)`)

// noise matches lines that come from the tests' own Git host and provider mirror, or from a slow server.
var noise = regexp.MustCompile(`^remote:|^assize: note: waiting up to |^(Acquiring|Releasing) state lock\. This may take|Incomplete lock file information`)

// cleanLines removes colours, empty lines, progress, noise, padding and varying text.
func cleanLines(lines []string) []string {
	var out []string
	for _, line := range lines {
		line = strings.TrimRight(colour.ReplaceAllString(line, ""), " ")
		if line == "" || progress.MatchString(line) || noise.MatchString(line) {
			continue
		}
		line = padding.ReplaceAllString(line, "  ")
		line = omittedCell.ReplaceAllString(line, "${1}…${2}")
		line = varying.ReplaceAllString(line, "…")
		out = append(out, stackTime.ReplaceAllString(line, "$1$2"))
	}
	return out
}

// matchesPage reports whether lines match the output shown on a page.
func matchesPage(shown, lines []string) bool {
	for i, line := range shown {
		if line == "..." {
			rest := shown[i+1:]
			for from := range len(lines) + 1 {
				if matchesPage(rest, lines[from:]) {
					return true
				}
			}
			return false
		}
		if len(lines) == 0 || lines[0] != line {
			return false
		}
		lines = lines[1:]
	}
	return len(lines) == 0
}
