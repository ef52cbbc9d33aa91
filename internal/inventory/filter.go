package inventory

import (
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/redact"
)

// A Filter recognises the copies of a stack's secrets, which the tools do not mark.
// The zero value knows none.
type Filter struct{ sources []redactors }

// Common secrets, such as a region, occur in most ARNs by coincidence. They hide only a
// value that equals them.
type redactors struct {
	all, distinctive func(string) string
	forms            func() *redact.Set // of variables, as logs mask them; may be nil
}

// With returns a filter that knows the secrets of both.
func (f Filter) With(other Filter) Filter { return Filter{slices.Concat(f.sources, other.sources)} }

// withSecrets returns a filter that also knows the collected values.
func (f Filter) withSecrets(collected secret.Collector) Filter {
	if len(collected) == 0 {
		return f
	}
	all := collected.Index()
	distinctive := all.Distinctive()
	return Filter{append(slices.Clone(f.sources), redactors{all: all.Redact, distinctive: distinctive.Redact})}
}

// WithValues returns a filter that also knows the values of sensitive variables.
func (f Filter) WithValues(values []string) Filter {
	collected := secret.Collector{}
	for _, v := range values {
		collected.All(v)
	}
	if len(collected) > 0 {
		f = f.withSecrets(collected)
		f.sources[len(f.sources)-1].forms = sync.OnceValue(func() *redact.Set { return redact.New(values) })
	}
	return f
}

// WithPlan returns a filter that also knows a plan's secrets. Unlike the states of older
// tools, a plan marks the attributes that a provider's schema declares sensitive.
func (f Filter) WithPlan(p *plan.Plan) Filter {
	return Filter{append(slices.Clone(f.sources), redactors{all: p.Redact, distinctive: p.DistinctiveRedactor()})}
}

// onlyMarker matches a text of which redaction has left nothing.
var onlyMarker = lazy.Regexp(`^\s*(\(sensitive\)|\[redacted\]|\*\*\*|«secret»)?\s*$`)

// holdsSecret reports whether text is a secret, or contains a distinctive or an encoded one.
func (f Filter) holdsSecret(text string) bool {
	for _, s := range f.sources {
		if redacted := s.all(text); redacted != text && (onlyMarker().MatchString(redacted) || s.distinctive(text) != text) {
			return true
		}
	}
	return f.holdsEncodedSecret(text)
}

// decodedMax bounds the text that a value expands to, in bytes.
const decodedMax = 1 << 20

// holdsEncodedSecret finds the encoded copies that diffs and logs mask. They are no coincidence,
// so common secrets count too.
func (f Filter) holdsEncodedSecret(text string) bool {
	if len(f.sources) == 0 || text == "" {
		return false
	}
	for _, s := range f.sources {
		if s.forms == nil {
			continue
		}
		if rest := s.all(text); s.forms().Text(rest) != rest {
			return true
		}
	}
	isSecret := func(decoded string) bool {
		return slices.ContainsFunc(f.sources, func(s redactors) bool { return s.all(decoded) != decoded })
	}
	if decoded, ok := redact.DecodeBase64(text, decodedMax); ok && isSecret(decoded) {
		return true
	}
	return redact.Encoded(text, "", isSecret) != text
}

var instanceKey = lazy.Regexp(`\["(?:[^"\\]|\\.)*"\]`)

// MaskAddress masks the instance keys that contain a distinctive or an encoded secret. The tools accept no
// marked key, so one that equals a common secret is a coincidence.
func (f Filter) MaskAddress(address string) string {
	return sanitizeText(instanceKey().ReplaceAllStringFunc(address, func(key string) string {
		if slices.ContainsFunc(f.sources, func(s redactors) bool { return s.distinctive(key) != key }) || f.holdsEncodedSecret(key[2:len(key)-2]) {
			return `["(sensitive)"]`
		}
		return key
	}))
}

// Resources removes secrets that were not known when the resources were extracted.
func (f Filter) Resources(all []Resource) []Resource {
	var kept []Resource
	for _, r := range all {
		tags := map[string]any{}
		for key, value := range r.Tags {
			tags[key] = value
		}
		attributes := map[string]any{"id": r.ID, "arn": r.ARN, "name": r.Name, "tags": tags}
		kept = append(kept, f.describeResource(object{address: r.Address, kind: r.Type, attributes: attributes}))
	}
	return kept
}
