package secret

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

// A knownValue recognises the values that were computed from one value of an output. It has a test for each of the
// output's secret texts. If a received output has none, it has a test for each harmless text, because those may have
// replaced a secret unnoticed.
type knownValue []func(computed any) bool

func newKnownValue(r Reading) knownValue {
	collected := CollectReadings([]Reading{r}, Declarations{}, nil)
	var secret, harmless knownValue
	planjson.AnyText(r.Value, func(text string) bool {
		if collected[text].resolve() != 0 {
			secret = append(secret, recogniseSecret(text))
		} else {
			harmless = append(harmless, func(computed any) bool {
				return planjson.AnyText(computed, func(other string) bool { return strings.Contains(other, text) })
			})
		}
		return false
	})
	if len(secret) > 0 || !r.Received {
		return secret
	}
	return harmless
}

func (v knownValue) isIn(computed any) bool {
	return !slices.ContainsFunc(v, func(isIn func(any) bool) bool { return !isIn(computed) })
}

// recogniseSecret returns the test for a value that has a secret text, or all the credentials in that text. No other
// line but that of a key counts, because an earlier value has many of the same.
func recogniseSecret(text string) func(computed any) bool {
	forms := []string{text}
	for line := range strings.Lines(text) {
		if opaqueKey().MatchString(strings.TrimSpace(line)) {
			forms = append(forms, line)
		}
	}
	hasText := recogniseAny(forms...)
	var credentials knownValue
	for _, found := range Given(text).givenCredentials() {
		credentials = append(credentials, recogniseAny(found))
	}
	return func(computed any) bool {
		return hasText(computed) || len(credentials) > 0 && credentials.isIn(computed)
	}
}

// recogniseAny returns the test for a value that has one of the texts, in any encoding.
func recogniseAny(texts ...string) func(computed any) bool {
	classes := map[string]class{}
	for _, text := range texts {
		classes[strings.TrimSpace(text)] = credential
	}
	set := indexClasses(maps.All(classes))
	return func(computed any) bool {
		return planjson.AnyText(computed, func(text string) bool { return set.Redact(text) != text })
	}
}
