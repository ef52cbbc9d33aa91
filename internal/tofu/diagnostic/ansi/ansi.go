// Package ansi recognises the colour codes in the output of tools and scanners.
package ansi

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// Color matches one colour code. Programs such as grep follow each with the code that erases
// the rest of the line, so it matches that too.
var Color = lazy.Regexp(`\x1b\[[0-9;]*[mK]`)

// Strip removes colour codes from text.
func Strip(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text
	}
	return Color().ReplaceAllString(text, "")
}
