package secret

import (
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/redact"
)

// Find returns the secrets that occur in a decoded value, in clear or encoded. A text can be listed more than once.
func (s *Set) Find(v any) (found []string) {
	if s.Empty() {
		return nil
	}
	search := func(text string, lengthMin int) {
		for i := range len(text) {
			if n := s.longestMatch(text, i); n >= lengthMin {
				found = append(found, text[i:i+n])
			}
		}
	}
	// Both callbacks return false, so that they are called for every text.
	planjson.AnyText(v, func(text string) bool {
		search(text, 1)
		redact.Encoded(text, "", func(decoded string) bool {
			search(decoded, headLen) // any ID decodes to bytes that can equal a shorter secret
			return false
		})
		return false
	})
	return found
}

// IsCredential reports whether one of the set's secrets has the name or the look of a password. Such a text is not
// marked by mistake.
func (s *Set) IsCredential(text string) bool {
	return s.forms[text] == credential || looksGenerated(text)
}

// Found collects a text that [Set.Find] has returned. Its parts are no secrets by themselves.
func (c Collector) Found(text string) { c.add(text, evidence{class: credential, direct: true}) }
