// Package redact removes known secrets from a stream, in common encodings and across write boundaries. A Writer holds back
// only bytes that could begin a secret. The package also has the tables of encodings and of secret-like names. A run gets its
// sets of secrets from a secret.Catalog.
package redact

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// secretMin is the minimum length of a redacted secret, in bytes. Shorter strings occur everywhere,
// and hiding them would make output unreadable.
const secretMin = 4

// A Set holds secrets in every form that is searched for. It is immutable and safe for concurrent
// use.
type Set struct {
	tree tree
	mask string // the text that replaces a secret; "" if every candidate could itself form part of a secret

	newLineMask func() func(line string) string // see [Set.WithLines]; may be nil
}

// WithLines returns a set that also passes each line through a mask, which newMask returns for each stream. It is for
// secrets that are too many to search for in every form.
func (s *Set) WithLines(newMask func() func(line string) string) *Set {
	return &Set{tree: s.tree, mask: s.mask, newLineMask: newMask}
}

// New returns the set of these secrets. It ignores true, false, null and secrets of fewer than four
// bytes after trimming, which occur everywhere and reveal nothing.
//
// A secret is not masked where it occurs inside one of the names, such as the address of a resource. A mask in a well-known
// name would garble the name and reveal the secret.
func New(secrets []string, names ...string) *Set {
	var parts, all []string
	for _, s := range secrets {
		parts = append(parts, secretParts(s)...)
	}
	for _, part := range distinctForms(parts) {
		all = append(all, Forms(part, Escaped|Requoted|URL|Binary)...)
	}
	all = distinctForms(all)
	s := &Set{tree: buildTree(all, nil), mask: Marker(all)}
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, isSecret := slices.BinarySearch(all, name)
		return isSecret || s.Text(name) == name
	})
	if len(names) > 0 {
		s.tree = buildTree(all, names)
	}
	return s
}

// setting matches a line of HCL or JSON that gives one key a simple value.
var setting = lazy.Regexp(`^\s*"?[\w.-]+"?\s*[=:]\s*"?([^"\\]*?)"?,?\s*$`)

// Except returns the secrets for which public is false. Each line of a multi-line secret is searched for separately, so Except
// also omits the lines that only assign a public value.
func Except(secrets []string, public func(string) bool) (hidden []string) {
	for _, s := range secrets {
		lines := slices.Collect(strings.Lines(s))
		rest := slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
			match := setting().FindStringSubmatch(line)
			return match != nil && public(match[1])
		})
		switch {
		case public(s):
		case len(lines) > 1 && len(rest) < len(lines):
			for _, line := range rest {
				hidden = append(hidden, strings.TrimSpace(line))
			}
		default:
			hidden = append(hidden, s)
		}
	}
	return hidden
}

// Text returns text without the secrets.
func (s *Set) Text(text string) string {
	if s.Empty() {
		return text
	}
	var out strings.Builder
	out.Grow(len(text))
	w := s.Writer(&out)
	_, _ = w.Write([]byte(text)) // a Builder never fails
	_ = w.Close()
	return out.String()
}

// Empty reports whether the set has no secrets. A nil set is empty.
func (s *Set) Empty() bool { return s == nil || len(s.tree.nodes) == 1 && s.newLineMask == nil }

// secretParts returns the strings to redact for a secret: the whole secret, and each of its lines. The tools indent and frame
// multi-line values, so the whole secret may not appear in one piece.
func secretParts(s string) []string {
	candidates := []string{s, strings.TrimSpace(s)}
	for line := range strings.Lines(s) {
		candidates = append(candidates, strings.TrimSpace(line))
	}
	return slices.DeleteFunc(candidates, Ignores)
}

// Ignores reports whether a secret is too short or too ordinary for a [Set].
func Ignores(secret string) bool {
	bare := strings.TrimSpace(secret)
	return len(bare) < secretMin || slices.Contains([]string{"true", "false", "null"}, strings.ToLower(bare))
}

// Marker returns the first replacement text, such as "(sensitive)", that cannot combine with its surroundings to spell one of
// the forms of a secret. It returns "" if no candidate is safe. It ignores short forms, because they match only as whole
// words, and no candidate is a single word.
func Marker(forms []string) string {
	for _, mask := range []string{"(sensitive)", "[redacted]", "***", "«secret»"} {
		if !slices.ContainsFunc(forms, func(form string) bool { return len(form) >= secretMin && overlapsMask(form, mask) }) {
			return mask
		}
	}
	return ""
}

func overlapsMask(form, mask string) bool {
	for i := 1; i < len(mask); i++ {
		if strings.HasSuffix(form, mask[:i]) || strings.HasPrefix(form, mask[i:]) {
			return true
		}
	}
	return strings.Contains(mask, form) || strings.Contains(form, mask)
}
