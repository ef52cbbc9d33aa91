package redact

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/support/lazy"
)

const alphanumeric = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

// Encoded replaces with marker each word of text that holds a secret in a [URL] or [Binary] encoding, as in an Authorization
// header or a connection string. It calls isSecret with each decoded word.
func Encoded(text, marker string, isSecret func(string) bool) string {
	var found [][]int
	for _, e := range encodings {
		if e.words != nil {
			isHarmless := func(word []int) bool { return !slices.ContainsFunc(e.decode(text[word[0]:word[1]]), isSecret) }
			found = append(found, slices.DeleteFunc(e.words(text), isHarmless)...)
		}
	}

	if len(found) == 0 {
		return text
	}

	// The words of two encodings can overlap.
	slices.SortFunc(found, slices.Compare)
	var masked strings.Builder
	done := 0
	for _, word := range found {
		if word[0] >= done {
			masked.WriteString(text[done:word[0]] + marker)
		}
		done = max(done, word[1])
	}
	return masked.String() + text[done:]
}

var escapedWord = lazy.Regexp(`[^\s"'%:@?&=]*%[0-9A-Fa-f]{2}[^\s"':@?&=]*`)

func escapedWords(text string) [][]int {
	if !strings.Contains(text, "%") {
		return nil
	}
	return escapedWord().FindAllStringIndex(text, -1)
}

// wordsOf returns a function that finds the ranges of text that use only the characters of an alphabet, including any "="
// padding. It skips ranges below the length shortest. A regular expression would be too slow for large plans.
func wordsOf(alphabet string, shortest int) func(string) [][]int {
	var isLetter [256]bool
	for i := range len(alphabet) {
		isLetter[alphabet[i]] = true
	}
	return func(text string) (words [][]int) {
		for from := 0; from+shortest <= len(text); {
			// A word that is long enough covers this byte, or starts after it.
			if last := from + shortest - 1; !isLetter[text[last]] {
				from = last + 1
				continue
			}
			to := from
			for to < len(text) && isLetter[text[to]] {
				to++
			}
			if to-from >= shortest {
				words = append(words, []int{from, len(text) - len(strings.TrimLeft(text[to:], "="))})
			}
			from = to + 1
		}
		return words
	}
}

// wrappedWords returns the ranges of base64 text that continues over several lines.
func wrappedWords(text string) (blocks [][]int) {
	if len(text) <= wrapWidths[0] || !strings.Contains(strings.TrimSuffix(text, "\n"), "\n") || wordsOf(alphanumeric+"+/", wrapWidths[0])(text) == nil {
		return nil
	}
	start, next := 0, -1
	for _, word := range wordsOf(alphanumeric+"+/", 1)(text) {
		if word[0] != next {
			start = word[0]
		} else if n := len(blocks); n > 1 && blocks[n-2][0] == start {
			// Keep each block both with and without its last word, because that word may be unrelated text.
			blocks[n-2][1], blocks[n-1][1] = blocks[n-1][1], word[1]
		} else {
			blocks = append(blocks, []int{start, word[1]})
		}
		if slices.Contains(wrapWidths, word[1]-word[0]) && strings.HasPrefix(text[word[1]:], "\n") {
			next = word[1] + 1
		}
	}
	return blocks
}

func decodeURL(word string) []string {
	query, _ := url.QueryUnescape(word) // "" if it is invalid
	path, _ := url.PathUnescape(word)
	return []string{query, path}
}

// expansionMax bounds the factor by which a compressed word may grow.
const expansionMax = 32

func decodeWith(decode func(string) ([]byte, error)) func(string) []string {
	return func(word string) []string {
		if text, ok := decodeText(decode, strings.TrimRight(word, "="), expansionMax*len(word)); ok {
			return []string{text}
		}
		return nil
	}
}

// DecodeBase64 decodes a text that is base64 from start to end, and decompresses the result if it is gzip data. It fails for
// binary data, and for more than limit bytes.
func DecodeBase64(encoded string, limit int) (string, bool) {
	return decodeText(base64.StdEncoding.DecodeString, encoded, limit)
}

func decodeText(decode func(string) ([]byte, error), encoded string, limit int) (string, bool) {
	if len(encoded) > limit {
		return "", false
	}
	data, err := decode(encoded)
	if err == nil && bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		var plain io.Reader
		if plain, err = gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, err = io.ReadAll(io.LimitReader(plain, int64(limit)+1))
		}
	}
	binary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if err != nil || len(data) > limit || !utf8.Valid(data) || bytes.ContainsFunc(data, binary) {
		return "", false
	}
	return string(data), true
}
