package inventory

import (
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A word is indexed by its first shortPrefix and longPrefix characters, so a query word of
// at least shortPrefix characters may be incomplete.
const (
	shortPrefix = 4
	longPrefix  = 8

	queryTermsMax = 10
)

func splitWords(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// SearchText returns the words of the values between spaces, with a bar after each value.
func SearchText(values ...string) string {
	var b strings.Builder
	for _, v := range values {
		if words := splitWords(v); len(words) > 0 {
			b.WriteString(" " + strings.Join(words, " ") + " |")
		}
	}
	return b.String()
}

func runePrefix(word string, n int) string {
	for i := range word {
		n--
		if n < 0 {
			return word[:i]
		}
	}
	return word
}

// Keys returns the hashes by which an index finds the stacks that may have a match: of each
// word's prefixes, and of each pair of adjacent words. The texts come from [SearchText].
func Keys(texts ...string) []int32 {
	keys := []int32{}
	add := func(text string) { keys = append(keys, int32(crc32.ChecksumIEEE([]byte(text)))) }
	for _, text := range texts {
		previous := ""
		for word := range strings.FieldsSeq(text) {
			if word == "|" {
				previous = ""
				continue
			}
			short := runePrefix(word, shortPrefix)
			add(short)
			if utf8.RuneCountInString(word) >= longPrefix {
				add(runePrefix(word, longPrefix))
			}
			if previous != "" {
				add(previous + " " + short)
			}
			previous = short
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// A Query matches a [SearchText] if the text matches all of Patterns, as with SQL's LIKE. A matching text also has all
// of Keys in the index. Both fields are empty for the query that matches everything.
type Query struct {
	Patterns []string
	Keys     []int32

	// Tags are the KEY=VALUE terms, in lower case and without double quotes. A resource must also have
	// each as a whole tag, or in its address, ID, ARN or name. KEY= stands for any value.
	Tags []string

	// Phrase is all the query's terms, normalised like Tags, with a space on both sides of each. It is needed for a tag
	// key that contains spaces, since such a key is split over the terms before its KEY=VALUE term.
	Phrase string
}

// ParseQuery reads terms that are separated by spaces. Case and punctuation are ignored.
func ParseQuery(text string) (Query, error) {
	terms := strings.Fields(text)
	if len(text) > valueMax || len(terms) > queryTermsMax {
		return Query{}, problem.New(api.Invalid, "invalid search: must be at most %d terms and %d bytes", queryTermsMax, valueMax).
			WithHint("search for one ID, ARN, name or tag")
	}
	q := Query{Patterns: []string{}, Tags: []string{}, Keys: Keys(SearchText(terms...))}
	q.Phrase = " "
	for _, term := range terms {
		words := splitWords(term)
		term = strings.ToLower(strings.ReplaceAll(term, `"`, ""))
		q.Phrase += term + " "
		if len(words) == 0 {
			continue
		}
		if strings.Index(term, "=") > 0 {
			q.Tags = append(q.Tags, term)
		}
		pattern := "% " + strings.Join(words, " ")
		if utf8.RuneCountInString(words[len(words)-1]) < shortPrefix {
			pattern += " "
		}
		q.Patterns = append(q.Patterns, pattern+"%")
	}
	if len(terms) > 0 && len(q.Patterns) == 0 {
		return Query{}, problem.New(api.Invalid, "invalid search %.40q: must contain a letter or a digit", text).
			WithHint("leave it empty to list everything")
	}
	return q, nil
}

// ParsePeriod reads the inclusive start and the exclusive end of a period. An empty bound is zero.
func ParsePeriod(since, until string, now time.Time) (from, to time.Time, err error) {
	if from, err = parseBound("since", since, now, 0); err != nil {
		return from, to, err
	}
	if to, err = parseBound("until", until, now, 24*time.Hour); err != nil {
		return from, to, err
	}
	if !to.IsZero() && !from.Before(to) {
		err = problem.New(api.Invalid, "invalid period: since (%s) must be before until (%s)", since, until).WithHint("swap them")
	}
	return from, to, err
}

// parseBound parses one end of a period: a date, an RFC 3339 time, or an age before now. For a date, it returns the
// start of that day plus intoDay.
func parseBound(name, text string, now time.Time, intoDay time.Duration) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return day.Add(intoDay), nil
	}
	if moment, err := time.Parse(time.RFC3339, text); err == nil {
		return moment, nil
	}
	unit := map[byte]time.Duration{'m': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour}[text[len(text)-1]]
	if n, err := strconv.ParseUint(text[:len(text)-1], 10, 16); err == nil && unit != 0 {
		return now.Add(-time.Duration(n) * unit), nil
	}
	return time.Time{}, problem.New(api.Invalid, "invalid %s %.40q: must be a date, a time or an age", name, text).
		WithHint("for example 2026-01-31, 2026-01-31T09:00:00Z, 12h or 7d")
}
