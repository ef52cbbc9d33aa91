package hosted

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

var (
	// joinedName matches typos such as assize-plan. It does not match a slash, because assize/apply is the name of a check.
	joinedName = lazy.Regexp("(?i)^( {0,3}[`/]?)assize[-_:.]?([a-z].*)")
	firstWord  = lazy.Regexp("(?i)^( {0,3}[`/]?)([a-z]{5,7}) (.*)")
	// sentenceWord matches the operands that make a line a remark, as in "assize plan looks good".
	sentenceWord = lazy.Regexp(`(?i)^(is|was|has|will|would|should|can|did|does|the|to|(look|seem|show|say|fail|work)(s|ed)|\w+[.?!:])$`)
)

// ParseMistyped recognises an attempt at a command in a comment that [ParseCommand] ignores.
// The result only explains the mistake, so a wrong guess runs nothing.
func ParseMistyped(body string) (c Command, ok bool) {
	if strings.HasPrefix(body, "<!-- assize") { // another Assize server, or Assize in CI, wrote this comment
		return c, false
	}
	fenced := false
	for line := range strings.Lines(body) {
		if text := strings.TrimSpace(line); strings.HasPrefix(text, "```") || strings.HasPrefix(text, "~~~") {
			fenced = !fenced
		}
		corrected := correctName(line)
		if fenced || !readsAsCommand(corrected) {
			continue
		}

		err := problem.New(api.Invalid, "a command must be the first line of a comment")
		if corrected != line {
			err = problem.New(api.Invalid, "a command starts with the word assize, not with %.20q", strings.Fields(line)[0])
		}
		return Command{Verb: VerbHelp, Err: err.WithHint("nothing was run; write a new comment")}, true
	}
	return c, false
}

// correctName repairs the word assize at the start of a line. It returns other lines unchanged.
func correctName(line string) string {
	if m := firstWord().FindStringSubmatch(line); m != nil && isMisspeltName(strings.ToLower(m[2])) {
		return m[1] + "assize " + m[3]
	}
	if m := joinedName().FindStringSubmatch(line); m != nil {
		return m[1] + "assize " + m[2]
	}
	return line
}

// isMisspeltName reports whether word is "assize" with exactly one typing mistake. Allowing two mistakes would
// match "assume" and "resize".
func isMisspeltName(word string) bool {
	name := "assize"
	for word != "" && name != "" && word[0] == name[0] {
		word = word[1:]
		name = name[1:]
	}
	for word != "" && name != "" && word[len(word)-1] == name[len(name)-1] {
		word = word[:len(word)-1]
		name = name[:len(name)-1]
	}
	twoDiffer := len(word) == 2 && len(name) == 2
	swapped := twoDiffer && word[0] == name[1] && word[1] == name[0]
	return swapped || max(len(word), len(name)) == 1
}

func readsAsCommand(line string) bool {
	c, ok := ParseCommand(line)
	if !ok || c.Err != nil {
		return false
	}
	if c.Verb == VerbHelp {
		return len(strings.Fields(line)) == 2
	}
	return !slices.ContainsFunc(c.Stacks, sentenceWord().MatchString)
}
