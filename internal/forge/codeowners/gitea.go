package codeowners

import (
	"path"
	"regexp"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// In a CODEOWNERS line, a backslash escapes any character, and an unescaped # starts a comment.
	giteaWord   = lazy.Regexp(`#.*|(?:\\.?|[^\s\\#])+`)
	giteaEscape = lazy.Regexp(`\\(.)`)

	expressionSyntax = lazy.Regexp(`[.)][*+?]|\(\?|[|\\]|^\^|\$$`)
	globSyntax       = lazy.Regexp(`(^|/)\*`)
)

// splitGiteaLine splits a line of Gitea's CODEOWNERS into its pattern and owners. The line must be neither empty nor a
// comment.
func splitGiteaLine(line string) (pattern string, owners []string) {
	for i, word := range giteaWord().FindAllString(line, -1) {
		if word[0] == '#' {
			break
		}
		if word = giteaEscape().ReplaceAllString(word, "$1"); i == 0 {
			pattern = word
		} else {
			owners = append(owners, strings.TrimPrefix(word, "@"))
		}
	}
	return pattern, owners
}

// hasExpression reports whether a line gives owners to a regular expression, as opposed to a path or glob.
func hasExpression(line string) bool {
	pattern, owners := splitGiteaLine(line)
	return len(owners) > 0 && expressionSyntax().MatchString(pattern) && !globSyntax().MatchString(pattern)
}

func parseGiteaLine(line, position string) rule {
	pattern, owners := splitGiteaLine(line)
	covers, valid := compileGiteaPattern(pattern)
	for _, owner := range owners {
		valid = valid && (ownerName().MatchString("@"+owner) || ownerName().MatchString(owner))
	}
	if !valid || len(owners) == 0 {
		return rule{covers: covers, invalid: position}
	}
	return rule{covers: covers, owners: owners}
}

// compileGiteaPattern reads a regular expression for the whole path, which ! negates. As an
// expression, a glob or a directory would match no file, so those cover what their author meant.
func compileGiteaPattern(pattern string) (covers func(string) bool, valid bool) {
	expression, negated := strings.CutPrefix(pattern, "!")
	expression = strings.TrimPrefix(expression, "/")
	switch {
	case negated:
	case globSyntax().MatchString(pattern) && !expressionSyntax().MatchString(pattern):
		globs, valid := ownerGlobs(pattern)
		return matchGlobs(globs...), valid
	case strings.HasSuffix(expression, "/") || strings.HasSuffix(expression, "/*") || !strings.ContainsAny(expression, "*+"):
		expression = strings.TrimRight(expression, "/") + "(/.*)?"
	}

	// As in Gitea, the expression is not wrapped in a group, so each anchor binds only the nearest alternative.
	compiled, err := regexp.Compile("^" + expression + "$")
	if err != nil {
		return matchGlobs(path.Join(".", literalDirectory(pattern), "**")), false
	}
	return func(file string) bool { return compiled.MatchString(file) != negated }, true
}

// literalDirectory returns a directory that contains every file which an invalid expression may have been meant to
// match.
func literalDirectory(pattern string) string {
	if strings.Contains(pattern, "|") {
		return "."
	}
	if i := strings.IndexAny(pattern, `!\.+*?()[]{}^$`); i >= 0 {
		pattern = pattern[:i]
	}
	return path.Dir(pattern)
}
