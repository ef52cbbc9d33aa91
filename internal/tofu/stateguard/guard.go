// Package stateguard takes a state out of the output of an apply.
package stateguard

import (
	"io"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// alarms matches the tool's error messages, such as "Failed to save state", after which the state may lack changes that
// the apply has made.
var alarms = lazy.Regexp(`^(?:│ )?(?:Error: )?(Failed to (?:save|persist|serialize) state|Plugin did not respond|The \S+ plugin crashed|Two interrupts received)`)

const headMax = 200

// A Guard keeps state out of an apply's log. A tool that can save its state nowhere prints the state, so the guard
// holds back each JSON object that starts a line until the object's top-level keys are known
// (docs/concepts/execution.md#apply).
type Guard struct {
	To  io.Writer
	Max int // the size of the largest state; 0 for any

	head   []byte // the start of the current line
	object *heldObject

	Printed   bool // the tool has printed something
	State     []byte
	Ambiguous bool   // the remaining output may contain state, so it is kept out of the log
	Alarm     string // the last of the tool's [alarms]
}

func (g *Guard) Write(p []byte) (int, error) {
	g.Printed = true
	for rest := p; len(rest) > 0 && !g.Ambiguous; {
		if g.object == nil {
			rest = rest[g.forwardText(rest):]
			continue
		}
		n, ended := g.object.scanBytes(rest)
		rest = rest[n:]
		if g.Max > 0 && len(g.object.text) > g.Max {
			g.withholdOutput()
		} else if ended {
			g.releaseObject()
		}
	}
	return len(p), nil
}

// forwardText forwards the tool's output up to the start of the next JSON object, and returns the number of bytes
// forwarded.
func (g *Guard) forwardText(p []byte) (n int) {
	for ; n < len(p); n++ {
		if c := p[n]; c == '\n' {
			if match := alarms().FindStringSubmatch(ansi.Strip(string(g.head))); match != nil {
				g.Alarm = match[1]
			}
			g.head = g.head[:0]
		} else if len(g.head) < headMax {
			if c == '{' && ansi.Strip(string(g.head)) == "" {
				g.object = &heldObject{keys: map[string]bool{}}
				break
			}
			g.head = append(g.head, c)
		}
	}
	_, _ = g.To.Write(p[:n])
	return n
}

func (g *Guard) releaseObject() {
	o := g.object
	g.object = nil
	isState := o.keys["lineage"] && (o.keys["resources"] || o.keys["outputs"] || o.keys["terraform_version"] || o.keys["encrypted_data"])
	switch {
	case o.depth > 0 && (o.keys["lineage"] || o.keys["terraform_version"]), isState && g.State != nil:
		g.withholdOutput()
	case isState:
		g.State = o.text
		_, _ = io.WriteString(g.To, "[The state was removed from this log.]")
	default:
		_, _ = g.To.Write(o.text)
	}
}

func (g *Guard) withholdOutput() {
	g.Ambiguous, g.State, g.object = true, nil, nil
	_, _ = io.WriteString(g.To, "[The remaining output may contain state and is not shown.]\n")
}

// Finish is called when the tool has exited. If the output ended inside a JSON object, that object is withheld,
// because it may be part of a state.
func (g *Guard) Finish() {
	if g.object != nil {
		g.withholdOutput()
	}
}

// A heldObject is a JSON object in the tool's output that is held back from the log while its pieces arrive.
type heldObject struct {
	text            []byte
	keys            map[string]bool // the object's top-level keys
	depth           int
	quoted, escaped bool
	from, to        int  // where the most recent JSON string starts and ends in the field text
	last            byte // the last character outside strings and white space
}

// scanBytes consumes p until the object closes or proves not to be JSON.
func (o *heldObject) scanBytes(p []byte) (n int, ended bool) {
	for i, c := range p {
		switch {
		case o.quoted && c < ' ':
			return i, true
		case o.escaped:
			o.escaped = false
		case o.quoted:
			o.escaped, o.quoted, o.to = c == '\\', c != '"', len(o.text)
		case c == '"':
			o.quoted, o.from = true, len(o.text)+1
		case c == '{' && o.depth > 0 && !strings.ContainsRune(":,[", rune(o.last)):
			return i, true
		case c == '{' || c == '[':
			o.depth++
		case c == '}' || c == ']':
			o.depth--
		case c == ':' && o.depth == 1 && o.last == '"':
			o.keys[string(o.text[o.from:o.to])] = true
		case !strings.ContainsRune(" \t\r\n:,+-.0123456789Etruefalsn", rune(c)):
			return i, true
		}
		if !o.quoted && c > ' ' {
			o.last = c
		}
		o.text = append(o.text, c)
		if o.depth == 0 {
			return i + 1, true
		}
	}
	return len(p), false
}
