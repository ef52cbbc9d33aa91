package page

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// Visible returns text on one line in which nothing is hidden and nothing acts
// on a terminal: control characters, bidirectional overrides, zero-width and
// other invisible characters and broken UTF-8 are written as Go would escape
// them (docs/reference/report.md#every-format).
func Visible(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return text
	}
	var b strings.Builder
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRuneInString(text[i:])
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case isPrintable(r):
			b.WriteRune(r)
		default:
			b.WriteString(escapeRune(r))
		}
		i += size
	}
	return b.String()
}

// isPrintable reports whether a rune may be shown unescaped. It is stricter than [strconv.IsPrint], which accepts
// letters that have no glyph. The variation selectors of Unicode's Basic Multilingual Plane count as printable, because
// emoji need them.
func isPrintable(r rune) bool {
	switch {
	case ' ' <= r && r < 0x7f: // fast path for printable ASCII, which is nearly all of a plan's text
		return true
	case r == '\u2800': // the Braille pattern without dots looks like a space
		return false
	case r > 0xFFFF && unicode.Is(unicode.Variation_Selector, r):
		return false
	case unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r):
		return false
	}
	return strconv.IsPrint(r)
}

// escapeRune escapes an unprintable rune. Non-ASCII runes always use the \u or \U form.
func escapeRune(r rune) string {
	if r < utf8.RuneSelf {
		quoted := strconv.QuoteRuneToASCII(r)
		return quoted[1 : len(quoted)-1]
	}
	if r > 0xFFFF {
		return fmt.Sprintf(`\U%08x`, r)
	}
	return fmt.Sprintf(`\u%04x`, r)
}

// Paragraphs splits a text, such as a compiler's message, into lines, and escapes each line with [Visible]. The caller
// must indent the lines, so that none can pass for a line of the report itself (docs/reference/report.md#every-format).
func Paragraphs(text string) []string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	var out []string
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		out = append(out, Visible(strings.TrimRight(line, " \t")))
	}
	return out
}

// Clip shortens text to at most n runes and marks the cut.
func Clip(text string, n int) string {
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	return string([]rune(text)[:n-1]) + "…"
}

// lineCommand matches a GitHub workflow command at the start of a line, after white space or colour
// codes.
var lineCommand = lazy.Regexp(`(?m)^((?:[ \t]|\x1b\[[0-9;]*m)*)::`)

// bracketCommand matches GitHub's older command syntax, and those of Azure Pipelines and TeamCity.
// They act anywhere in a line.
var bracketCommand = lazy.Regexp(`##(\w*)\[`)

// Disarm escapes text so that no line of it acts as a workflow command in a CI job's log. Call it last, so that it sees
// the same lines as the CI runner (docs/reference/report.md#every-format).
func Disarm(text []byte) []byte {
	if !bytes.Contains(text, []byte("::")) && !bytes.Contains(text, []byte("##")) {
		return text
	}
	text = lineCommand().ReplaceAll(text, []byte(`$1\::`))
	return bracketCommand().ReplaceAll(text, []byte(`##$1\[`))
}

// DisarmXML does to XML what [Disarm] does to text, without changing its meaning. An encoder that
// escapes line breaks leaves no line to begin a command.
func DisarmXML(text []byte) []byte {
	return bracketCommand().ReplaceAll(text, []byte(`##$1&#91;`))
}

// Inert escapes invisible characters and CI log commands in JSON, as [Visible] and [Disarm] do in plain text. The JSON
// keeps its meaning, because such characters occur only in strings, where \u escapes are allowed.
func Inert(text []byte) []byte {
	if !bytes.Contains(text, []byte("##")) && !slices.ContainsFunc(text, func(c byte) bool { return c > '~' || c < ' ' && c != '\n' }) {
		return text // nothing needs escaping, so avoid copying a large report twice
	}
	text = bracketCommand().ReplaceAll(text, []byte(`##$1\u005b`))
	var b bytes.Buffer
	for _, r := range string(text) {
		if r == '\n' || isPrintable(r) {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.Bytes()
}
