package manual

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// LinkMarkdown returns Markdown in which each reference is a link. A reference in a code block or in the middle of a code span
// gets its link in a last paragraph instead, because the code keeps users' text inert and must not be split.
// Links are left out if the result would have more than limit bytes.
func (s Site) LinkMarkdown(text string, limit int) string {
	if s == "" || !strings.Contains(text, folder) {
		return text
	}
	l := &markdownLinker{site: s, room: limit - len(text)}
	var code fence
	for line := range strings.Lines(text) {
		isHTML := strings.HasPrefix(strings.TrimSpace(line), "<") || strings.Contains(line, "<code>")
		l.writeLine(line, code.contains(line) || isHTML || strings.HasPrefix(line, "    "))
	}
	l.writeRemainingLinks()
	return l.String()
}

type markdownLinker struct {
	strings.Builder
	site      Site
	room      int       // bytes that links may still add
	linked    []Address // the addresses that were linked where they occur
	remaining []Address // the addresses that occur where a link is not possible
}

// writeLine links the references of a line. isLiteral says that the line is not read as Markdown.
func (l *markdownLinker) writeLine(line string, isLiteral bool) {
	done := 0
	for _, r := range Find(line) {
		start, end, ok := linkExtent(line, r)
		if isLiteral || !ok {
			if !slices.Contains(l.remaining, r.Address) {
				l.remaining = append(l.remaining, r.Address)
			}
			continue
		}
		target := "](" + l.site.URL(r.Address) + ")"
		if l.takeRoom(len("[") + len(target)) {
			l.WriteString(line[done:start] + "[" + line[start:end] + target)
			l.linked = append(l.linked, r.Address)
			done = end
		}
	}
	l.WriteString(line[done:])
}

func (l *markdownLinker) writeRemainingLinks() {
	separator := "\n\nIn the manual: "
	written := false
	for _, a := range l.remaining {
		link := separator + "[`" + a.String() + "`](" + l.site.URL(a) + ")"
		if !slices.Contains(l.linked, a) && l.takeRoom(len(link)+len("\n")) {
			l.WriteString(link)
			separator, written = ", ", true
		}
	}
	if written {
		l.WriteString("\n")
	}
}

func (l *markdownLinker) takeRoom(bytes int) bool {
	if bytes > l.room {
		return false
	}
	l.room -= bytes
	return true
}

var backticks = lazy.Regexp("`+")

// linkExtent returns the part of a line that becomes the text of a reference's link: the reference, or a code span that
// has nothing else but punctuation. ok is false for a reference in any other code span.
func linkExtent(line string, r Reference) (start, end int, ok bool) {
	var opening []int // the backticks that have begun the current span
	for _, run := range backticks().FindAllStringIndex(line, -1) {
		if opening == nil {
			opening = run
			continue
		}
		if run[1]-run[0] != opening[1]-opening[0] {
			continue
		}
		if opening[0] < r.Start && r.End < run[1] {
			content := line[opening[1]:run[0]]
			return opening[0], run[1], strings.Trim(content, "().,;:") == r.String()
		}
		opening = nil
	}
	return r.Start, r.End, opening == nil || opening[0] > r.Start
}

// A fence follows the fenced code blocks of a Markdown text, line by line.
type fence struct {
	opening string // the backticks that have begun the current block; "" outside a block
}

// contains reports whether the next line of the text belongs to a code block.
func (f *fence) contains(line string) bool {
	line = strings.TrimLeft(strings.TrimSpace(line), "> ")
	rest := strings.TrimLeft(line, "`")
	run := line[:len(line)-len(rest)]
	switch {
	case f.opening == "" && len(run) >= 3 && !strings.Contains(rest, "`"):
		f.opening = run
	case f.opening == "":
		return false
	case len(run) >= len(f.opening) && rest == "":
		f.opening = ""
	}
	return true
}
