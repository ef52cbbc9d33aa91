package secret

import "slices"

// A ClearText finds the parts of sensitive values that a configuration also has in
// clear, such as the port in an object of database settings. Masking those hides nothing
// and garbles the plan. It never finds a credential (docs/reference/plans.md#sensitive-values).
type ClearText struct {
	Found      map[string]bool
	candidates Set
}

// ClearText starts a search for the collected secrets in a configuration's clear text. It returns nil if no secret is
// of a class that could be shown even if it were found.
func (c Collector) ClearText() *ClearText {
	candidates := map[string]class{}
	for text, class := range c.secrets() {
		if class == member || class == fragment || class == scalar && IsCommon(text) {
			candidates[text] = class
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	return &ClearText{Found: map[string]bool{}, candidates: indexForms(candidates)}
}

// ExceptLiterals returns the secrets without the settings that a configuration also has in its literals. It calls
// literals only if there is such a setting.
func (c Collector) ExceptLiterals(literals func() []string) Collector {
	search := c.ClearText()
	if search == nil {
		return c
	}
	for _, text := range literals() {
		search.Literal(text)
	}
	return c.Without(search.Found)
}

// CommonText starts a search for the common texts among values, such as a plain word. It returns nil if there are none.
func CommonText(values []string) *ClearText {
	c := Collector{}
	for _, v := range values {
		c.addSecret(v, scalar)
	}
	return c.ClearText()
}

// Mentions reports whether v contains a text that the search looks for.
func (t *ClearText) Mentions(v any) bool { return t.candidates.In(v) }

// Literal notes a name or value that is written in the configuration and not sensitive there.
func (t *ClearText) Literal(text string) { t.searchText(text, func(string) bool { return true }) }

// Derived notes a text that probably comes from the configuration, but could be an unmarked copy of a secret. Only the
// common values in that text count as found in clear.
func (t *ClearText) Derived(text string) { t.searchText(text, IsCommon) }

func (t *ClearText) searchText(text string, accept func(string) bool) {
	for i := range len(text) {
		for n := t.candidates.longestMatch(text, i); n > 0; n = t.candidates.longestMatch(text[:i+n-1], i) {
			if found := text[i : i+n]; !t.Found[found] && accept(found) {
				t.Found[found] = true
			}
		}
	}
}

// Keeping returns a set that leaves secrets alone inside the names, such as the address of
// a resource. Masking one there would garble the name and reveal the secret.
func (s Set) Keeping(names []string) Set {
	all := slices.Concat(s.names, names)
	s.names = nil
	all = slices.DeleteFunc(all, func(name string) bool { return s.hasForm(name) || !s.occursIn(name) })
	slices.Sort(all)
	s.names = slices.Compact(all)
	return s
}
