package diagnostic

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A Part is a kind of line in the output of an apply.
type Part int

// The parts of an apply's output. All but PartProgress can quote a value that the apply has just created.
const (
	PartProgress    Part = iota // also the tool's notices, and a state that it could save nowhere
	PartProvisioner             // the output of a provisioner or an action
	PartClosing                 // warnings, the summary and the outputs
	PartErrors                  // everything from the first error on
)

var (
	provisionerLine = lazy.Regexp(linePrefix + ` \([\w-]+\):`)
	completionLine  = lazy.Regexp(linePrefix + `: (?:Creation|Modifications|Read) complete after \w+`)
	closingLine     = lazy.Regexp(`^(╷|Warning: |Outputs:)`)
	summaryLine     = lazy.Regexp(`^(Apply|Destroy) complete!`)
)

// ApplyLines classifies the lines of one apply, in order. The zero value is ready for the first line.
type ApplyLines struct {
	open Part // the part to which a line without a prefix of its own belongs
}

// Classify returns the part to which the next line belongs.
func (a *ApplyLines) Classify(line string) Part {
	line = ansi.Strip(line)
	switch {
	case a.open == PartErrors, errorLine().MatchString(line):
		a.open = PartErrors
	case provisionerLine().MatchString(line):
		return PartProvisioner
	case progressLine().MatchString(line), statusLine().MatchString(line):
		a.open = PartProgress
	case strings.HasPrefix(line, "Action "):
		a.open = PartProvisioner
	case closingLine().MatchString(line), summaryLine().MatchString(line):
		a.open = PartClosing
	}
	return a.open
}

// WithoutNewID returns a line that reports a finished operation without the object's ID, if it has one.
func WithoutNewID(line string) (_ string, hasID bool) {
	line = ansi.Strip(line)
	start := completionLine().FindString(line)
	return start + "\n", start != "" && strings.HasPrefix(line[len(start):], " [")
}
