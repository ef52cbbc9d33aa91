// Package suite compares a policy's findings with expected ones, and computes
// coverage and replay differences (docs/reference/testing.md). It reads no files and
// evaluates nothing.
package suite

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// errored is the single line that expects an evaluation error.
const errored = "errored"

// A Want is a policy's expected result for one plan: a line for each finding, in sorted order, or
// an evaluation error (docs/reference/testing.md#fixtures).
type Want struct {
	lines []string
}

// Found converts a verdict to a Want.
func Found(v api.Verdict) Want {
	if v.Outcome != api.Passed && v.Outcome != api.Failed {
		return Want{[]string{errored}}
	}
	var lines []string
	for _, f := range v.Findings {
		lines = append(lines, lineOf(f))
	}
	slices.Sort(lines)
	return Want{lines}
}

// lineOf formats a finding as a line: level, rule, address and deposed key. The message is omitted
// because wording changes.
func lineOf(f api.Finding) string {
	level := string(f.Level)
	if f.Excepted {
		level = "excepted"
	}
	line := level + " " + quoteWord(f.Rule)
	if f.Address != "" {
		line += " " + quoteUnprintable(f.Address)
	}
	if f.Deposed != "" {
		line += " deposed " + quoteUnprintable(f.Deposed)
	}
	return line
}

// quoteWord quotes a rule that would look like more than one word.
func quoteWord(rule string) string {
	if rule == "" || strings.ContainsFunc(rule, unicode.IsSpace) {
		return strconv.Quote(rule)
	}
	return quoteUnprintable(rule)
}

// quoteUnprintable quotes text that is not safe on a single line.
func quoteUnprintable(text string) string {
	if strings.TrimSpace(text) != text || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// ParseWant reads a .want file. Empty lines and lines that begin with # are ignored; the order of
// the others does not matter.
func ParseWant(text string) (Want, error) {
	var w Want
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		level, rest, _ := strings.Cut(line, " ")
		known := slices.Contains([]string{string(api.Deny), string(api.Warn), "excepted"}, level) && rest != ""
		if !known && line != errored {
			return Want{}, problem.New(api.Invalid, "%q is not a valid .want line", line).
				WithHint("write deny RULE ADDRESS, warn RULE ADDRESS, excepted RULE ADDRESS, or errored alone; or let --update write it")
		}
		w.lines = append(w.lines, line)
	}
	slices.Sort(w.lines)
	if len(w.lines) > 1 && slices.Contains(w.lines, errored) {
		return Want{}, problem.New(api.Invalid, "errored must be the only line in a .want file").
			WithHint("a plan that cannot be evaluated has no findings")
	}
	return w, nil
}

// String returns the text of a .want file, which is empty if there are no findings.
func (w Want) String() string {
	if len(w.lines) == 0 {
		return ""
	}
	return strings.Join(w.lines, "\n") + "\n"
}

// Equal reports whether two expectations are the same.
func (w Want) Equal(other Want) bool { return slices.Equal(w.lines, other.lines) }

// Matches reports whether v has the wanted findings. A file may leave out all of
// the addresses that were inferred from messages.
func (w Want) Matches(v api.Verdict) bool {
	if w.Equal(Found(v)) {
		return true
	}
	v.Findings = slices.Clone(v.Findings)
	for i, f := range v.Findings {
		if f.AddressInferred {
			v.Findings[i].Address = ""
		}
	}
	return w.Equal(Found(v))
}

// Refuses reports whether the plan is expected to be denied.
func (w Want) Refuses() bool {
	return slices.ContainsFunc(w.lines, func(l string) bool { return strings.HasPrefix(l, string(api.Deny)+" ") })
}

// Warns reports whether any finding is expected.
func (w Want) Warns() bool {
	return slices.ContainsFunc(w.lines, func(l string) bool { return strings.HasPrefix(l, string(api.Warn)+" ") })
}

// Passes reports whether the plan is expected not to be blocked.
func (w Want) Passes() bool { return !w.Refuses() && !slices.Contains(w.lines, errored) }

// subtract returns the lines of w that other does not have. Each line of other cancels only one equal line of w.
func (w Want) subtract(other Want) []string {
	out, rest := []string{}, other.lines
	for _, line := range w.lines {
		i, found := slices.BinarySearchFunc(rest, line, cmp.Compare[string])
		rest = rest[i:]
		if found {
			rest = rest[1:]
		} else {
			out = append(out, line)
		}
	}
	return out
}
