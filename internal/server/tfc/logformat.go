package tfc

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A client never says whether it was started with -no-color. This file converts the tool's
// coloured text to forms that the client colours itself (docs/reference/protocol.md#logs).

// A logFormat is the form in which a client reads a log. It is the suffix of the view in a log URL.
type logFormat string

const (
	formatText     logFormat = ""         // as stored
	formatTags     logFormat = "tags"     // colours as [red], which the remote backend applies or removes
	formatJSON     logFormat = "json"     // structured run output
	formatRendered logFormat = "rendered" // like formatJSON, but without the plan if the client renders it itself
)

const (
	logLineMax    = 256 << 10 // bytes, after which a line is broken
	diagnosticMax = 64 << 10  // bytes, after which a diagnostic is sent as plain lines
)

var (
	boldLine  = lazy.Regexp("^(\x1b\\[0m)*\x1b\\[1m")
	planStart = lazy.Regexp(`^(Note: Objects have changed outside of (Terraform|OpenTofu)$|` +
		`(Terraform|OpenTofu) (used the selected providers to generate|will perform the following actions:$))`)
)

var colourTags = map[string]string{
	"0": "[reset]", "1": "[bold]", "2": "[dim]", "4": "[underline]", "31": "[red]", "32": "[green]", "33": "[yellow]",
	"34": "[blue]", "35": "[magenta]", "36": "[cyan]", "37": "[light_gray]", "90": "[dark_gray]",
}

// A planPart says where a line of the log is, relative to the plan's text.
type planPart int

const (
	beforePlan planPart = iota
	inResources
	inOutputs // after the "Plan:" line
	afterPlan
)

// A logCursor is a point between two lines of a log, from which conversion can resume.
type logCursor struct {
	stored, converted int64 // offsets
	part              planPart
}

// cutLine returns the first line of text with its newline, or nil if it is not complete.
// final means that nothing follows text.
func cutLine(text []byte, final bool) []byte {
	text = text[:min(len(text), logLineMax)]
	if end := bytes.IndexByte(text, '\n'); end >= 0 {
		return text[:end+1]
	}
	if len(text) == logLineMax || final && len(text) > 0 {
		return text
	}
	return nil
}

func plainText(line []byte) string {
	return strings.TrimRight(ansi.Strip(string(line)), "\r\n")
}

// next returns the part that a line is in, given that of the line before it.
func (p planPart) next(line string) planPart {
	switch {
	case p == beforePlan && planStart().MatchString(line):
		return inResources
	case p == inResources && strings.HasPrefix(line, "Plan: "):
		return inOutputs
	case p == inResources && line == "╷":
		return afterPlan
	case p == inOutputs && line != "" && line != "Changes to Outputs:" && !strings.HasPrefix(line, "  "):
		return afterPlan
	}
	return p
}

// convertNext converts the first line or diagnostic of text, and returns the number of bytes
// that it has used. That is 0 if more text is needed.
func (f logFormat) convertNext(text []byte, final bool) (out []byte, used int) {
	line := cutLine(text, final)
	if line == nil {
		return nil, 0
	}
	if f == formatTags {
		return ansi.Color().ReplaceAllFunc(line, func(code []byte) []byte {
			return []byte(colourTags[string(code[2:len(code)-1])])
		}), len(line)
	}
	m := logMessage{Level: "info", Message: plainText(line), Type: "log"}
	if m.Message == "╷" {
		diagnostic, used, decided := cutDiagnostic(text, final)
		if !decided {
			return nil, 0
		} else if diagnostic != nil {
			return diagnostic.encode(), used
		}
	}
	if boldLine().Match(line) {
		m.Type = "apply_start" // clients print this type in bold, and use nothing but its message
	}
	return m.encode(), len(line)
}

// A logMessage is a line of structured run output.
type logMessage struct {
	Level      string         `json:"@level"`
	Message    string         `json:"@message"`
	Type       string         `json:"type"`
	Diagnostic *logDiagnostic `json:"diagnostic,omitempty"`
}

// A logDiagnostic is a diagnostic in structured run output. Its source excerpt is part of Detail, where it stays intact
// because clients do not wrap indented lines.
type logDiagnostic struct {
	Severity string `json:"severity"`
	Summary  string `json:"summary"`
	Detail   string `json:"detail"`
}

func (m logMessage) encode() []byte {
	text, _ := json.Marshal(m) // it holds only strings
	return append(text, '\n')
}

// cutDiagnostic parses the diagnostic, in the box that tofu and terraform draw, at the start of text. It returns nil if
// the box holds anything else. decided is false until the end of the box has arrived.
func cutDiagnostic(text []byte, final bool) (m *logMessage, used int, decided bool) {
	var lines []string
	for used = len(cutLine(text, final)); used <= diagnosticMax; {
		line := cutLine(text[used:], final)
		if line == nil {
			return nil, 0, final
		}
		used += len(line)
		content, framed := strings.CutPrefix(plainText(line), "│")
		if framed {
			lines = append(lines, strings.TrimPrefix(content, " "))
			continue
		}
		if content != "╵" || len(lines) == 0 {
			break
		}
		label, summary, _ := strings.Cut(lines[0], ": ")
		level, known := map[string]string{"Error": "error", "Warning": "warn"}[label]
		if !known {
			break
		}
		detail := strings.Trim(strings.Join(lines[1:], "\n"), "\n")
		return &logMessage{level, lines[0], "diagnostic", &logDiagnostic{strings.ToLower(label), summary, detail}}, used, true
	}
	return nil, 0, true
}
