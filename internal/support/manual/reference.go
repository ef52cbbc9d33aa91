// Package manual reads the manual's pages, and turns the references to them in Assize's messages into
// commands and links. A message names a page by its path in the source tree, so that the message can be stored
// and then shown in any kind of output.
package manual

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// folder is the manual's directory, both in the source tree and in a server's URLs.
const folder = "docs/"

// command is the start of the command line that prints a page. The page's address follows it.
const command = "assize manual "

// A Reference is the place in a text that names a page of the manual.
type Reference struct {
	Address
	Start, End int // offsets in the text
}

var (
	pagePath = lazy.Regexp(`\bdocs/([a-z-]+/[a-z\d-]+\.md)\b(?:#([\w-]+))?`)

	// The following patterns match the text before or after a path. Backticks may surround the path.
	longerPath   = lazy.Regexp(`[/."-]$`)
	introduction = lazy.Regexp("(?:\\b[Ss]ee:?\\s+|(?:^|[^]])\\()`?$")
	continuation = lazy.Regexp("^`? lists ")
)

// Find returns the references in a text. The text may also name a user's own file, so a path counts only if the manual has
// that page. In addition, the path must have an anchor, follow "see" or "(", or precede "lists".
func Find(text string) (found []Reference) {
	if !strings.Contains(text, folder) {
		return nil
	}
	const context = 40 // how many bytes before a path are examined
	for _, m := range pagePath().FindAllStringSubmatchIndex(text, -1) {
		r := Reference{Address: Address{Page: text[m[2]:m[3]]}, Start: m[0], End: m[1]}
		if m[4] >= 0 {
			r.Anchor = text[m[4]:m[5]]
		}
		before := text[max(0, r.Start-context):r.Start]
		if !isKnownPage(r.Page) || longerPath().MatchString(before) || strings.HasSuffix(before, command) {
			continue
		}
		if r.Anchor != "" || introduction().MatchString(before) || continuation().MatchString(text[r.End:]) {
			found = append(found, r)
		}
	}
	return found
}

// replaceReferences returns a text in which each reference is replaced with the result of replace.
func replaceReferences(text string, replace func(Reference) string) string {
	found := Find(text)
	if len(found) == 0 {
		return text
	}
	var b strings.Builder
	done := 0
	for _, r := range found {
		b.WriteString(text[done:r.Start])
		b.WriteString(replace(r))
		done = r.End
	}
	b.WriteString(text[done:])
	return b.String()
}

// WithCommands returns a text for a terminal, in which each reference is the command that prints its page.
// Unlike a URL, the command needs no network and always shows the manual of this version.
func WithCommands(text string) string {
	return replaceReferences(text, func(r Reference) string {
		before, after := text[:r.Start], text[r.End:]
		endsLine := after == "" || after[0] == '\n'
		standsAlone := endsLine && (before == "" || strings.HasSuffix(before, ": "))
		if standsAlone || strings.HasSuffix(before, "`") {
			return command + r.String()
		}
		return "`" + command + r.String() + "`"
	})
}
