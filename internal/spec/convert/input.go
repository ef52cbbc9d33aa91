package convert

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// An input is something that an expression reads and that can change while the HCL stays the same: a
// variable of the root module, a resource, a data source, the workspace, a file or the time.
type input struct {
	name     string // the input's name, as the HCL source writes it
	source   string // identifies the input; equals candidate.source of a reference to it
	computed bool   // the expression computes with the input, so a plain reference cannot replace it
	repeated bool   // the input is read once for each element of a collection
}

// An origin is the module instance and block in which an HCL expression is written.
type origin struct {
	at    scope
	block *native.Body // the enclosing block, whose for_each defines each.value
	key   any          // the value of each.key
	depth int          // the number of definitions that were followed to get here
}

// anyEntry is the path step that selects every entry of an object. noEntry is the step that selects only the object's
// keys.
var anyEntry, noEntry = step{key: native.AnyKey}, step{}

// callOrigin returns the module block that calls a module instance other than the root.
func (c *converter) callOrigin(at scope) origin {
	call := at.steps[len(at.up.steps)]
	block := c.sources[at.up.staticAddress()].Body("module." + call.name)
	return origin{at: *at.up, block: block, key: at.steps[len(at.steps)-1].key}
}

// findDefinition returns the term that defines a local value, a module's variable or output, or each.value, with
// its origin and the reference's steps into it. The term is nil for any other reference.
func (c *converter) findDefinition(ref []step, from origin) (t *native.Term, o origin, rest []step) {
	if len(ref) < 2 || from.depth > depthMax {
		return nil, from, nil
	}
	source := c.sources[from.at.staticAddress()]
	kind, name := ref[0].name, ref[1].name
	o, rest = from, ref[2:]
	switch {
	case kind == "local":
		t = source.Body("locals").Attribute(name)
	case kind == "each" && name == "value":
		t = from.block.Attribute("for_each")
		rest = slices.Concat([]step{{key: from.key}}, rest)
	case kind == "var" && from.at.call != nil:
		o = c.callOrigin(from.at)
		if t = o.block.Attribute(name); t == nil {
			t = source.Body("variable." + name).Attribute("default")
		}
	case kind == "module" && len(nameSteps(rest)) > 0 && from.at.module.Calls[name] != nil:
		n := slices.Index(rest, nameSteps(rest)[0]) // an instance key may precede the output
		call := from.at.module.Calls[name]
		o = origin{at: scope{module: call.Module, steps: slices.Concat(from.at.steps, ref[1:2+n]), up: &from.at, call: call}}
		t = c.sources[o.at.staticAddress()].Body("output." + rest[n].name).Attribute("value")
		rest = rest[n+1:]
	}
	o.depth = from.depth + 1
	return t, o, rest
}

// findInputs returns the variables, resources and other inputs that an HCL expression reads, once for each use. It
// examines only the part of the expression that the path rest selects.
func (c *converter) findInputs(t *native.Term, o origin, rest []step) []input {
	var all []input
	for _, operand := range t.Operands {
		for _, in := range c.findInputs(operand, o, nil) {
			in.computed = true
			all = append(all, in)
		}
	}
	parts := t.Parts
	switch t.Form {
	case native.Reference:
		return c.referenceInputs(t.Name, o, rest)
	case native.Selection:
		rest = append(parseSteps(t.Name), rest...)
	case native.List, native.Template:
		rest = nil
	case native.Object:
		parts, rest = selectEntries(t, rest)
	}
	for _, part := range parts {
		all = append(all, c.findInputs(part, o, rest)...)
	}
	return all
}

// selectEntries returns the entries of an object that the first step of a path selects, and the remaining steps.
func selectEntries(object *native.Term, steps []step) ([]*native.Term, []step) {
	if len(steps) == 0 {
		return object.Parts, nil
	}
	if steps[0] == anyEntry {
		return object.Parts, steps[1:]
	}
	if n := slices.Index(object.Keys, steps[0].label()); n >= 0 {
		return object.Parts[n : n+1], steps[1:]
	}
	return nil, nil
}

func (c *converter) referenceInputs(name string, o origin, rest []step) []input {
	ref := append(parseSteps(name), rest...)
	if t, inner, steps := c.findDefinition(ref, o); t != nil {
		return c.findInputs(t, inner, steps)
	}
	kind := ref[0].name
	// each and count are no inputs here, because recordLoop reports the inputs of for_each and count.
	if kind == "each" || kind == "count" {
		return nil
	}
	if len(parseSteps(name)) == 1 || slices.Contains([]string{"path", "terraform", "tofu"}, kind) {
		return []input{{name: name}}
	}
	length := 2 // the number of steps in a variable's or resource's address
	if kind == native.Data {
		length = min(3, len(ref))
	}
	prefix := tfconfig.ModulePrefix(o.at.staticAddress())
	isWholeResource := kind != "var" && len(nameSteps(ref[length:])) == 0
	return []input{{name: prefix + name, source: prefix + dottedPath(ref[:length]), computed: isWholeResource, repeated: slices.Contains(ref, anyEntry)}}
}

// inputSource returns an item's address without keys.
func (i *item) inputSource() string {
	return tfconfig.ModulePrefix(i.at.staticAddress()) + strings.TrimPrefix(i.sourceKey(), native.Managed+".")
}

// listNames formats the names of inputs, each once.
func listNames(inputs []input) string {
	var names []string
	for _, in := range inputs {
		names = append(names, in.name)
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}
