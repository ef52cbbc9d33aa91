package diagnostic

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	withLine   = lazy.Regexp(`^  with (.+),$`)
	onLine     = lazy.Regexp(`^  on (.+?) line (\d{1,9})(?:, in (.+):|:| (\(and \d+ more\))|)$`)
	sourceLine = lazy.Regexp(`^(?: *\d+:(?: |$)|    [├│]|  \(source code not available\))`)
	codeLine   = lazy.Regexp(`^ *\d+:`)
	codeFile   = lazy.Regexp(`\.(?:(?:tf|tofu)(?:\.json)?|(?:tftest|tofutest|lock)\.hcl)$`)
	blockName  = lazy.Regexp(`^(resource|data|check|output|module|variable) "([^"]+)"(?: "([^"]+)")?$`)
	listItem   = lazy.Regexp(`^(?:[-*] |\d+\. )`)
)

// parseDiagnostic splits the text of one error or warning into its fields. The result's File is the path as the tool printed
// it.
func (b *block) parseDiagnostic() api.Diagnostic {
	d := api.Diagnostic{Severity: b.severity, Summary: b.summary}
	lines := b.lines
	if !b.compact { // a provider's summary can have several lines
		end := slices.Index(lines, "")
		if end < 0 {
			end = len(lines)
		}
		d.Summary, lines = strings.Join(append([]string{b.summary}, lines[:end]...), " "), lines[end:]
	}
	for len(lines) > 0 && lines[0] == "" {
		lines = lines[1:]
	}
	lines = readPosition(&d, lines)
	width := wrapWidth
	if b.framed {
		width -= 2
	}
	if detail := strings.Trim(unwrapLines(lines, width), "\n"); detail != "" {
		d.Detail = detail
	}
	if b.dropped > 0 {
		d.Detail = markOmitted(d.Detail, b.dropped)
	}
	return d
}

// readPosition copies the resource address, the file position and the quoted source from the start of lines into d. It
// returns the remaining lines.
func readPosition(d *api.Diagnostic, lines []string) []string {
	next := func(match func(string) []string) (m []string) {
		if len(lines) > 0 {
			if m = match(lines[0]); m != nil {
				lines = lines[1:]
			}
		}
		return m
	}
	if m := next(withLine().FindStringSubmatch); m != nil {
		d.Address = m[1]
	}
	m := next(onLine().FindStringSubmatch)
	if m == nil {
		return lines
	}
	d.File, d.Detail = m[1], m[4]
	d.Line, _ = strconv.Atoi(m[2]) // the pattern allows at most nine digits, so this cannot fail
	var snippet []string
	if d.Address == "" && m[3] != "" {
		// A diagnostic names its block but not the block's module, so the full address is known only for a block of the
		// root module. A check block gets its name as the address even in a child module.
		if address := blockAddress(m[3]); address != "" && (!strings.ContainsAny(d.File, `/\`) || strings.HasPrefix(address, "check.")) {
			d.Address = address
		} else {
			snippet = append(snippet, "in "+m[3]+":")
		}
	}
	for len(lines) > 0 && sourceLine().MatchString(lines[0]) {
		// Quote only the lines of code files. Variable and backend files can have any name, and hold secrets that no plan
		// has marked yet.
		if number := codeLine().FindString(lines[0]); number != "" && !codeFile().MatchString(d.File) {
			snippet = append(snippet, number+" (not quoted: the file may hold secrets)")
		} else if !strings.HasPrefix(lines[0], "  (") {
			snippet = append(snippet, lines[0])
		}
		lines = lines[1:]
	}
	d.Snippet = strings.Join(snippet, "\n")
	return lines
}

// Block returns the address of the configuration block that a diagnostic is about, or "". For a block in a child module, the
// result lacks the module's address, which the tools do not print.
func Block(d api.Diagnostic) string {
	if d.Address != "" {
		return d.Address
	}
	for line := range strings.Lines(d.Snippet) {
		if header, found := strings.CutPrefix(line, "in "); found {
			return blockAddress(strings.TrimRight(header, ":\n"))
		}
	}
	return ""
}

// blockAddress converts `resource "a" "b"` to a.b. It returns "" for a block without an address.
func blockAddress(header string) string {
	m := blockName().FindStringSubmatch(header)
	switch {
	case m == nil:
		return ""
	case m[1] == "resource":
		return m[2] + "." + m[3]
	case m[1] == "variable":
		return "var." + m[2]
	}
	return strings.TrimSuffix(m[1]+"."+m[2]+"."+m[3], ".")
}

// wrapWidth is the column at which the tools wrap prose that does not go to a terminal.
const wrapWidth = 77

// unwrapLines undoes the tools' word wrapping. It joins a line to the previous line if its first word would not have fitted
// on the previous line. Indented lines stay apart, because the tools do not wrap them.
func unwrapLines(lines []string, width int) string {
	var b strings.Builder
	for i, line := range lines {
		if i > 0 && isWrapped(lines[i-1], line, width) {
			b.WriteByte(' ')
		} else if i > 0 {
			b.WriteByte('\n')
		}
		b.WriteString(line)
	}
	return b.String()
}

func isWrapped(before, line string, width int) bool {
	if before == "" || line == "" || before[0] == ' ' || line[0] == ' ' || line[0] == '\t' || listItem().MatchString(line) {
		return false
	}
	word, _, _ := strings.Cut(line, " ")
	return utf8.RuneCountInString(before)+1+utf8.RuneCountInString(word) > width
}
