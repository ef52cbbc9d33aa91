package settings

import (
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/settings/template"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A reader reads the keys of one object. It returns defaults for missing keys and continues after
// errors.
type reader struct {
	strict.ObjectReader
	shape *shape // records the requested keys for the schema; nil when reading a file
}

func newReader(c *strict.Diagnostics, file, called string, n strict.Node) *reader {
	return &reader{ObjectReader: strict.ObjectReader{Diagnostics: c, File: file, Called: called, Start: n}}
}

// withShape returns a reader that records the keys requested from an object.
func (r *reader) withShape(path string) *reader {
	return &reader{ObjectReader: strict.ObjectReader{Diagnostics: r.Diagnostics}, shape: newShape(path)}
}

func (r *reader) positionOf(n strict.Node) Position {
	return Position{File: r.File, Line: n.Line, Column: n.Column}
}

func (r *reader) textOf(n strict.Node) Text { return Text{Value: n.Text, At: r.positionOf(n)} }

// keyPath returns a key's name in diagnostics.
func (r *reader) keyPath(name string) string {
	if r.Called == "" {
		return name
	}
	return r.Called + "." + name
}

// childReader reads the object under a key; without the key it has no fields.
func (r *reader) childReader(name string, known ...string) *reader {
	v, ok := r.Got[name]
	c := newReader(r.Diagnostics, r.File, r.keyPath(name), v)
	c.shape = r.shape.Object(name)
	if ok && c.IsObject() {
		c.Fields(known)
	}
	return c
}

// entryReader reads one object of a list.
func (r *reader) entryReader(name string, i int, item strict.Node, known ...string) *reader {
	e := newReader(r.Diagnostics, r.File, fmt.Sprintf("%s: entry %d", r.keyPath(name), i+1), item)
	// For a null entry, do not report a wrong type; read it as an object without fields.
	if item.Kind == strict.Null {
		e.Got = map[string]strict.Node{}
	} else if e.IsObject() {
		e.Fields(known)
	}
	return e
}

// readItems returns the entries of a list.
func (r *reader) readItems(name string) []strict.Node {
	v, ok := r.Got[name]
	if ok && v.Kind != strict.List {
		r.Fault(v, "%s is %s, want a list", name, v.Kind)
	}
	return v.Items
}

// readMembers returns the fields of an object with user-chosen names, and reports duplicates.
func (r *reader) readMembers(name string) []strict.Member {
	v, ok := r.Got[name]
	if ok && v.Kind != strict.Object {
		r.Fault(v, "%s is %s, want an object", name, v.Kind)
	}
	seen := map[string]bool{}
	for _, m := range v.Members {
		if seen[m.Key.Text] {
			r.Fault(m.Key, "%s: duplicate key %q", name, strict.Cut(m.Key.Text))
		}
		seen[m.Key.Text] = true
	}
	return v.Members
}

// readOptional reads a string, treating an empty one as absent.
func (r *reader) readOptional(name string) Text {
	r.shape.Set(name, map[string]any{"type": "string"})
	v, ok := r.Got[name]
	if !ok {
		return Text{}
	}
	if v.Kind != strict.Text {
		r.Fault(v, "%s is %s, want a string%s", name, v.Kind, inQuotes(v))
		return Text{}
	}
	return r.textOf(v)
}

// inQuotes suggests quotes for a string, such as 1.10, that parses as another type.
func inQuotes(n strict.Node) string {
	if n.Kind == strict.Number || n.Kind == strict.Boolean {
		return "; put it in quotes"
	}
	return ""
}

// readTemplate reads an optional string that may be a template. check validates a non-template string.
func (r *reader) readTemplate(name string, check func(string) string) Text {
	t := r.readOptional(name)
	if wrong := t.validate(check); wrong != "" {
		r.Fault(r.Got[name], "%s: %s", name, wrong)
	}
	return t
}

// validate validates a template, or other text with check, which may be nil.
func (t *Text) validate(check func(string) string) (wrong string) {
	var err error
	switch t.template, err = template.Parse(t.Value); {
	case err != nil:
		return err.Error()
	case check == nil || t.Value == "" || template.Is(t.Value):
		return ""
	}
	return check(t.Value)
}

// readTexts reads a list of strings that may be templates.
func (r *reader) readTexts(name string, check func(string) string) []Text {
	r.shape.Set(name, textsSchema())
	var out []Text
	for i, item := range r.readItems(name) {
		called, t := fmt.Sprintf("%s: entry %d", name, i+1), r.textOf(item)
		if item.Kind != strict.Text {
			r.Fault(item, "%s is %s, want a string%s", called, item.Kind, inQuotes(item))
		} else if strings.TrimSpace(item.Text) == "" {
			r.Fault(item, "%s is empty", called)
		} else if wrong := t.validate(check); wrong != "" {
			r.Fault(item, "%s: %s", called, hideSecretTemplate(name, item.Text, wrong))
		}
		out = append(out, t)
	}
	return out
}

// readLiterals reads a list of non-empty strings that are not templates.
func (r *reader) readLiterals(name string) []string {
	r.shape.Set(name, textsSchema())
	var out []string
	for i, item := range r.readItems(name) {
		out = append(out, r.Prose(item, fmt.Sprintf("%s: entry %d", name, i+1)))
	}
	return out
}

// readWord reads a value that must be one of words.
func (r *reader) readWord(name, fallback string, words ...string) Text {
	r.shape.Set(name, map[string]any{"type": "string", "enum": words})
	v, ok := r.Got[name]
	if !ok {
		return Text{Value: fallback}
	}
	return Text{Value: r.Word(v, name, words), At: r.positionOf(v)}
}

func (r *reader) readFlag(name string, fallback bool) Positioned[bool] {
	r.shape.Set(name, map[string]any{"type": "boolean", "default": fallback})
	v, ok := r.Got[name]
	if !ok {
		return Positioned[bool]{Value: fallback}
	}
	if v.Kind != strict.Boolean {
		r.Fault(v, "%s is %s, want true or false", name, v.Kind)
	}
	return Positioned[bool]{Value: v.Truth, At: r.positionOf(v)}
}

// readCount reads a whole number that is not below least.
func (r *reader) readCount(name string, fallback, least int) Positioned[int] {
	r.shape.Set(name, map[string]any{"type": "integer", "minimum": least, "maximum": math.MaxInt32, "default": fallback})
	v, ok := r.Got[name]
	if !ok {
		return Positioned[int]{Value: fallback}
	}
	n, err := strconv.ParseInt(v.Text, 10, 32)
	if v.Kind != strict.Number || err != nil || int(n) < least {
		r.Fault(v, "%s must be an integer of %d or greater", name, least)
	}
	return Positioned[int]{Value: int(n), At: r.positionOf(v)}
}

// readGlobs reads a list of globs; an empty one is the fallback.
func (r *reader) readGlobs(name string, fallback ...string) []string {
	r.shape.Set(name, textsSchema())
	var out []string
	for i, item := range r.readItems(name) {
		glob := ""
		if item.Kind == strict.Text {
			glob = item.Text
		}
		if wrong := wrongGlob(glob); wrong != "" {
			r.Fault(item, "%s: entry %d: %s", name, i+1, wrong)
		}
		out = append(out, glob)
	}
	if len(out) == 0 {
		return fallback
	}
	return out
}

// wrongGlob rejects a glob that can never match, since it would silently disable an exclusion or a
// policy binding.
func wrongGlob(glob string) string {
	if path.Clean(glob) != glob || escapesRoot(glob) {
		return fmt.Sprintf("invalid pattern %q: must be a clean relative path, such as infra/prod or infra/**", strict.Cut(glob))
	}
	if !doublestar.ValidatePattern(glob) {
		return fmt.Sprintf("invalid pattern %q: check its brackets and braces", strict.Cut(glob))
	}
	return ""
}

// readPaths reads a list of directories, without ./ in front and / at the end.
func (r *reader) readPaths(name string) []string {
	var out []string
	for _, t := range r.readTexts(name, nil) {
		if escapesRoot(t.Value) {
			r.Add(t.At.File, t.At.Line, t.At.Column, "%s: %s: %q is outside the repository", r.Called, name, strict.Cut(t.Value))
		}
		out = append(out, path.Clean(t.Value))
	}
	return out
}

// escapesRoot reports whether a slash-separated path is absolute or leads above where
// it starts.
func escapesRoot(p string) bool {
	clean := path.Clean(p)
	return path.IsAbs(p) || clean == ".." || strings.HasPrefix(clean, "../")
}
