package scan

import (
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file finds the files that a stack writes, which are no reason to refuse a plan that
// watches them (docs/concepts/warrant.md#watched-paths).

// recordWritten records a path that the stack writes, as a glob. Each unknown part of the path becomes *, so it matches
// within one path segment.
func (a *fileAccess) recordWritten(name string) {
	const unknown = "\x03" // stands in for partial.Hole, because inTree rejects a path with unknown parts
	if name == "" || strings.HasPrefix(name, partial.Hole) {
		return
	}
	if name, inside := a.inTree(strings.ReplaceAll(name, partial.Hole, unknown)); inside {
		a.written = append(a.written, strings.ReplaceAll(settings.QuoteGlob(name), unknown, "*"))
	}
}

var (
	redirection   = lazy.Regexp(`(?:(?:^|[^=>-])>>?|\btee(?:[ \t]+-a)?[ \t]|\s(?:-o|--?out(?:put)?(?:-?file)?)[ =])[ \t]*["']?([^\s"';&|<>()]+)`)
	shellVariable = lazy.Regexp(`\$\w+|\$\{\w+\}`)
)

// recordRedirections records the files to which a command or script sends its output.
func (a *fileAccess) recordRedirections(text, workDir string) {
	for _, match := range redirection().FindAllStringSubmatch(text, -1) {
		name := shellVariable().ReplaceAllString(match[1], partial.Hole)
		if !path.IsAbs(name) && !strings.HasPrefix(name, partial.Hole) {
			name = workDir + "/" + name
		}
		a.recordWritten(name)
	}
}
