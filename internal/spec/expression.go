package spec

import (
	"encoding/json"
	"fmt"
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
type template []expression // each element is code or plain text

// with returns the template with more parts. Adjacent texts are joined, so that they are escaped together, and a
// dollar sign before an expression becomes an expression, because $${ would be an escape.
func (t template) with(parts ...expression) template {
	for _, part := range parts {
		before, followsText := plain(""), false
		if len(t) > 0 {
			before, followsText = t[len(t)-1].(plain)
		}
		text, isText := part.(plain)
		switch {
		case isText && text == "":
		case isText && followsText:
			t[len(t)-1] = before + text
		case followsText && strings.HasSuffix(string(before), "$"):
			t[len(t)-1] = code(before.toHCL())
			t = append(t, part)
		default:
			t = append(t, part)
		}
	}
	return t
}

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

// A converted is a string interpolation that consists of a single value, which may not be a string. It is not a plain
// template, because OpenTofu would keep the value's type in "${x}".
type converted struct{ of code }

func (c converted) toJSON() any   { return code(c.toHCL()).toJSON() }
func (c converted) toHCL() string { return "tostring(" + c.of.toHCL() + ")" }

// A loop is a for expression. Its variables are named after its depth, as key1 and item1.
type loop struct {
	over, value expression
	key         expression // nil if the loop builds a list
	depth       int
}

func (l loop) toJSON() any { return code(l.toHCL()).toJSON() }

func (l loop) toHCL() string {
	head := fmt.Sprintf("for key%d, item%[1]d in %s : ", l.depth, l.over.toHCL())
	if l.key == nil {
		return "[" + head + l.value.toHCL() + "]"
	}
	return "{" + head + l.key.toHCL() + " => " + l.value.toHCL() + "}"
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
	quoted, _ := json.Marshal(escapeTemplate(s)) // a string always encodes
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
