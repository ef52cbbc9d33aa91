package page

import (
	"html"
	"strings"
)

// Code shows untrusted text in HTML, on one line of at most limit characters: inside of <code>
// nothing is markup, a mention or a reference.
func Code(text string, limit int) string {
	return "<code>" + html.EscapeString(Clip(Visible(text), limit)) + "</code>"
}

// Fit writes parts to b, in order, until the next part would exceed a total of room bytes. It returns the number of
// parts that it did not write.
func Fit(b *strings.Builder, parts []string, room int) (left int) {
	for i, part := range parts {
		room -= len(part)
		if room < 0 {
			return len(parts) - i
		}
		b.WriteString(part)
	}
	return 0
}
