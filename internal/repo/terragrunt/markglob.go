package terragrunt

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

const (
	// boundaryFlag precedes the pattern. It can make Terragrunt fail, but does not change which files match.
	boundaryFlag = "--terragrunt-boundary"

	// alternativesMax bounds the patterns that the braces of one pattern stand for.
	alternativesMax = 64
)

// markGlobAsRead records a pattern and returns the absolute paths of its files, in the order of a directory walk.
// The result is unknown unless the pattern is known, lies in the file system and has only syntax that
// [expandAlternatives] understands.
func (c *config) markGlobAsRead(_ partial.Scope, text string, rest []cty.Value, at hcl.Range) cty.Value {
	if strings.HasPrefix(text, boundaryFlag) && len(rest) > 0 {
		text = cmp.Or(partial.Strings(rest[len(rest)-1])[0], partial.Hole)
	}
	pattern, inside := c.resolvePath(c.dir(), text)
	alternatives := expandAlternatives(pattern)
	if !inside || alternatives == nil {
		c.recordGlob(c.dir(), text, at)
		return unknown
	}

	var files []string
	isComplete := true
	for _, alternative := range alternatives {
		glob := coveringGlob(alternative)
		c.recordGlob(".", glob, at)

		dir, below := doublestar.SplitPattern(glob)
		names, ok := configFiles{c}.Glob(c.absPath(dir), below)
		isComplete = isComplete && ok
		matches := newGlobMatcher(alternative, len(alternatives) == 1)
		for _, name := range names {
			if file := path.Join(dir, name); matches(file) {
				files = append(files, c.absPath(file))
			}
		}
	}
	if !isComplete {
		return unknown
	}
	if len(files) == 0 {
		return cty.ListValEmpty(cty.String)
	}
	slices.SortFunc(files, func(a, b string) int { return slices.Compare(strings.Split(a, "/"), strings.Split(b, "/")) })
	return stringList(slices.Compact(files))
}

// expandAlternatives returns the patterns without braces that a pattern stands for. It returns nil for character classes,
// escapes, and nested or empty alternatives, where the library that Terragrunt uses has rules of its own.
func expandAlternatives(pattern string) []string {
	before, rest, hasBraces := strings.Cut(pattern, "{")
	if strings.ContainsAny(before, `[]\}`) {
		return nil
	}
	if !hasBraces {
		return []string{pattern}
	}
	choices, after, isClosed := strings.Cut(rest, "}")
	if !isClosed || strings.ContainsAny(choices, `[]\{`) {
		return nil
	}

	var all []string
	endings := expandAlternatives(after)
	for choice := range strings.SplitSeq(choices, ",") {
		for _, ending := range endings {
			all = append(all, before+choice+ending)
		}
		if choice == "" || len(all) > alternativesMax {
			return nil
		}
	}
	return all
}

// coveringGlob returns a doublestar glob for at least the files of a pattern without braces. In Terragrunt, ** crosses
// directories wherever it stands, as in **.yaml. In doublestar, it does so only as a whole segment.
func coveringGlob(pattern string) string {
	first := strings.Index(pattern, "**")
	if first < 0 {
		return pattern
	}
	last := strings.LastIndex(pattern, "**")
	dir, _ := path.Split(pattern[:first])
	after := pattern[last+len("**"):]
	isWholeSegment := (last == 0 || pattern[last-1] == '/') && strings.HasPrefix(after, "/")
	if isWholeSegment {
		return dir + "**" + after
	}
	return dir + "**/*" + after
}

// newGlobMatcher returns a function that matches names against a glob without braces, as Terragrunt does. isWhole is
// false if the glob is one of several alternatives from a brace expansion.
func newGlobMatcher(pattern string, isWhole bool) func(name string) bool {
	// Between two literals, the slashes around ** can be the same slash: a/**/b matches a/b, but a/**/*.tf needs a subdirectory.
	if prefix, suffix, ok := strings.Cut(pattern, "**"); ok && isWhole && !strings.ContainsAny(prefix+suffix, "*?") {
		return func(name string) bool { return strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix) }
	}
	wildcards := strings.NewReplacer(`\*\*`, ".*", `\*`, "[^/]*", `\?`, "[^/]")
	return regexp.MustCompile("(?s)^" + wildcards.Replace(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "?"))) + "$").MatchString
}
