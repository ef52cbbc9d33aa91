package convert

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue/literal"
)

// A valueWriter tracks the conversion of one value.
type valueWriter struct {
	*reach
	c      *converter
	used   []*item
	taken  []string // the source of each reference that was written
	secret bool     // has a sensitive part that is not a reference, so it cannot be written
}

// formatLiteral formats a value without references, and reports whether it contains a sensitive text.
func (c *converter) formatLiteral(v any) (text string, isSecret bool) {
	w := &valueWriter{reach: &reach{}, c: c}
	text = w.writeValue(v, nil)
	return text, w.secret
}

// hasSecretName reports whether the name of a setting, or of a value within it, suggests a secret.
func (c *converter) hasSecretName(name string, v any) bool {
	switch v := v.(type) {
	case nil, bool:
		// A boolean is never a secret, even if it has a name such as skip_credentials_validation.
		return false
	case map[string]any:
		for key, e := range v {
			if c.hasSecretName(key, e) {
				return true
			}
		}
	case []any:
		return slices.ContainsFunc(v, func(e any) bool { return c.hasSecretName(name, e) })
	}
	return c.stack.Secret(name)
}

// isMarked reports whether sensitivity marks cover any part of a value.
func isMarked(marks any) bool {
	switch marks := marks.(type) {
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(marks)), isMarked)
	case []any:
		return slices.ContainsFunc(marks, isMarked)
	}
	return marks == true
}

// writeValue formats a value as CUE: a reference to a matching candidate, an interpolated string or a
// literal. marks are its sensitivity marks.
func (w *valueWriter) writeValue(v, marks any) string {
	if r := w.findReference(v, marks); r != "" {
		return r
	}
	if marks == true {
		w.secret = true
		return "_|_"
	}
	switch v := v.(type) {
	case map[string]any:
		return w.writeFields(v, marks)
	case []any:
		var out []string
		for n, e := range v {
			out = append(out, w.writeValue(e, intoMarks(marks, step{key: n})))
		}
		return cueList(out)
	case string:
		return w.writeText(v)
	}
	text, _ := json.Marshal(v) // decoded JSON always encodes
	return string(text)
}

func (w *valueWriter) writeFields(v map[string]any, marks any) string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if v[name] == nil {
			continue
		}
		w.c.nested[name] = true
		out = append(out, cueField(name)+": "+w.writeValue(v[name], intoMarks(marks, step{name: name})))
	}
	return cueStruct(out)
}

// findReference returns the reference to the candidate with this value.
func (w *valueWriter) findReference(v, marks any) string {
	if text, ok := v.(string); v == nil || ok && text == "" {
		return ""
	}
	for _, candidate := range w.all {
		if !equalJSON(candidate.value, v) {
			continue
		}
		// Do not refer to a variable for a sensitive value, because the variable's value would be written to the
		// specification.
		if candidate.of == nil && isMarked(marks) {
			continue
		}
		return w.takeCandidate(candidate)
	}
	return ""
}

func (w *valueWriter) takeCandidate(candidate candidate) string {
	w.taken = append(w.taken, candidate.source)
	if candidate.of != nil {
		w.used = append(w.used, candidate.of)
	}
	return candidate.write()
}

// partMin is the minimum length for matching a value inside a string. Shorter ones would match by
// accident.
const partMin = 2

// writeText renders a string, replacing the values of candidates with references.
func (w *valueWriter) writeText(v string) string {
	var parts []string
	rest := v
	for rest != "" {
		at, best := -1, candidate{}
		for _, candidate := range w.all {
			part, ok := candidate.value.(string)
			if !ok || candidate.whole || candidate.sensitive || len(part) < partMin {
				continue
			}
			if n := strings.Index(rest, part); n >= 0 && (at < 0 || n < at || n == at && len(part) > len(best.value.(string))) {
				at, best = n, candidate
			}
		}
		if at < 0 {
			break
		}
		w.checkSensitive(rest[:at])
		parts = append(parts, cueInner(rest[:at]), `\(`+w.takeCandidate(best)+`)`)
		rest = rest[at+len(best.value.(string)):]
	}
	w.checkSensitive(rest)
	if len(parts) == 0 && strings.Count(v, "\n") > 1 && strings.HasSuffix(v, "\n") {
		return literal.String.WithOptionalTabIndent(1).Quote(v)
	}
	return `"` + strings.Join(parts, "") + cueInner(rest) + `"`
}

// checkSensitive looks for sensitive values in text that would be written literally.
func (w *valueWriter) checkSensitive(text string) {
	for _, secret := range w.c.sensitiveSecrets() {
		w.secret = w.secret || strings.Contains(text, secret)
	}
}

// secretMin is the minimum length at which a sensitive string makes any text containing it a
// secret. For example, terraform_data.output copies its input without the mark.
const secretMin = 4

// sensitiveSecrets returns the sensitive texts of the stack.
func (c *converter) sensitiveSecrets() []string {
	if c.known != nil {
		return c.known
	}
	c.known = []string{}
	for name, v := range c.doc.Variables {
		if config := c.doc.Configuration.Root.Variables[name]; config == nil || config.Sensitive {
			c.noteSecrets(v.Value, true)
		}
	}
	for _, i := range c.items {
		c.noteSecrets(map[string]any(i.Values), map[string]any(i.Sensitive))
	}
	for _, o := range c.doc.State.Values.Outputs {
		c.noteSecrets(o.Value, o.Sensitive)
	}
	return c.known
}

func (c *converter) noteSecrets(v, marks any) {
	switch v := v.(type) {
	case map[string]any:
		for name, e := range v {
			c.noteSecrets(e, intoMarks(marks, step{name: name}))
		}
	case []any:
		for n, e := range v {
			c.noteSecrets(e, intoMarks(marks, step{key: n}))
		}
	case string:
		if marks == true && len(v) >= secretMin {
			c.known = append(c.known, v)
		}
	}
}
