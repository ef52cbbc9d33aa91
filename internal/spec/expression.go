package spec

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// An expression is a value in the generated tool configuration.
type expression interface {
	// toJSON returns the expression as a field value in JSON configuration.
	toJSON() any
	// toHCL returns the expression in native HCL syntax.
	toHCL() string
}

// A code is an HCL expression.
type code string

func (c code) toJSON() any   { return "${" + string(c) + "}" }
func (c code) toHCL() string { return string(c) }

// A template is text with expressions in it.
type template []expression // of code and plain text

func (t template) toJSON() any {
	var b strings.Builder
	for _, part := range t {
		b.WriteString(part.toJSON().(string))
	}
	return b.String()
}

func (t template) toHCL() string {
	var b strings.Builder
	for _, part := range t {
		if text, ok := part.(plain); ok {
			quoted := text.toHCL()
			b.WriteString(quoted[1 : len(quoted)-1])
			continue
		}
		b.WriteString("${" + part.toHCL() + "}")
	}
	return `"` + b.String() + `"`
}

// A plain is literal text.
type plain string

func (p plain) toJSON() any   { return escapeTemplate(string(p)) }
func (p plain) toHCL() string { return quoteHCL(string(p)) }

// escapeTemplate escapes HCL template sequences in text.
func escapeTemplate(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, "${", "$${"), "%{", "%%{")
}

// quoteHCL returns s as a quoted HCL string. HCL shares Go's syntax for the escapes that JSON needs.
func quoteHCL(s string) string {
	quoted, _ := json.Marshal(escapeTemplate(s)) // a string always can be
	return string(quoted)
}

// An atom is a number, a boolean or null, as JSON.
type atom json.RawMessage

func (a atom) toJSON() any   { return json.RawMessage(a) }
func (a atom) toHCL() string { return string(a) }

// A toolCall is a call of one of the tool's functions.
type toolCall struct {
	name string
	args tuple
}

func (c toolCall) toJSON() any { return code(c.toHCL()).toJSON() }

func (c toolCall) toHCL() string {
	list := c.args.toHCL()
	return c.name + "(" + list[1:len(list)-1] + ")"
}

// A tuple is the elements of a list or set.
type tuple []expression

func (t tuple) toJSON() any {
	all := make([]any, len(t))
	for i, e := range t {
		all[i] = e.toJSON()
	}
	return all
}

func (t tuple) toHCL() string {
	var all []string
	for _, e := range t {
		all = append(all, e.toHCL())
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// An object is the entries of a map, or the fields of an object or block.
type object map[string]expression

func (o object) toJSON() any {
	all := map[string]any{}
	for name, e := range o {
		all[escapeTemplate(name)] = e.toJSON()
	}
	return all
}

func (o object) toHCL() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(o)) {
		all = append(all, quoteHCL(name)+" = "+o[name].toHCL())
	}
	return "{" + strings.Join(all, ", ") + "}"
}

// addressExpression converts a reference to HCL. CUE quotes keys as Go does, without escaping templates.
func addressExpression(ref string) code {
	if !strings.Contains(ref, `["`) {
		return code(ref)
	}
	return code(escapeTemplate(ref))
}

// addressOf returns the address of a map entry.
func addressOf(at, key string) string { return at + "[" + strconv.Quote(key) + "]" }

// hasValue reports whether an expression holds any value.
func hasValue(e expression) bool {
	switch e := e.(type) {
	case object:
		return slices.ContainsFunc(slices.Collect(maps.Values(e)), hasValue)
	case tuple:
		return slices.ContainsFunc(e, hasValue)
	case atom:
		return string(e) != "null"
	}
	return e != nil
}
