package stack

import (
	"errors"
	"regexp"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// IsPattern reports whether a stack argument is a glob.
func IsPattern(arg string) bool { return strings.ContainsAny(arg, "*?[{") }

// KeyMatches reports whether a glob such as infra/**:prod matches a key. The part after
// the colon is matched against the instance alone, because ** next to a colon would
// mean only * (docs/reference/rollouts.md#selecting-stacks).
func KeyMatches(pattern, key string) (bool, error) {
	ok, err := doublestar.Match(pattern, key)
	if err != nil {
		return false, invalidPattern(pattern, err)
	}
	paths, instances, both := CutInstance(pattern)
	path, instance, has := strings.Cut(key, ":")
	if !both || !has {
		return ok, nil
	}
	return doublestar.MatchUnvalidated(paths, path) && doublestar.MatchUnvalidated(instances, instance), nil
}

// CheckPattern returns an error if a glob is malformed.
func CheckPattern(pattern string) error {
	if !doublestar.ValidatePattern(pattern) {
		return invalidPattern(pattern, doublestar.ErrBadPattern)
	}
	return nil
}

func invalidPattern(pattern string, cause error) error {
	return problem.New(api.Invalid, "invalid stack pattern %q: %w", pattern, cause).WithHint("use a quoted glob, such as 'infra/**' or '**:prod'")
}

// CutInstance cuts a pattern at its colon, unless that is inside alternatives, as in
// {network:prod,dns}.
func CutInstance(pattern string) (paths, instances string, ok bool) {
	paths, instances, ok = strings.Cut(pattern, ":")
	return paths, instances, ok && strings.Count(paths, "{") == strings.Count(paths, "}") && strings.Count(paths, "[") == strings.Count(paths, "]")
}

// Selects reports whether a key, a directory or a glob names the stack with a key. An
// invalid glob names none.
func Selects(pattern, key string) bool {
	if rest, ok := strings.CutPrefix(key, pattern); ok && (rest == "" || rest[0] == ':') {
		return true
	}
	if !IsPattern(pattern) {
		return false
	}
	ok, _ := KeyMatches(pattern, key)
	return ok
}

// ExactPattern returns a pattern that matches one key.
func ExactPattern(key string) string {
	var pattern strings.Builder
	for _, r := range key {
		if strings.ContainsRune(`\*?[]{},`, r) {
			pattern.WriteByte('\\')
		}
		pattern.WriteRune(r)
	}
	return "{" + pattern.String() + "}"
}

// PatternRegexp returns a regular expression, valid in Go and in PostgreSQL, for the keys and names that a glob selects.
// A glob that matches a directory selects its instances too.
func PatternRegexp(pattern string) (string, error) {
	if strings.ContainsAny(pattern, `[]\`) {
		return "", invalidPattern(pattern, errors.New("a server supports only *, **, ? and {a,b}"))
	}
	if err := CheckPattern(pattern); err != nil {
		return "", err
	}

	var expr strings.Builder
	depth := 0 // of braces
	for _, token := range patternTokens().FindAllString(pattern, -1) {
		switch {
		case token == "/**/":
			expr.WriteString("/(.*/)?")
		case token == "/**":
			expr.WriteString("(/.*)?")
		case token == "**/":
			expr.WriteString("(.*/)?")
		case token == "**":
			expr.WriteString(".*")
		case token == "*":
			expr.WriteString("[^/]*")
		case token == "?":
			expr.WriteString("[^/]")
		case token == "{":
			depth++
			expr.WriteString("(")
		case token == "}" && depth > 0:
			depth--
			expr.WriteString(")")
		case token == "," && depth > 0:
			expr.WriteString("|")
		default:
			expr.WriteString(regexp.QuoteMeta(token))
		}
	}
	return "^" + expr.String() + "(:.*)?$", nil
}

var patternTokens = lazy.Regexp(`(?s)/?\*\*/?|.`)
