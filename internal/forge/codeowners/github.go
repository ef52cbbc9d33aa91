package codeowners

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// ownerLine separates the pattern, in which a backslash escapes a space, from the owners.
	ownerLine = lazy.Regexp(`^((?:\\.|[^\s\\])*\\?)([^#]*)`)
	ownerName = lazy.Regexp(`^(@[\w.-]+(/[\w.-]+)?|[^@]+@[^@]+\.[^@]+)$`)
)

func parseGitHubLine(line, position string) rule {
	parts := ownerLine().FindStringSubmatch(line)
	globs, valid := ownerGlobs(parts[1])
	r := rule{covers: matchGlobs(globs...)}
	for _, owner := range strings.Fields(parts[2]) {
		r.owners = append(r.owners, strings.TrimPrefix(owner, "@"))
		valid = valid && ownerName().MatchString(owner)
	}
	if !valid {
		r.owners, r.invalid = nil, position
	}
	return r
}

// ownerGlobs converts a gitignore pattern without negation and character ranges. For an
// invalid one, it returns everything below the directory that precedes the mistake.
func ownerGlobs(pattern string) (globs []string, valid bool) {
	var glob strings.Builder
	for i := 0; i < len(pattern); i++ {
		c := pattern[i]
		switch {
		case c == '[', c == '!' && i == 0, c == '\\' && i == len(pattern)-1, strings.HasPrefix(pattern[i:], "***"):
			return []string{path.Join(".", path.Dir(glob.String()+"x"), "**")}, false
		case c == '\\':
			glob.WriteString(pattern[i : i+2])
			i++
		case c == '{' || c == '}':
			glob.WriteString(`\` + string(c))
		default:
			glob.WriteByte(c)
		}
	}
	name, directory := strings.CutSuffix(glob.String(), "/")
	if name == "" {
		return nil, true // "/" matches nothing
	}
	if !strings.Contains(name, "/") {
		name = "**/" + name
	}
	name = strings.TrimPrefix(name, "/")
	switch {
	case directory:
		return []string{name + "/**/*"}, true
	case path.Base(name) == "**":
		return []string{name + "/*"}, true
	case path.Base(name) == "*": // unlike in gitignore, it does not reach into directories
		return []string{name}, true
	}
	return []string{name, name + "/**/*"}, true
}

func matchGlobs(globs ...string) func(file string) bool {
	return func(file string) bool {
		return slices.ContainsFunc(globs, func(glob string) bool { return doublestar.MatchUnvalidated(glob, file) })
	}
}
