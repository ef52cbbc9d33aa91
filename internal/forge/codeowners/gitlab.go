package codeowners

import (
	"slices"
	"strconv"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	sectionHeading = lazy.Regexp(`^(\^?)\[([^]]+)\](?:\[\s*(\d{1,3})\s*\])?(\s.*)?$`)
	gitlabLine     = lazy.Regexp(`^(!?)((?:\\.|\S)*)(.*)`)
	gitlabOwner    = lazy.Regexp(`^(@[\w.-]+(/[\w.-]+)*|(?i:@@(developer|maintainer|owner)s?)|[^@]+@[^@]+\.[^@]+)$`)
)

// A section is one named section of GitLab's CODEOWNERS. The last matching line wins within each section separately.
type section struct {
	name     string
	required bool // at least one of the section's headings is not optional
	rules    []rule
	excluded []string // globs
}

// A heading applies to the lines up to the next one.
type heading struct {
	name      string
	optional  bool
	approvals int
	owners    string // the default owners, for lines that name none
}

func (f *File) addGitLabLine(line, position string) {
	if m := sectionHeading().FindStringSubmatch(line); m != nil {
		approvals, _ := strconv.Atoi(m[3]) // the heading need not give a number of approvals
		f.heading = heading{name: strings.ToLower(m[2]), optional: m[1] != "", approvals: approvals, owners: m[4]}
		return
	}

	parts := gitlabLine().FindStringSubmatch(line)
	glob := gitlabGlob(parts[2])
	if strings.HasPrefix(strings.TrimPrefix(line, "^"), "[") || !doublestar.ValidatePattern(glob) {
		f.addRule(&f.everyMatch, rule{covers: matchGlobs("**"), invalid: position})
		return
	}
	s := f.findSection()
	if parts[1] != "" {
		s.excluded = append(s.excluded, glob)
		return
	}

	r, owners := rule{covers: matchGlobs(glob)}, parts[3]
	if owners == "" {
		owners = f.heading.owners
	}
	// Owners keep their @, because only the forge knows whether a name is a user or a group. Names in a trailing
	// comment count as owners too.
	r.owners = slices.DeleteFunc(strings.Fields(owners), func(word string) bool { return !gitlabOwner().MatchString(word) })
	if r.owners = forge.WithQuorum(f.heading.approvals, r.owners); len(r.owners) == 0 {
		r.owners = nil
		if owners != "" {
			r.invalid = position
		}
	}
	f.addRule(&s.rules, r)
}

// findSection returns the section of the current heading.
func (f *File) findSection() *section {
	i := slices.IndexFunc(f.sections, func(s *section) bool { return s.name == f.heading.name })
	if i < 0 {
		i, f.sections = len(f.sections), append(f.sections, &section{name: f.heading.name})
	}
	s := f.sections[i]
	s.required = s.required || !f.heading.optional
	return s
}

// gitlabGlob converts a pattern for Ruby's fnmatch, which has no braces and for which a final ** is *.
func gitlabGlob(pattern string) string {
	glob, anchored := strings.CutPrefix(strings.NewReplacer("{", `\{`, "}", `\}`).Replace(pattern), "/")
	if !anchored {
		glob = "**/" + glob
	}
	switch {
	case strings.HasSuffix(pattern, "/"):
		return glob + "**/*"
	case strings.HasSuffix(pattern, "**"):
		return strings.TrimRight(glob, "*") + "*"
	}
	return glob
}
