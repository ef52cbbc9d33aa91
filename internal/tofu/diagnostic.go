package tofu

import (
	"strings"

	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A Diagnostic is one error in the tool's human-readable output.
type Diagnostic struct {
	Summary string
	Detail  string // the error's detail, joined into one line
}

// Errors returns the errors in the tool's output, with or without colours.
func Errors(output string) []Diagnostic {
	var all []Diagnostic
	var details [][]string
	inError := false
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(strings.TrimLeft(ansi.Strip(line), "│ "))
		switch summary, ok := strings.CutPrefix(line, "Error: "); {
		case ok:
			all, details, inError = append(all, Diagnostic{Summary: summary}), append(details, nil), true
		case strings.HasPrefix(line, "Warning: "):
			inError = false
		case inError && line != "":
			details[len(all)-1] = append(details[len(all)-1], line)
		}
	}
	for i := range all {
		all[i].Detail = strings.Join(details[i], " ")
	}
	return all
}
