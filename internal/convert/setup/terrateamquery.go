package setup

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// maxQueryWords bounds a tag query, and so the depth of its evaluation.
const maxQueryWords = 1000

var queryWord = lazy.Regexp(`[()]|"[^"]*"|'[^']*'|[^\s()]+`)

// A tagQuery evaluates Terrateam's query language for one project while it parses.
type tagQuery struct {
	words         []string
	owner, target *dirspace
	unknown       bool
}

// evaluateQuery reports whether a Terrateam tag query, from the named section of ds's settings, selects target. If the
// query is invalid or depends on the pull request, known is false and the user gets a note.
func (ds *dirspace) evaluateQuery(section, text string, target *dirspace) (matches, known bool) {
	q := tagQuery{words: queryWord().FindAllString(text, maxQueryWords+1), owner: ds, target: target}
	q.unknown = len(q.words) > maxQueryWords
	matches = len(q.words) == 0 || q.readOr()

	if q.unknown || len(q.words) > 0 {
		ds.skip(fmt.Sprintf("the tag query %.80q in %s is invalid or depends on the branch; convert that entry by hand", text, section))
		return false, false
	}
	return matches, true
}

func (q *tagQuery) accept(word string) bool {
	if len(q.words) == 0 || q.words[0] != word {
		return false
	}
	q.words = q.words[1:]
	return true
}

func (q *tagQuery) readOr() bool {
	matches := q.readAnd()
	for q.accept("or") {
		matches = q.readAnd() || matches
	}
	return matches
}

func (q *tagQuery) readAnd() bool {
	matches, implicit := q.readTerm(), false
	for len(q.words) > 0 && q.words[0] != "or" && q.words[0] != ")" {
		implicit = !q.accept("and") || implicit
		matches = q.readTerm() && matches
	}
	if implicit && len(q.words) > 0 && q.words[0] == "or" { // Terrateam's grammar gives "a b or c" no precedence
		q.unknown = true
	}
	return matches
}

func (q *tagQuery) readTerm() bool {
	switch {
	case q.accept("not"):
		return !q.readTerm()
	case q.accept("("):
		matches := q.readOr()
		q.unknown = !q.accept(")") || q.unknown
		return matches
	case len(q.words) == 0 || slices.Contains([]string{")", "and", "or", "in"}, q.words[0]):
		q.words, q.unknown = nil, true
		return false
	}

	tag := strings.Trim(q.words[0], `"'`)
	q.words = q.words[1:]
	part, inDir := strings.CutPrefix(tag, "dir~")
	if q.accept("in") {
		inDir, q.unknown = true, !q.accept("dir") || q.unknown
	}

	switch kind, value, _ := strings.Cut(tag, ":"); {
	case inDir:
		return strings.Contains("/"+relativePath(q.target.source.base, q.target.Dir)+"/", "/"+part+"/")
	case kind == "relative_dir":
		return path.Join(q.owner.Dir, value) == q.target.Dir
	case kind == "branch" || kind == "dest_branch":
		q.unknown = true
	}
	return slices.Contains(q.target.tags, tag)
}
