// Package redact removes known secrets from a stream, in common encodings and across
// write boundaries. A Writer holds back only bytes that could begin a secret.
// It also has the tables of encodings and of secret-like names. A run gets its sets from a secret.Catalog.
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
	mask string // "" if every candidate mask could form a secret
}

// New returns the set of these secrets. It ignores true, false, null and secrets of fewer than four
// bytes after trimming, which occur everywhere and reveal nothing.
//
// A secret is left alone inside one of the names, such as the address of a resource: masking it
// there would garble the name and reveal the secret.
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

// Except returns the secrets without the public ones. Of a secret with several lines, each
// of which is looked for, it also omits the lines that only assign a public value.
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
	w := s.Writer(&out)
	_, _ = w.Write([]byte(text)) // a Builder never fails
	_ = w.Close()
	return out.String()
}

// Empty reports whether the set has no secrets. A nil set is empty.
func (s *Set) Empty() bool { return s == nil || len(s.tree.nodes) == 1 }

// secretParts returns the strings to redact for a secret: all of it and each line, because the tools
// indent and frame multi-line values.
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

// Marker returns the first mask that cannot form a secret with its surrounding text, or "".
// Short forms match only as whole words, which no mask is.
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
