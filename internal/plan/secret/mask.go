package secret

import (
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// maskedValue returns the placeholder for a secret in a document. It is a struct, so that it conflicts
// with every constraint and equals only another placeholder.
func maskedValue() any { return map[string]any{"$sensitive": true} }

// Mask replaces every secret of v, by mark or by value, by {"$sensitive": true}.
// A key that holds one has (sensitive) in its place. v itself is not changed.
func (s *Set) Mask(v, marks any) any {
	if m, ok := v.(map[string]any); ok && len(m) == 1 && m["$unknown"] == true {
		return v
	}
	if marks = mark.Fitted(marks, v); marks == true && v != nil {
		return maskedValue()
	}
	switch v := v.(type) {
	case map[string]any:
		below, _ := marks.(map[string]any)
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[s.Redact(k)] = s.Mask(e, below[k])
		}
		return out
	case []any:
		below, _ := marks.([]any)
		out := make([]any, len(v))
		for i, e := range v {
			var m any
			if i < len(below) {
				m = below[i]
			}
			out[i] = s.Mask(e, m)
		}
		return out
	}
	if text, _ := v.(string); s.In(v) || s.RedactEncoded(text) != text {
		return maskedValue()
	}
	return v
}

// instanceKey matches one instance key of an address, as the tools write it.
var instanceKey = lazy.Regexp(`\["(?:[^"\\]|\\.)*"\]`)

// Address redacts a tool address for display: an instance key with a secret in it is replaced as a
// whole (docs/reference/plans.md#sensitive-values). No tool lets a value that is marked into a key,
// but an unmarked copy gets there.
//
// Only keys are searched, since the rest of an address consists of names from the configuration.
// Secrets that are plain words are kept: a secret such as prod would hide half of all addresses.
func (s *Set) Address(address string) string {
	return instanceKey().ReplaceAllStringFunc(address, func(key string) string {
		if s.InKey(key[2 : len(key)-2]) {
			return `["` + s.Marker() + `"]`
		}
		return key
	})
}
