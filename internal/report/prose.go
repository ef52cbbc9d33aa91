package report

import (
	"strings"

	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// plainWord matches a word that no forge reads as markup, a link, a mention or a reference.
	plainWord  = lazy.Regexp(`^["(]*(?:\pL+(?:['-]\pL+)*|\d{1,6}|…)[")]*[,;:.?!]?\)?$`)
	listMarker = lazy.Regexp(`^\d+[.)]$`)
)

// Prose returns a sentence that may contain users' text as Markdown. Ordinary words stay as they
// are. Commands and all other words become code spans, in which they are inert.
func Prose(text string) string {
	var parts, code []string
	endSpan := func() {
		parts = append(parts, codeSpans(code)...)
		code = nil
	}

	inCommand, inList := false, false
	for i, word := range strings.Split(strings.TrimSpace(shortenText(page.Visible(text), spanMax+100)), " ") {
		inCommand = inCommand || word == "assize"
		inList = inList || strings.HasPrefix(word, "[{") // keep a list such as [{...}] in one span, so that it can be copied into the settings
		if inCommand || inList || !isPlainWord(word) || i == 0 && listMarker().MatchString(word) {
			code = append(code, word)
			if !inCommand && !inList && strings.HasSuffix(word, ",") { // in a list of names, each name gets its own span
				endSpan()
			}
		} else {
			endSpan()
			parts = append(parts, word)
		}
		inList = inList && !strings.Contains(word, "}]")
		inCommand = inCommand && strings.TrimRight(word, ",;") == word
	}
	endSpan()
	return strings.Join(parts, " ")
}

// codeSpans returns words as one code span. It splits the span at a parenthesis whose partner is outside
// the words, because a pair with only one half in a code span looks like broken markup.
func codeSpans(words []string) []string {
	depth, opening := 0, 0
	for i, word := range words {
		if depth == 0 {
			opening = i
		}
		depth += strings.Count(word, "(") - strings.Count(word, ")")
		inner, closes := strings.CutSuffix(strings.TrimRight(word, ",;:."), ")")
		if depth < 0 && closes && inner != "" {
			span := Code(strings.Join(append(words[:i:i], inner), " ")) + word[len(inner):]
			return append([]string{span}, codeSpans(words[i+1:])...)
		}
	}
	if depth == 1 && len(words[opening]) > 1 && words[opening][0] == '(' {
		rest := strings.Join(words[opening:], " ")
		return append(codeSpans(words[:opening]), "("+codeBeforePunctuation(rest[1:]))
	}
	if span := strings.Join(words, " "); span != "" {
		return []string{codeBeforePunctuation(span)}
	}
	return nil
}

func codeBeforePunctuation(span string) string {
	if inner := strings.TrimRight(span, ",;:"); inner != "" {
		return Code(inner) + span[len(inner):]
	}
	return Code(span)
}

func isPlainWord(word string) bool {
	lowerCase := word != "" && !strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' })
	return lowerCase || plainWord().MatchString(word)
}
