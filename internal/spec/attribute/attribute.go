// Package attribute finds the @embed and @tag attributes in CUE source. It searches the text, so that a process
// without resource limits need not parse it. An attribute in a comment or a string is therefore found too.
package attribute

import (
	"io/fs"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	embed    = lazy.Regexp(`@embed\((?:[^)]*?,)?\s*(file|glob)\s*=\s*(?:"([^"\n]*)"|([^,)\n]*))`)
	tag      = lazy.Regexp(`@tag\(\s*"?([\pL\pN_]+)`)
	wildcard = lazy.Regexp(`[*?\[\\]`)
)

// Embeds returns the files that the source embeds, as patterns for [fs.Glob] that are relative to its directory. It
// omits paths that leave that directory, which CUE refuses.
func Embeds(source []byte) []string {
	var patterns []string
	for _, match := range embed().FindAllSubmatch(source, -1) {
		pattern := string(match[2]) + strings.TrimSpace(string(match[3]))
		if !fs.ValidPath(pattern) {
			continue
		}
		if string(match[1]) == "file" {
			pattern = wildcard().ReplaceAllString(pattern, `\$0`)
		}
		patterns = append(patterns, pattern)
	}
	return patterns
}

// Tags returns the names of the tags that the source declares.
func Tags(source []byte) []string {
	var names []string
	for _, match := range tag().FindAllSubmatch(source, -1) {
		names = append(names, string(match[1]))
	}
	return names
}
