package terragrunt

import (
	"path"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Files that select the units of terragrunt run --all in their directory.
const (
	excludesName = ".terragrunt-excludes"
	filtersName  = ".terragrunt-filters"
)

// A filter is one line of an excludes or filters file. A unit matches the filter if it matches all the filter's terms.
type filter struct {
	file    string
	negated bool
	terms   []filterTerm
}

type filterTerm struct {
	negated   bool
	attribute string // name, path or type
	glob      string
}

// A selection holds the filters of one directory.
type selection struct {
	filters []filter
	problem *problem.Error
}

// FindFilter returns the excludes or filters file in a parent directory that excludes the unit in dir, or "" if there
// is none.
func (l *Loader) FindFilter(dir string) (string, *problem.Error) {
	for _, above := range parentDirs(dir) {
		s := memoize(&l.selections, above, func() selection { return l.readSelection(above) })
		if s.problem != nil {
			return "", s.problem
		}
		if file := s.findFilter(strings.TrimPrefix(dir, above+"/")); file != "" {
			return file, nil
		}
	}
	return "", nil
}

// findFilter returns the filter file that excludes the unit in dir, or "". As in Terragrunt, a unit must match a
// positive filter, if there are any, and must match no negated filter.
func (s selection) findFilter(dir string) (file string) {
	selected := false
	for _, f := range s.filters {
		switch matches := f.matches(dir); {
		case f.negated && matches:
			return f.file
		case !f.negated:
			file, selected = f.file, selected || matches
		}
	}
	if selected {
		return ""
	}
	return file
}

func (f filter) matches(dir string) bool {
	values := map[string]string{"name": path.Base(dir), "path": dir, "type": "unit"}
	for _, term := range f.terms {
		if doublestar.MatchUnvalidated(term.glob, values[term.attribute]) == term.negated {
			return false
		}
	}
	return true
}

func (l *Loader) readSelection(dir string) (s selection) {
	for _, base := range []string{excludesName, filtersName} {
		name := path.Join(dir, base)
		if l.statPath(name) == missing {
			continue
		}
		text, err := l.readFile(name)
		if err != nil {
			return selection{problem: problem.New(api.Invalid, "cannot read %s: %w", quotePath(name), err).WithHint("replace it with a text file, or remove it")}
		}
		for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
			if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
				continue
			}
			if base == excludesName {
				line = "!" + line
			}
			f, ok := parseFilter(line)
			if !ok {
				at := startOf(name)
				at.Start.Line, at.End.Line = i+1, i+1
				return selection{problem: Problem(at, "cannot tell which units this filter selects",
					"filter by name, path or type, with | only after a positive term, or list the units to run under stacks.include")}
			}
			f.file = name
			s.filters = append(s.filters, f)
		}
	}
	return s
}

// parseFilter parses one Terragrunt filter expression. ok is false for expressions that need Git, the dependency graph
// or a unit's configuration.
func parseFilter(line string) (f filter, ok bool) {
	for text := range strings.SplitSeq(line, "|") {
		term, ok := parseFilterTerm(strings.TrimSpace(text))
		if !ok {
			return f, false
		}
		f.terms = append(f.terms, term)
	}
	f.negated, f.terms[0].negated = f.terms[0].negated, false
	return f, !f.negated || len(f.terms) == 1
}

func parseFilterTerm(text string) (term filterTerm, ok bool) {
	for strings.HasPrefix(text, "!") {
		term.negated, text = !term.negated, strings.TrimSpace(text[1:])
	}
	attribute, value, explicit := strings.Cut(text, "=")
	switch {
	case explicit:
		term.attribute, text = strings.TrimSpace(attribute), strings.TrimSpace(value)
	case strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}"):
		term.attribute, text = "path", text[1:len(text)-1]
	case strings.Contains(text, "/") || text == ".":
		term.attribute = "path"
	default:
		term.attribute = "name"
	}
	if text == "" || strings.Contains(text, "...") || strings.ContainsAny(text[:1], "[^/") {
		return term, false
	}
	segments := strings.Split(path.Clean(text), "/")
	for i, segment := range segments {
		if segment == "**" { // in Terragrunt, ** matches at least one directory
			segments[i] = "*/**"
		}
	}
	term.glob = strings.Join(segments, "/")
	known := term.attribute == "name" || term.attribute == "path" || term.attribute == "type"
	return term, known && doublestar.ValidatePattern(term.glob)
}

// IsFilterFile reports whether a file selects the units below its directory.
func IsFilterFile(name string) bool {
	return path.Base(name) == excludesName || path.Base(name) == filtersName
}
