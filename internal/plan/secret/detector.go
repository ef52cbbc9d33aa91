package secret

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/redact"
)

// A Detector recognises the values that hold a copy of a secret. The zero value knows none.
type Detector struct {
	all, distinctive, given Set
	forms                   func() *redact.Set // the forms in which the given secrets can appear
}

// Holds reports whether text is a secret, or contains a distinctive or an encoded one. Common
// secrets, such as a region, occur in most ARNs by coincidence.
func (d *Detector) Holds(text string) bool {
	isSecret := d.all.In(text) && strings.TrimSpace(d.all.Redact(text)) == d.all.marker
	return isSecret || d.distinctive.In(text) || d.HoldsEncoded(text)
}

// decodedMax bounds the text that a value expands to, in bytes.
const decodedMax = 1 << 20

// HoldsEncoded reports whether text has an encoded secret. An encoded match is no coincidence, so common secrets count
// too.
func (d *Detector) HoldsEncoded(text string) bool {
	if d.all.Empty() {
		return false
	}
	rest := d.given.Redact(text)
	decoded, _ := redact.DecodeBase64(text, decodedMax)
	return d.forms().Text(rest) != rest || d.all.occursIn(decoded) || redact.Encoded(text, "", d.all.occursIn) != text
}

// Address masks the instance keys that contain a distinctive or an encoded secret. The tools accept no
// marked key, so one that equals a common secret is a coincidence.
func (d *Detector) Address(address string) string {
	return instanceKey().ReplaceAllStringFunc(address, func(key string) string {
		if d.distinctive.In(key) || d.HoldsEncoded(key[2:len(key)-2]) {
			return `["(sensitive)"]`
		}
		return key
	})
}
