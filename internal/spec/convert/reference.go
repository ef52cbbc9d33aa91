package convert

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/schema"
)

// A candidate is a value that an attribute may refer to. It matches if it equals all or part of the
// attribute's value.
type candidate struct {
	value     any
	source    string // the variable, or the resource's address without keys
	sensitive bool
	of        *item // the resource instance that has the value; nil for a variable
	whole     bool  // match only the whole value, since the reference names no attribute
	write     func() string
}

// A reach holds the values and the resource instances that a set of HCL references points to.
type reach struct {
	all   []candidate
	items []*item // every referenced instance
}

// traceReferences returns the targets of references that are written in the module instance at. i is the item that has
// the references, or nil.
func (c *converter) traceReferences(refs []string, at scope, i *item) *reach {
	r := &reach{}
	c.followReferences(r, refs, at, i, 0)
	return r
}

// depthMax bounds how many modules and local values a reference may lead through.
const depthMax = 50

func (c *converter) followReferences(r *reach, refs []string, at scope, i *item, depth int) {
	if depth > depthMax {
		return
	}
	for _, ref := range native.Longest(refs) {
		switch all := parseSteps(ref); {
		case len(all) == 0:
		case all[0].name == "var" && len(all) > 1:
			c.followVariable(r, all[1].name, at, i, depth)
		case all[0].name == "local" && len(all) > 1:
			inner := c.sources[at.staticAddress()].Local(all[1].name)
			c.followReferences(r, inner, at, i, depth+1)
		case all[0].name == "module" && len(all) > 1:
			c.followOutput(r, all[1:], at, i, depth)
		case all[0].name == "each" || all[0].name == "count":
			if i != nil && i.config != nil {
				c.followReferences(r, native.ExpressionOf(i.config.Each).References, i.at, nil, depth+1)
			}
		case slices.Contains([]string{"path", "terraform", "tofu", "self"}, all[0].name):
		case all[0].name == native.Data && len(all) > 2:
			c.followResource(r, native.Data, all[1:], at, i)
		case len(all) > 1:
			c.followResource(r, native.Managed, all, at, i)
		}
	}
}

// followVariable follows a variable. A module's variable leads to the call's argument.
func (c *converter) followVariable(r *reach, name string, at scope, i *item, depth int) {
	if at.call != nil {
		c.followReferences(r, native.ExpressionOf(at.call.Expressions[name]).References, *at.up, i, depth+1)
		return
	}
	config := at.module.Variables[name]
	v, known := c.doc.Variables[name]
	if !known || v.Value == nil || config == nil || config.Sensitive {
		return
	}
	if _, isSecret := c.formatLiteral(v.Value); isSecret {
		return
	}
	r.all = append(r.all, candidate{value: v.Value, source: "var." + name, write: func() string {
		if c.variables[name] == "" {
			c.variables[name] = "_" + strings.ReplaceAll(name, "-", "_")
		}
		return c.variables[name]
	}})
}

// followOutput follows a reference to a module's output, such as net.id or net["a"].id, into that module.
func (c *converter) followOutput(r *reach, all []step, at scope, i *item, depth int) {
	call := at.module.Calls[all[0].name]
	if call == nil || call.Module == nil {
		return
	}
	inside := append(slices.Clone(at.steps), step{name: all[0].name})
	rest := all[1:]
	if len(rest) > 0 && rest[0].key != nil {
		inside, rest = append(inside, rest[0]), rest[1:]
	}
	var seen []string
	for _, other := range c.items {
		if !beginsWith(other.at.steps, inside) {
			continue
		}
		deeper := inside
		if len(other.at.steps) > len(inside) && other.at.steps[len(inside)].key != nil {
			deeper = other.at.steps[:len(inside)+1]
		}
		s := scope{module: call.Module, steps: deeper, up: &at, call: call}
		if slices.Contains(seen, s.address()) {
			continue
		}
		seen = append(seen, s.address())
		for name, o := range call.Module.Outputs {
			if len(rest) == 0 || rest[0].name == name {
				c.followReferences(r, native.ExpressionOf(o.Expression).References, s, i, depth+1)
			}
		}
	}
}

func beginsWith(all, start []step) bool {
	return len(all) >= len(start) && slices.Equal(all[:len(start)], start)
}

// followResource adds every instance that a reference may mean, and the attribute of each.
func (c *converter) followResource(r *reach, mode string, all []step, at scope, i *item) {
	var found []*item
	rest := all[2:]
	for _, other := range c.items {
		if other != i && other.Mode == mode && other.Type == all[0].name && other.Name == all[1].name && slices.Equal(other.at.steps, at.steps) {
			found = append(found, other)
		}
	}
	if len(rest) > 0 && rest[0].key != nil {
		found = slices.DeleteFunc(found, func(other *item) bool { return other.Index != rest[0].key })
		rest = rest[1:]
	}
	// Prefer the instance that has the same key as the referring instance i.
	if i != nil {
		slices.SortStableFunc(found, func(a, b *item) int { return sameIndexScore(b, i) - sameIndexScore(a, i) })
	}
	r.items = append(r.items, found...)
	for _, other := range found {
		if len(rest) > 0 {
			r.all = append(r.all, c.attributeCandidates(other, rest)...)
			continue
		}
		for _, name := range likelyAttributes(other.schema) {
			for _, candidate := range c.attributeCandidates(other, []step{{name: name}}) {
				candidate.whole = true
				r.all = append(r.all, candidate)
			}
		}
	}
}

func sameIndexScore(a, b *item) int {
	if a.Index != nil && a.Index == b.Index {
		return 1
	}
	return 0
}

// likelyAttributes returns the attributes of a type that are text, the likeliest first.
func likelyAttributes(s *schema.Schema) []string {
	var out []string
	for name, a := range s.Block.Attributes {
		if a.Type.Name == "string" {
			out = append(out, name)
		}
	}
	slices.SortFunc(out, func(a, b string) int {
		if (a == "id") != (b == "id") {
			return map[bool]int{true: -1, false: 1}[a == "id"]
		}
		return strings.Compare(a, b)
	})
	return out
}

// attributeCandidates returns the value at a path in an instance and its CUE reference, or nothing if CUE
// cannot address it.
func (c *converter) attributeCandidates(i *item, way []step) []candidate {
	value, sensitive := any(i.Values), any(i.Sensitive)
	path := slices.Clone(i.path)
	attributes, blocks := i.schema.Block.Attributes, i.schema.Block.Blocks
	// one is set if the path omits an index, and set tells whether the configuration sets the value.
	one, set := false, true
	for n, s := range way {
		if value = valueAt(value, s); value == nil {
			return nil
		}
		sensitive = intoMarks(sensitive, s)
		switch {
		case s.key != nil && one:
			one = false
			continue
		case s.key != nil && !set:
			return c.elementCandidates(i, path, way[n:], value, sensitive)
		case s.key == nil && attributes[s.name] != nil:
			a := attributes[s.name]
			_, configured := i.config.Expressions[s.name]
			set = !a.Computed || configured && n == 0 || a.Type.Name == "object"
			attributes, blocks, one = nil, nil, false
			if a.Nesting != nil {
				set = set || a.Nesting.Mode == schema.Single
				attributes = a.Nesting.Attributes
			}
		case s.key == nil && blocks[s.name] != nil:
			b := blocks[s.name]
			attributes, blocks, one, set = b.Block.Attributes, b.Block.Blocks, b.One() && b.Mode != schema.Single && b.Mode != schema.Group, b.Mode != schema.Set || b.One()
		case !set:
			return nil
		}
		path = append(path, s)
	}
	return []candidate{{value: value, sensitive: sensitive == true, of: i, source: i.inputSource(), write: func() string { return c.referenceTo(path) }}}
}

// elementCandidates handles an element of a computed list, which only the tool can index.
func (c *converter) elementCandidates(i *item, path []step, rest []step, value, sensitive any) []candidate {
	n, ok := rest[0].key.(int)
	if !ok || len(rest) > 1 {
		return nil
	}
	return []candidate{{value: value, sensitive: sensitive == true, of: i, source: i.inputSource(), whole: true, write: func() string {
		c.functions = true
		return fmt.Sprintf("(tofu.#element & {#args: [%s, %d]}).result", c.referenceTo(path), n)
	}}}
}

// valueAt returns the child of v at a step, or nil.
func valueAt(v any, s step) any {
	switch v := v.(type) {
	case map[string]any:
		return v[s.label()]
	case []any:
		if n, ok := s.key.(int); ok && n >= 0 && n < len(v) {
			return v[n]
		}
	}
	return nil
}

// intoMarks descends into sensitivity marks. Every child of a sensitive value is sensitive.
func intoMarks(v any, s step) any {
	if v == true {
		return true
	}
	return valueAt(v, s)
}

// equalJSON compares JSON values. Numbers are compared as text.
func equalJSON(a, b any) bool {
	if x, ok := a.(json.Number); ok {
		y, ok := b.(json.Number)
		return ok && x == y
	}
	return reflect.DeepEqual(a, b)
}
