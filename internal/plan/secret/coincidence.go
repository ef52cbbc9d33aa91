package secret

import (
	"maps"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
)

// An Origin is what the expression of an attribute refers to. It decides whether a secret
// in the attribute's value is a copy or a coincidence (docs/review.md#sensitive-values).
type Origin uint8

// The origins, from the most likely to hold a copy to the least.
const (
	FromResource Origin = iota // computed attributes lose their marks
	FromVariable               // or from locals and functions, through which the tool tracks marks
	FromLiteral
)

var (
	alphanumericRun = lazy.Regexp(`[A-Za-z0-9+]{7,}`)
	// credentialLine matches a setting such as DB_PASSWORD=value, but not one that refers elsewhere.
	credentialLine   = lazy.Regexp(`(?i)(pass|password|passwd|passphrase|pwd|secret|token|(api|secret|access|private)[_-]?key)["']?\s*[=:]\s*["']?[^\s$/{("'` + "`" + `][^\s$]{5,}`)
	credentialOption = lazy.Regexp(`(Bearer|Basic) [A-Za-z0-9._~+/-]{12,}|--password[ =][^\s$"']{6,}|\b(mysql|mariadb)\w* .*-p[^\s$"']{6,}`)
	urlPassword      = lazy.Regexp(`://[^\s/:@]+:[^\s/@$]+@`)
)

// AssignsCredential reports whether a line of a script or a settings file spells out a password.
func AssignsCredential(line string) bool {
	return credentialLine().MatchString(line) || credentialOption().MatchString(line) || urlPassword().MatchString(line)
}

// LooksRandom reports whether text has a part that nobody writes twice by chance.
func LooksRandom(text string) bool {
	for _, run := range alphanumericRun().FindAllString(text, -1) {
		hasDigit, hasLetter := strings.ContainsAny(run, "0123456789"), strings.ToLower(run) != strings.ToUpper(run)
		if hasDigit && hasLetter || len(run) >= 40 {
			return true
		}
	}
	return false
}

// lineClass returns the class of one line of a secret.
func lineClass(line string) class {
	if AssignsCredential(line) || LooksRandom(line) {
		return credential
	}
	return fragment
}

// Coincidences adds the secrets that occur in text by coincidence, given its origin.
func (s *Set) Coincidences(into map[string]bool, text string, origin Origin) {
	for i := range len(text) {
		for n := s.longest(text, i); n > 0; n = s.longest(text[:i+n-1], i) {
			form := text[i : i+n]
			switch class := s.forms[form]; {
			case into[form] || LooksRandom(form) || AssignsCredential(form):
			case class == fragment, origin == FromLiteral:
				into[form] = true
			case origin == FromVariable && (class != credential || isCommon(form)):
				into[form] = true
			}
		}
	}
}

// Except returns a set that does not find the given forms, unless keep has them.
func (s Set) Except(forms map[string]bool, keep Set) Set {
	s.except = maps.Clone(forms)
	maps.DeleteFunc(s.except, func(form string, _ bool) bool { return keep.forms[form] > fragment })
	return s
}

// IsOrdinary reports whether nothing but a mark on the value itself makes text a secret.
func (c Collector) IsOrdinary(text string) bool { return c[text] <= scalar && !AssignsCredential(text) }
