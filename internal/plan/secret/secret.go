// Package secret collects a run's secrets in a [Catalog], and decides what each output masks.
// It reads nothing itself.
package secret

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/redact"
)

// headLen is the prefix length by which secrets are indexed. It is also the minimum length for
// matching inside words, and for a line of a secret to count as a secret itself.
const headLen = 4

// A Set is the sensitive values of a plan, in every form that a message may quote them in. It is
// immutable; the zero value is empty.
//
// Secrets are matched by value, because the tools' maps leave computed copies unmarked: one secret was
// found at 46 places of a plan of 90 kB (docs/reference/plans.md#sensitive-values).
type Set struct {
	forms   map[string]class
	except  map[string]bool  // forms that are not found; see [Set.Except]
	lengths map[string][]int // the lengths of the forms, by their first headLen bytes; longest first
	heads   headFilter       // the keys of lengths
	short   bool             // some forms are shorter than headLen
	words   bool             // see [Set.WholeWords]
	noParts bool             // see [Set.WithoutParts]
	certain bool             // see [Set.WithoutGuesses]
	marker  string
	names   []string // names that contain a secret and stay readable; see [Set.Keeping]
}

// Index builds the search index for the collected secrets.
func (c Collector) Index() Set { return indexClasses(c.Narrow().secrets()) }

func indexClasses(secrets iter.Seq2[string, class]) Set {
	forms := map[string]class{}
	for text, class := range secrets {
		escaped := redact.Forms(text, redact.Escaped)
		// Do not index the escaped forms of a common value: a form such as 0.0.0.0\/0 would not be recognised as
		// common.
		if len(escaped) > 1 && len(text) >= headLen && IsCommon(text) {
			escaped = []string{text}
		}
		for _, form := range escaped {
			forms[form] = forms[form].with(class)
		}
	}
	if len(forms) == 0 {
		return Set{}
	}
	return indexForms(forms)
}

// Union returns the secrets of all sets.
func Union(sets []Set) Set {
	forms := map[string]class{}
	var names []string
	for _, s := range sets {
		for form, class := range s.forms {
			forms[form] = forms[form].with(class)
		}
		names = append(names, s.names...)
	}
	return indexForms(forms).Keeping(names)
}

func indexForms(forms map[string]class) Set {
	s := Set{forms: forms, lengths: map[string][]int{}, heads: newHeadFilter(len(forms))}
	for form := range s.forms {
		if len(form) < headLen {
			s.short = true
			continue
		}
		head := form[:headLen]
		s.heads.add(head)
		if !slices.Contains(s.lengths[head], len(form)) {
			s.lengths[head] = append(s.lengths[head], len(form))
		}
	}
	for _, lengths := range s.lengths {
		slices.SortFunc(lengths, func(a, b int) int { return b - a })
	}
	s.marker = redact.Marker(slices.Collect(maps.Keys(forms)))
	return s
}

// Empty reports whether there is no secret.
func (s *Set) Empty() bool { return len(s.forms) == 0 }

// Marker returns the replacement for secrets: (sensitive), unless that could form a secret with its
// surrounding text.
func (s *Set) Marker() string { return s.marker }

// Redact replaces every secret in text by (sensitive), also where it is escaped or encoded. A
// secret of fewer than four bytes is found only as a whole word. It cannot find transformed secrets
// (substrings, digests, reversals), or secrets that the plan never marks.
func (s *Set) Redact(text string) string {
	return s.RedactEncoded(s.redactText(text, nil))
}

// RedactEncoded masks only the encoded copies of secrets in text. It is one step of [Set.Redact].
func (s *Set) RedactEncoded(text string) string {
	if s.Empty() {
		return text
	}
	return redact.Encoded(text, cmp.Or(s.marker, "…"), s.occursIn)
}

// redactText leaves secrets that lie wholly inside an occurrence of a public text.
func (s *Set) redactText(text string, public []string) string {
	if s.Empty() {
		return text
	}
	var b strings.Builder
	done := 0 // the offset up to which text has been copied or redacted
	for i := 0; i < len(text); i++ {
		if !s.short && (i+headLen > len(text) || !s.heads.mayHave(text[i:])) {
			continue
		}
		end := i + s.longestMatch(text, i)
		if end == i || isCovered(text, i, end, public) || isCovered(text, i, end, s.names) {
			continue
		}
		// Secrets may overlap, so remove their union.
		for j := i + 1; j < end; j++ {
			end = max(end, j+s.longestMatch(text, j))
		}
		b.WriteString(text[done:i])
		b.WriteString(s.marker)
		i, done = end-1, end
	}
	if done > 0 && s.marker == "" {
		return "" // drop the text: every placeholder could form a secret with the text around it
	}
	return b.String() + text[done:]
}

// In reports whether a secret is anywhere in v, keys included. It decodes nothing.
func (s *Set) In(v any) bool { return !s.Empty() && planjson.AnyText(v, s.occursIn) }

func (s *Set) occursIn(text string) bool {
	for i := range len(text) {
		if n := s.longestMatch(text, i); n > 0 && !isCovered(text, i, i+n, s.names) {
			return true
		}
	}
	return false
}

func (s *Set) hasForm(form string) bool {
	class := s.forms[form]
	switch {
	case class == 0 || s.except[form]:
		return false
	case class == guess:
		return !s.certain
	}
	return !s.noParts || class != fragment && class != member
}

// longestMatch returns the length of the longest secret that begins at i, 0 for none.
func (s *Set) longestMatch(text string, i int) int {
	rest := text[i:]
	if len(rest) >= headLen && s.heads.mayHave(rest) {
		for _, n := range s.lengths[rest[:headLen]] {
			if n <= len(rest) && s.hasForm(rest[:n]) && !(s.words && isSyllable(text, i, i+n)) {
				return n
			}
		}
	}
	if !s.short {
		return 0
	}
	for n := min(headLen-1, len(rest)); n > 0; n-- {
		if s.hasForm(rest[:n]) && isWord(text, i, i+n) && !isComponent(text, i, i+n) {
			return n
		}
	}
	return 0
}

func isWord(text string, from, to int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:from])
	after, _ := utf8.DecodeRuneInString(text[to:])
	return !inWord(before) && !inWord(after)
}

func inWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

// InKey reports whether an instance key contains a secret. It ignores short secrets and those that are plain words.
func (s *Set) InKey(key string) bool {
	for i := range len(key) {
		if n := s.longestMatch(key, i); n >= headLen && !isPlainWord(key[i:i+n]) {
			return true
		}
	}
	return false
}

// isPlainWord distinguishes ordinary names from user names and tokens.
func isPlainWord(text string) bool {
	return strings.Trim(text, "abcdefghijklmnopqrstuvwxyz_") == ""
}
