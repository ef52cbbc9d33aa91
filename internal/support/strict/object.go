package strict

import (
	"fmt"
	"slices"
	"strings"
)

// An ObjectReader reads the fields of one object. It continues after an error, so that one run reports all errors. If there
// are diagnostics, the caller must discard the values read.
type ObjectReader struct {
	*Diagnostics
	File   string
	Called string          // the object's name in diagnostics, such as rule "x"; "" for a whole file
	Start  Node            // the object itself; a missing field is reported at its position
	Got    map[string]Node // the object's fields by name, once Fields has been called
}

// Fault reports an error at a value of the object.
func (r *ObjectReader) Fault(n Node, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if r.Called != "" {
		text = r.Called + ": " + text
	}
	r.Add(r.File, n.Line, n.Column, "%s", text)
}

// IsObject reports whether Start is an object, and records an error if not.
func (r *ObjectReader) IsObject() bool {
	if r.Start.Kind != Object {
		r.Fault(r.Start, "%s, want an object", r.Start.Kind)
	}
	return r.Start.Kind == Object
}

// Fields collects the known fields by name, and reports unknown and duplicate ones.
func (r *ObjectReader) Fields(known []string) {
	r.Got = map[string]Node{}
	for _, m := range r.Start.Members {
		name := m.Key.Text
		if _, dup := r.Got[name]; dup {
			r.Fault(m.Key, "duplicate field %q", name)
		} else if !slices.Contains(known, name) {
			r.Fault(m.Key, "unknown field %q; allowed: %s%s", Cut(name), strings.Join(known, ", "), Near(name, known))
		} else {
			r.Got[name] = m.Value
		}
	}
}

// Need returns a required field, or reports an error if it is missing. hint describes the field's purpose in that error.
func (r *ObjectReader) Need(name, hint string) (Node, bool) {
	v, ok := r.Got[name]
	if !ok {
		r.Fault(r.Start, "%s is missing; %s", name, hint)
	}
	return v, ok
}

// Prose reads a non-empty string, or reports an error and returns "".
func (r *ObjectReader) Prose(v Node, name string) string {
	if v.Kind != Text {
		r.Fault(v, "%s is %s, want a string", name, v.Kind)
	} else if strings.TrimSpace(v.Text) == "" {
		r.Fault(v, "%s is empty", name)
	} else {
		return v.Text
	}
	return ""
}

// Word reads a string that must be one of words. For any other value, it reports an error and returns "".
func (r *ObjectReader) Word(v Node, name string, words []string) string {
	w := r.Prose(v, name)
	if w != "" && !slices.Contains(words, w) {
		r.Fault(v, "%s %q must be one of %s%s", name, Cut(w), strings.Join(words, ", "), Near(w, words))
		return ""
	}
	return w
}
