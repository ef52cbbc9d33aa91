// Package codeowners finds the owners of a file as each forge defines them
// (docs/reference/pull-request-settings.md#code-owners). It knows nothing of stacks.
package codeowners

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

const (
	bytesMax   = 3_000_000 // GitHub ignores a larger file
	githubFile = ".github/CODEOWNERS"
	giteaFile  = ".gitea/CODEOWNERS"
	gitlabFile = ".gitlab/CODEOWNERS"
)

// A File is a repository's CODEOWNERS. The zero value defines no owners.
type File struct {
	Name    string
	Ignored []string // further files, which are not read
	Invalid []string // positions of the lines that cannot be parsed

	lastMatch  []rule     // the rules in GitHub's syntax
	everyMatch []rule     // the rules in Gitea's syntax
	sections   []*section // the sections in GitLab's syntax
	heading    heading    // the last one that was read
}

// A rule is one line.
type rule struct {
	covers func(file string) bool
	owners []string // logins, org/team or email addresses
	// invalid is the position of a line that cannot be parsed. The forges skip such a line,
	// which would let the owners of a broader one approve in its place.
	invalid string
}

// Read returns the first CODEOWNERS of a repository on a kind of forge. Gitea itself does not
// look in .github, but repositories there rely on Assize doing so.
func Read(tree fs.FS, kind string) (f File) {
	var size int64
	for _, name := range listNames() {
		switch info, err := fs.Stat(tree, name); {
		case err != nil:
		case f.Name != "" || !isRead(name, kind):
			f.Ignored = append(f.Ignored, name)
		default:
			f.Name, size = name, info.Size()
		}
	}
	if f.Name == "" {
		return f
	}
	if size > bytesMax {
		return f.invalidate("over 3 MB")
	}

	text, err := fs.ReadFile(tree, f.Name)
	if err != nil {
		return f.invalidate("unreadable")
	}
	return f.parse(text, kind)
}

// ReadWith is [Read] for a commit that is not checked out. read returns [fs.ErrNotExist] for a missing file.
func ReadWith(read func(name string) ([]byte, error), kind string) File {
	for _, name := range listNames() {
		if !isRead(name, kind) {
			continue
		}
		f := File{Name: name}
		switch text, err := read(name); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil || len(text) > bytesMax:
			return f.invalidate("unreadable")
		default:
			return f.parse(text, kind)
		}
	}
	return File{}
}

func listNames() []string {
	return []string{githubFile, "CODEOWNERS", "docs/CODEOWNERS", giteaFile, gitlabFile}
}

func (f File) parse(text []byte, kind string) File {
	f.scanLines(string(text), func(line, position string) { f.addLine(kind, line, position) })
	return f
}

// scanLines visits the lines that are neither empty nor comments.
func (f *File) scanLines(text string, visit func(line, position string)) {
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			visit(line, fmt.Sprintf("%s:%d", f.Name, i+1))
		}
	}
}

func isRead(name, kind string) bool {
	switch name {
	case githubFile:
		return kind != forge.GitLab
	case giteaFile:
		return kind == forge.Gitea
	case gitlabFile:
		return kind == forge.GitLab
	}
	return true
}

// invalidate makes the owners of every file unknown.
func (f File) invalidate(reason string) File {
	f.addRule(&f.everyMatch, rule{covers: matchGlobs("**"), invalid: f.Name + " (" + reason + ")"})
	return f
}

// addLine parses a CODEOWNERS line in the syntax of the file's forge. On Gitea, a file at a path that GitHub also reads
// can be in either forge's syntax, so a line that makes sense in both gets both meanings.
func (f *File) addLine(kind, line, position string) {
	if kind == forge.GitLab {
		f.addGitLabLine(line, position)
		return
	}
	if f.Name == giteaFile {
		f.addRule(&f.everyMatch, parseGiteaLine(line, position))
		return
	}

	github := parseGitHubLine(line, position)
	if kind == forge.Gitea && f.Name != githubFile {
		gitea := parseGiteaLine(line, position)
		if hasExpression(line) || github.invalid != "" && gitea.invalid == "" {
			f.addRule(&f.everyMatch, gitea)
			if github.invalid != "" {
				return
			}
		}
	}
	f.addRule(&f.lastMatch, github)
}

func (f *File) addRule(rules *[]rule, r rule) {
	*rules = append(*rules, r)
	if r.invalid != "" {
		f.Invalid = append(f.Invalid, r.invalid)
	}
}

// Owners returns the lists of owners for a change to the files. From each list, one owner or the list's quorum must
// approve. invalid is the position of an invalid line that may cover one of the files.
func (f File) Owners(files ...string) (lists [][]string, invalid string) {
	for _, file := range files {
		for _, r := range f.matchRules(file) {
			invalid = cmp.Or(invalid, r.invalid)
			if r.owners != nil && !slices.ContainsFunc(lists, func(other []string) bool { return slices.Equal(r.owners, other) }) {
				lists = append(lists, r.owners)
			}
		}
	}
	return lists, invalid
}

func findLastMatch(rules []rule, file string) []rule {
	for _, r := range slices.Backward(rules) {
		if r.covers(file) {
			return []rule{r}
		}
	}
	return nil
}

func (f File) matchRules(file string) []rule {
	matched := findLastMatch(f.lastMatch, file)
	for _, s := range f.sections {
		if s.required && !matchGlobs(s.excluded...)(file) {
			matched = append(matched, findLastMatch(s.rules, file)...)
		}
	}
	for _, r := range f.everyMatch {
		if r.covers(file) {
			matched = append(matched, r)
		}
	}
	return matched
}
