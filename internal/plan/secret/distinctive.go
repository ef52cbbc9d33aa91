package secret

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// commonForm matches a word, a number as short as a port, a date or an AWS region.
var commonForm = lazy.Regexp(`^([A-Za-z][a-z]{0,11}|\d{1,5}|\d{4}-\d\d-\d\d|[a-z]{2}(-gov)?-(north|south|east|west|central)+-\d[a-z]?)$`)

// IsCommon reports whether text is likely to occur in a plan by coincidence.
// Providers mark such values too: every SSM parameter is sensitive.
func IsCommon(text string) bool {
	host, _, _ := strings.Cut(text, "/")
	_, notPrefix := netip.ParsePrefix(text)
	if ip, err := netip.ParseAddr(host); err == nil && (host == text || notPrefix == nil) {
		return ip.IsUnspecified() || ip.IsPrivate() || ip.IsLoopback()
	}
	return len(text) < headLen || commonForm().MatchString(text)
}

// Distinctive returns the secrets that are neither short nor common.
func (s *Set) Distinctive() Set {
	forms := maps.Clone(s.forms)
	maps.DeleteFunc(forms, func(form string, _ class) bool { return IsCommon(form) })
	return indexForms(forms).Keeping(s.names)
}

// isComponent reports whether text[from:to] is a number that is only a part of an IP
// address, a version or a name, or an index.
func isComponent(text string, from, to int) bool {
	if strings.Trim(text[from:to], "0123456789") != "" {
		return false
	}
	joined := func(separator, other int) bool {
		return other >= 0 && other < len(text) && strings.IndexByte("./-", text[separator]) >= 0 && (inWord(rune(text[other])) || text[other] == ':')
	}
	isIndex := from > 1 && text[from-1] == '[' && (inWord(rune(text[from-2])) || text[from-2] == ']') && strings.HasPrefix(text[to:], "]")
	return joined(from-1, from-2) || joined(to, to+1) || isIndex
}

// Redactor returns a function like [Set.Redact] that leaves occurrences of the public texts intact. It ignores a public
// text that is exactly a secret, because sparing that text would reveal the secret everywhere. The function decodes
// nothing, so that a verdict with an encoded secret is still found and withheld.
func (s *Set) Redactor(public []string) func(string) string {
	public = slices.DeleteFunc(slices.Clone(public), func(text string) bool {
		return !s.occursIn(text) || s.hasForm(text) || s.hasForm(strings.Trim(text, "\"' \t\n"))
	})
	return func(text string) string { return s.redactText(text, public) }
}

// isCovered reports whether text[from:to] lies inside an occurrence of one of the texts.
func isCovered(text string, from, to int, texts []string) bool {
	return slices.ContainsFunc(texts, func(around string) bool {
		return len(around) >= to-from && strings.Contains(text[max(0, to-len(around)):min(len(text), from+len(around))], around)
	})
}
