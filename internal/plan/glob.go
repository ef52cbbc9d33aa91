package plan

import "unicode/utf8"

// A Glob matches addresses: * is any run of characters, dots and newlines
// included, and ? is exactly one; everything else, brackets and quotes
// included, is literal.
type Glob struct{ pattern string }

// NewGlob returns the glob of pattern. Every string is a valid pattern.
func NewGlob(pattern string) Glob { return Glob{pattern} }

// Match reports whether the whole of text matches. It takes O(len(pattern) * len(text)) time for any
// pattern.
func (g Glob) Match(text string) bool {
	p, t := 0, 0
	star, retry := -1, 0 // the pattern offset after the last *, and the text offset where that * is assumed to end
	for t < len(text) {
		r, size := utf8.DecodeRuneInString(text[t:])
		switch want, width := utf8.DecodeRuneInString(g.pattern[p:]); {
		case width > 0 && want == '*':
			p += width
			star, retry = p, t
		case width > 0 && (want == '?' || want == r && g.pattern[p:p+width] == text[t:t+size]):
			p, t = p+width, t+size
		case star >= 0:
			// Backtrack only to the last *: it can consume anything that an earlier one could.
			_, size := utf8.DecodeRuneInString(text[retry:])
			retry += size
			p, t = star, retry
		default:
			return false
		}
	}
	for p < len(g.pattern) && g.pattern[p] == '*' {
		p++
	}
	return p == len(g.pattern)
}

func (g Glob) String() string { return g.pattern }
