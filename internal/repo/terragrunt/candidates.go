package terragrunt

import (
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
)

// candidatesMax limits how many candidate files are read when a configuration's path is partly unknown.
const candidatesMax = 32

// An Unread is a configuration that a unit may use and that the evaluation has not read.
type Unread struct {
	Position string // the position of the include block or the function call
	Path     string // absolute; "" if it is not known
	Glob     string // if Path is not known, a glob for the possible files; "" if they are outside the root
}

// candidateConfigs returns the configuration files that a partly unknown path may name. If they cannot be listed, it
// adds an [Unread] entry to the unit instead.
func (c *config) candidateConfigs(text string, at hcl.Range) []string {
	c.markIncomplete(at)
	unread := Unread{Position: formatPosition(at)}
	switch {
	case hasHole(text):
		unread.Glob = c.globPattern(c.dir(), text)
	case path.IsAbs(text):
		unread.Path = text
	default:
		unread.Path = path.Join(c.absPath(c.dir()), text)
	}
	if strings.HasSuffix(strings.TrimSuffix(unread.Glob, ".json"), ".hcl") {
		names := memoize(&c.globs, unread.Glob, func() []string {
			found, _ := configFiles{c}.Glob(c.root, unread.Glob) // if the glob fails, the files are recorded as unread
			return slices.DeleteFunc(found, IsGenerated)
		})
		if len(names) > 0 && len(names) <= candidatesMax && !slices.ContainsFunc(names, c.isNoCandidate) {
			return names
		}
	}
	c.noteUnread(unread)
	return nil
}

// isNoCandidate reports whether a file must not be read as a guess for a partly unknown path, because reading it could
// give the unit a false error or cycle.
func (c *config) isNoCandidate(name string) bool {
	f := c.parseFile(name)
	return name == c.path || strings.HasPrefix(path.Base(name), "terragrunt.") || len(f.problems) > 0 || f.sections["include"] != nil
}

func (e *evaluation) noteUnread(u Unread) {
	if !slices.Contains(e.unit.Unread, u) {
		e.unit.Unread = append(e.unit.Unread, u)
	}
}

// includeCandidates adds the files that an include with a partly unknown path may name.
func (c *config) includeCandidates(text string, at hcl.Range, label, strategy string) {
	for _, name := range c.candidateConfigs(text, at) {
		if !slices.ContainsFunc(c.includes, func(in *include) bool { return in.label == label && in.path == name }) {
			in := &include{config: c.newConfig(name, c.values), label: label, strategy: strategy, maybe: true}
			in.owner, c.includes = c, append(c.includes, in)
		}
	}
}
