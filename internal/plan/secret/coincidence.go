package secret

import (
	"maps"
	"unicode"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// An Origin classifies the references in an attribute's expression. It decides whether a secret in the
// attribute's value is a copy or a coincidence (docs/concepts/review.md#sensitive-values).
type Origin uint8

// The origins of an attribute's value, from the most likely to hold an unmarked copy of a secret to the least.
const (
	FromState    Origin = iota // the value before the change, which may have lost its sensitive marks
	FromResource               // a reference to a resource, whose computed attributes lose sensitive marks
	FromVariable               // variables, locals and functions, which preserve sensitive marks
	FromLiteral
)

var (
	// placeholder matches a dummy value used until the real secret is set. OpenTofu marks it too.
	placeholder = lazy.Regexp(`(?i)^(none|null|empty|unset|unused|default|disabled|enabled|true|false|placeholder)$`)
	// objectID matches the IDs of AWS, such as an image that is read from an SSM parameter.
	objectID = lazy.Regexp(`^(ami|sg|vpc|subnet|i|vol|snap|igw|nat|rtb|eni|lt|tgw|pl|eipalloc)-[0-9a-f]{8,17}$`)
)

// lineClass returns the class of one line of a secret.
func lineClass(line string) class {
	if LooksRandom(line) || AssignsCredential(line) {
		return credential
	}
	return fragment
}

// Coincidences adds the secrets that occur in text by coincidence, given its origin.
func (s *Set) Coincidences(into map[string]bool, text string, origin Origin) {
	for i := range len(text) {
		for n := s.longestMatch(text, i); n > 0; n = s.longestMatch(text[:i+n-1], i) {
			form := text[i : i+n]
			switch class := s.forms[form]; {
			case placeholder().MatchString(form), class < credential && objectID().MatchString(form):
				into[form] = true
			case into[form] || class == guess || LooksRandom(form) || looksGenerated(form) || AssignsCredential(form):
			case class == fragment, origin == FromLiteral:
				into[form] = true
			case origin == FromVariable && (class < variable || IsCommon(form)):
				into[form] = true
			case origin == FromResource && (class == member || class < credential && IsCommon(form)):
				into[form] = true
			}
		}
	}
}

// Except returns a copy of s that no longer matches the given texts, unless they are also secrets in keep.
func (s Set) Except(forms map[string]bool, keep Set) Set {
	s.except = maps.Clone(forms)
	maps.DeleteFunc(s.except, func(form string, _ bool) bool { return keep.forms[form] > fragment })
	return s
}

// WholeWords returns a set that does not find a common value inside a longer word or number.
// Masking "postgres" in "postgresql" would hide a change and give the secret away.
func (s Set) WholeWords() Set {
	s.words = true
	return s
}

// WithoutParts returns a set that does not find the ordinary members and lines of a larger secret.
func (s Set) WithoutParts() Set {
	s.noParts = true
	return s
}

// WithoutGuesses returns a set that does not find the values that only a [Guesser] takes for secrets.
func (s Set) WithoutGuesses() Set {
	s.certain = true
	return s
}

// isSyllable reports whether text[from:to] is a common value inside a longer word or number, that is, a run of
// lower-case letters or of digits continues beyond it.
func isSyllable(text string, from, to int) bool {
	continues := func(inside, outside int) bool {
		// The letter of an escape, such as \n, does not continue a word.
		if outside < 0 || outside >= len(text) || outside > 0 && text[outside-1] == '\\' && outside < inside {
			return false
		}
		a, b := rune(text[inside]), rune(text[outside])
		return unicode.IsLower(a) && 'a' <= b && b <= 'z' || unicode.IsDigit(a) && unicode.IsDigit(b)
	}
	return (continues(from, from-1) || continues(to-1, to)) && IsCommon(text[from:to])
}

// IsOrdinary reports whether text is a secret only because the value is marked sensitive, and not because it looks like
// a credential or is a sensitive variable.
func (c Collector) IsOrdinary(text string) bool {
	return c[text].resolve() <= scalar && !AssignsCredential(text)
}

// PlainParameter returns the value of an SSM parameter that is not a SecureString, nor named like a
// password. The provider marks every value, but teams publish images, ARNs and IDs in these.
func PlainParameter(resourceType string, attributes any) (value string, found bool) {
	object, _ := attributes.(map[string]any)
	value, isText := object["value"].(string)
	name, _ := object["name"].(string)
	isPlainType := object["type"] == "String" || object["type"] == "StringList"
	return value, resourceType == "aws_ssm_parameter" && isText && isPlainType && !redact.Member.IsSecret(name) && !AssignsCredential(value)
}
