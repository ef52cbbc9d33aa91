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
		span := strings.Join(code, " ")
		if inner := strings.TrimRight(span, ",;:"); inner != "" {
			parts = append(parts, Code(inner)+span[len(inner):])
		} else if span != "" {
			parts = append(parts, Code(span))
		}
		code = nil
	}

	inCommand, inList := false, false
	for i, word := range strings.Split(strings.TrimSpace(shortenText(page.Visible(text), spanMax+100)), " ") {
		inCommand = inCommand || word == "assize"
		inList = inList || strings.HasPrefix(word, "[{") // a setting to copy
		if inCommand || inList || !isPlainWord(word) || i == 0 && listMarker().MatchString(word) {
			code = append(code, word)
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

func isPlainWord(word string) bool {
	lowerCase := word != "" && !strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' })
	return lowerCase || plainWord().MatchString(word)
}
