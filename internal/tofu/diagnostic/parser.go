package diagnostic

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// blockMax is how many bytes of one diagnostic are kept. The rest of its text is only counted.
const blockMax = 32 << 10

var (
	heading = lazy.Regexp(`^(Error|Warning): (.*)`)
	// bareError matches the errors that the tools print as a sentence, such as "Error refreshing state: ...". They are
	// never trusted, so they count only if a failed command has printed no other error.
	bareError = lazy.Regexp(`^(?:Error [a-z]|Failed to )`)
	// resumed matches lines of the tools' ordinary output. Such a line ends a diagnostic that has no box-drawing frame
	// around it.
	resumed = lazy.Regexp(`^(?:─{8}|(?:Apply|Destroy) complete!|(?:Changes to )?Outputs:$|No changes\. |Planning failed\. |Saved the plan to: |` +
		`(?:Releasing|Acquiring) state lock\. |Initializing .*\.\.\.$|Stack trace from the |To see the full warning notes|` +
		`(?:OpenTofu|Terraform|HCP Terraform) (?:has been successfully|used the selected|planned the following|has created a lock|has made some))`)
	// stateStart matches the start of a state file's JSON, which the tools print when they cannot save the state.
	stateStart = lazy.Regexp(`"(?:terraform_version|lineage)": ?"`)
	crashStart = lazy.Regexp(`^(?:Stack trace from the (\S+) plugin:|!+ (\w+) CRASH !+)$`)
	crashError = lazy.Regexp(`^The \S+ plugin crashed!$`)
	compactAt  = lazy.Regexp(`^  (?:on .+ line \d+|\(\d+ occurrences)`)
)

// A block is the text of one diagnostic.
type block struct {
	severity, summary string
	heading           string // the printed line that has the severity and the summary
	after             *block // an earlier provisioner error, whose quoted output this block may turn out to be part of
	lines             []string
	size, dropped     int
	lastEmpty         bool
	trusted           bool // the heading is from the tool; the user's configuration could not have printed it
	framed, compact   bool
}

// A parser finds the diagnostics in one output stream. A heading counts only in the first column, because the tools indent
// values and prefix the output of provisioners. With colours enabled, the tools also draw a frame around each diagnostic, so
// text inside a diagnostic cannot be mistaken for the start of another.
type parser struct {
	plain bool // the command runs with -no-color, so the tool draws no frames
	emit  func(*block)

	open      *block
	frameNext bool
	compact   bool   // the parser is inside the list that -compact-warnings prints
	crashed   string // the summary of the crash whose stack trace is being read
	ownCrash  bool   // the crash being read is of the tool itself, not of a plugin
}

func (p *parser) readLine(line string) {
	if p.readFramed(line) || p.readCrash(line) || p.readCompact(line) {
		return
	}
	switch m := heading().FindStringSubmatch(line); {
	case m != nil && crashError().MatchString(m[2]): // readCrash reports a plugin's crash, with the panic message
		p.close()
	case m != nil && m[1] == "Warning" && p.open.isLocatedError():
		// The tools print warnings before errors, so a warning heading after an error is part of that error's text.
		p.open.addLine(line)
	case m != nil && (p.open == nil || p.open.lastEmpty): // the tools print an empty line before a heading
		p.startUnframed(&block{severity: strings.ToLower(m[1]), summary: m[2], heading: line, trusted: p.plain})
	case p.open == nil && bareError().MatchString(line):
		p.startUnframed(&block{severity: api.SeverityError, summary: line, heading: line})
	case p.open == nil:
	case stateStart().MatchString(line) || strings.HasPrefix(line, "Releasing state lock. "):
		p.close()
	case p.open.quotesOutput() || p.open.after != nil:
		// The current error quotes a command's output, which can look like anything, so every line counts as part of
		// the error. OpenTofu and Terraform print their errors last, so no ordinary output is expected after it.
		p.open.addLine(line)
	case resumed().MatchString(line) || progressLine().MatchString(line) || statusLine().MatchString(line):
		p.close()
	default:
		p.open.addLine(line)
	}
}

func (p *parser) readFramed(line string) bool {
	inner, ruled := strings.CutPrefix(line, "│")
	inner = strings.TrimPrefix(inner, " ")
	first := p.frameNext
	p.frameNext = false
	switch {
	case p.open != nil && p.open.framed:
		// Output of another stream or a log message can interrupt a diagnostic's frame, so lines that do not start with
		// the frame's "│" are skipped.
		if ruled {
			p.open.addLine(inner)
		} else if line == "╵" || line == "╷" {
			p.close()
			p.frameNext = line == "╷"
		}
		return true
	case line == "╷" && (p.open == nil || !p.plain):
		p.close()
		p.frameNext = true
		return true
	case first && ruled:
		if m := heading().FindStringSubmatch(inner); m != nil {
			p.startBlock(&block{severity: strings.ToLower(m[1]), summary: m[2], trusted: true, framed: true})
		}
		return true
	}
	return false
}

// readCrash emits an error for a crash of the tool or a plugin, with the panic message but no stack trace. It reports
// whether it has consumed the line.
func (p *parser) readCrash(line string) bool {
	if m := crashStart().FindStringSubmatch(line); m != nil {
		p.close()
		p.crashed = "The " + m[1] + " plugin crashed"
		p.ownCrash = m[1] == ""
		if p.ownCrash {
			p.crashed = "The tool crashed"
		}
		return true
	}
	if p.crashed == "" || line == "" || p.ownCrash && !strings.HasPrefix(line, "panic: ") {
		return false
	}
	p.emit(&block{severity: api.SeverityError, summary: p.crashed, lines: []string{"", line}, trusted: true})
	p.crashed = ""
	return true
}

func (p *parser) readCompact(line string) bool {
	switch summary, item := strings.CutPrefix(line, "- "); {
	case line == "Warnings:" && p.open == nil:
		p.compact = true
	case !p.compact:
		return false
	case item:
		p.startBlock(&block{severity: api.SeverityWarning, summary: summary, compact: true})
	case p.open != nil && compactAt().MatchString(line):
		p.open.addLine(line)
	case line != "":
		p.close()
		p.compact = false
	}
	return p.compact
}

func (p *parser) startBlock(b *block) {
	p.close()
	p.open = b
}

// startUnframed starts a diagnostic that has no frame. If a provisioner's error is open, the new heading may be only output
// that the error quotes, so the error is held back until [parser.settleBlock] decides.
func (p *parser) startUnframed(b *block) {
	p.settleBlock()
	if p.open != nil && p.open.quotesOutput() {
		b.after, p.open = p.open, nil
	}
	p.startBlock(b)
}

// settleBlock decides whether the open block, which follows a provisioner's error, is a diagnostic of its own. It is if it
// has a source position. Otherwise its lines are appended to the provisioner's error as quoted output.
func (p *parser) settleBlock() {
	b := p.open
	if b == nil || b.after == nil {
		return
	}
	before := b.after
	b.after = nil
	if b.parseDiagnostic().File != "" {
		p.emit(before)
		return
	}
	for _, line := range append([]string{b.heading}, b.lines...) {
		before.addLine(line)
	}
	before.dropped += b.dropped
	p.open = before
}

func (p *parser) close() {
	p.settleBlock()
	if p.open != nil {
		p.emit(p.open)
	}
	p.open = nil
}

// endStream handles the end of the stream, which can be inside a diagnostic if the tool was killed.
func (p *parser) endStream() {
	p.close()
	if p.crashed != "" {
		p.emit(&block{severity: api.SeverityError, summary: p.crashed, trusted: true})
	}
}

func (b *block) isLocatedError() bool {
	return b != nil && b.severity == api.SeverityError && slices.ContainsFunc(b.lines, onLine().MatchString)
}

// quotesOutput reports whether the diagnostic quotes the output of a provisioner or an action. That output can have errors
// of its own, for example from a nested run of the tool.
func (b *block) quotesOutput() bool {
	return strings.HasSuffix(b.summary, " provisioner error") || b.summary == "Error when invoking action"
}

func (b *block) addLine(line string) {
	b.lastEmpty = line == ""
	b.size += len(line) + 1
	if b.size > blockMax {
		b.dropped += len(line) + 1
		return
	}
	b.lines = append(b.lines, line)
}
