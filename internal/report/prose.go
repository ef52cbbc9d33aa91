package report

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// plainWord matches a word that no forge reads as markup, a link, a mention or a reference.
	plainWord  = lazy.Regexp(`^["(]*(?:\pL+(?:['-]\pL+)*|\d{1,6}|…)[")]*[,;:.?!]?\)?$`)
	listMarker = lazy.Regexp(`^\d+[.)]$`)
	// quotedCommand matches a command that a message for terminals has put in backticks, with any punctuation after it.
	quotedCommand = lazy.Regexp("(?:^| )`(assize [^`]+)`([,;:.]?)(?: |$)")
	// listOpener matches the number of a pull request before a list of names.
	listOpener = lazy.Regexp(`^#\d+:$`)
)

// Prose returns a sentence that may contain users' text as Markdown. Ordinary words stay as they
// are. Commands and all other words become code spans, in which they are inert.
func Prose(text string) string {
	text = shortenText(page.Visible(text), spanMax+100)
	var parts []string
	start := 0
	for _, m := range quotedCommand().FindAllStringSubmatchIndex(text, -1) {
		parts = append(parts, quoteWords(text[start:m[0]]), Code(text[m[2]:m[3]])+text[m[4]:m[5]])
		start = m[1]
	}
	parts = append(parts, quoteWords(text[start:]))
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

func quoteWords(text string) string {
	var parts, code []string
	endSpan := func() {
		parts = append(parts, codeSpans(code)...)
		code = nil
	}

	inCommand, inList := false, false
	for i, word := range strings.Split(strings.TrimSpace(text), " ") {
		inCommand = inCommand || word == "assize"
		inList = inList || strings.HasPrefix(word, "[{") // keep a list such as [{...}] in one span, so that it can be copied into the settings
		if inCommand || inList || !isPlainWord(word) || i == 0 && listMarker().MatchString(word) {
			code = append(code, word)
			endsName := strings.HasSuffix(word, ",") || listOpener().MatchString(word)
			if !inCommand && !inList && endsName { // in a list of names, each name gets its own span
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
