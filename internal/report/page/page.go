// Package page lays out terminal text and escapes untrusted strings for terminals,
// CI logs, JSON and HTML.
package page

import (
	"bytes"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/support/manual"
)

// A Color is an SGR code of the palette. Meaning never depends on colour alone: every coloured word
// says the same thing in black and white.
type Color string

// The colours and text styles that terminal output uses.
const (
	Plain  Color = ""
	Red    Color = "1;31"
	Yellow Color = "33"
	Green  Color = "32"
	Cyan   Color = "36"
	Bold   Color = "1"
	Dim    Color = "2"
)

// Options describe the display's capabilities. The zero value suits a file.
type Options struct {
	Color bool // the reader understands SGR escape sequences
	Width int  // columns to wrap prose at; 0 does not wrap
}

// A Page collects human-readable lines. Its output never contains a CI runner command, whatever the
// lines contain.
type Page struct {
	options Options
	b       bytes.Buffer
}

// New returns an empty page.
func New(o Options) *Page { return &Page{options: o} }

// Paint colours already escaped text, if colour is enabled.
func (p *Page) Paint(c Color, text string) string {
	if !p.options.Color || text == "" || c == Plain {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// Line adds one line of already escaped text.
func (p *Page) Line(indent int, text string) {
	text = strings.TrimRight(text, " ")
	if text != "" {
		p.b.WriteString(strings.Repeat(" ", indent))
	}
	p.b.WriteString(text + "\n")
}

// Prose adds wrapped untrusted text. Continuation lines get a different indent, so that they cannot
// pass for Assize's own lines. A reference to the manual becomes the command that prints its page.
func (p *Page) Prose(first, rest int, c Color, text string) {
	indent := first
	for _, line := range Paragraphs(manual.WithCommands(text)) {
		for _, part := range wrapLine(line, p.options.Width-rest) {
			p.Line(indent, p.Paint(c, strings.TrimRight(part, " ")))
			indent = rest
		}
	}
}

// WriteTo writes the page.
func (p *Page) WriteTo(w io.Writer) (int64, error) {
	n, err := w.Write(Disarm(p.b.Bytes()))
	return int64(n), err
}

// wrapLine breaks a line at spaces. A word longer than the width stays whole: an
// address that is cut in two can be neither read nor copied.
func wrapLine(line string, width int) []string {
	if width < 20 || utf8.RuneCountInString(line) <= width {
		return []string{line}
	}
	var out []string
	current := ""
	for word := range strings.SplitSeq(line, " ") {
		switch {
		case current == "":
			current = word
		case utf8.RuneCountInString(current)+1+utf8.RuneCountInString(word) > width:
			out, current = append(out, current), word
		default:
			current += " " + word
		}
	}
	return append(out, current)
}
