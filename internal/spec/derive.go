package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// compileDerivations converts the calls, loops and loop variables that a value carries, except those that it has
// from the referenced values in targets.
func (c *compiler) compileDerivations(v choice, targets []choice) ([]expression, error) {
	isOwn := func(path ...cue.Selector) bool {
		has := func(in choice) bool { return in.LookupPath(cue.MakePath(path...)).Exists() }
		return has(v) && !slices.ContainsFunc(targets, has)
	}
	var all []expression
	if isOwn(cue.Def("variable")) {
		all = append(all, c.compileVariable(definition(v.Value, "variable")))
	}
	if isOwn(cue.Def("call")) {
		call, err := c.compileCall(v.written, definition(v.Value, "call"))
		if err != nil {
			return nil, err
		}
		all = append(all, call)
	}
	for _, id := range fieldNames(definition(v.Value, "loops")) {
		if isOwn(cue.Def("loops"), cue.Str(id)) {
			l, err := c.compileLoop(id, fieldOf(definition(v.Value, "loops"), id))
			if err != nil {
				return nil, err
			}
			all = append(all, l)
		}
	}
	return all, nil
}

// compileCall returns the value that one of the tool's functions returns.
func (c *compiler) compileCall(v, call cue.Value) (expression, error) {
	name, _ := fieldOf(call, "name").String()
	it, err := fieldOf(call, "args").List()
	if err != nil {
		return nil, c.src.convertError(err)
	}
	var args tuple
	for it.Next() {
		arg, err := c.compileArgument(it.Value())
		if err != nil {
			return nil, err
		}
		if fieldOf(call, "ofLists").Exists() {
			arg = asList(arg)
		}
		args = append(args, fillObjects(arg, parameterType(c.tools.Functions[name], len(args))))
	}
	if name == lookupCall {
		return c.compileLookup(v, members(fieldOf(call, "args")), args)
	}
	if err := c.checkArgumentCount(v, name, len(args)); err != nil {
		return nil, err
	}
	return toolCall{name, args}, nil
}

// parameterType returns the type of a function's argument, or nil if it is not known.
func parameterType(f *schema.Function, index int) *schema.Type {
	switch {
	case f == nil:
		return nil
	case index < len(f.Parameters):
		return &f.Parameters[index].Type
	case f.Variadic != nil:
		return &f.Variadic.Type
	}
	return nil
}

// asList converts a collection that may be a set, since CUE sees a set as a list.
func asList(e expression) expression {
	switch e.(type) {
	case tuple, loop:
		return e
	}
	return code(e.toHCL() + "[*]")
}

// checkArgumentCount refuses a call with more or fewer arguments than the function takes.
func (c *compiler) checkArgumentCount(v cue.Value, name string, given int) error {
	f := c.tools.Functions[name]
	if f == nil {
		return nil
	}
	least, takes := len(f.Parameters), []string{}
	for _, p := range f.Parameters {
		takes = append(takes, p.Name)
	}
	if f.Variadic != nil {
		takes = append(takes, f.Variadic.Name+"...")
	}
	if given >= least && (f.Variadic != nil || given == least) {
		return nil
	}
	return c.src.valueError(v, "wrong number of arguments to %s: got %d, expected %d", name, given, least).
		WithHint("write (tofu.#%s & {#args: [%s]}).result", name, strings.Join(takes, ", "))
}

// compileLoop converts a comprehension over an unknown collection (see [rewriter.translateList]).
func (c *compiler) compileLoop(id string, v cue.Value) (expression, error) {
	over, err := c.compileArgument(fieldOf(v, "over"))
	if err != nil {
		return nil, err
	}
	if fieldOf(v, "indexed").Exists() && choose(fieldOf(v, "over")).isList() {
		over = asList(over)
	}
	outer := c.loops
	l := loop{over: over, depth: len(outer) + 1}
	before := len(c.requirements)
	defer func() {
		c.loops = outer
		for i := before; i < len(c.requirements); i++ { // the body's conditions must hold for every element
			c.requirements[i].condition = forAll(loop{over: over, depth: l.depth, value: c.requirements[i].condition})
		}
	}()
	c.loops = map[string]int{id: l.depth}
	maps.Copy(c.loops, outer)
	if key := fieldOf(v, "key"); key.Exists() {
		if l.key, err = c.compileArgument(key); err != nil {
			return nil, err
		}
	}
	l.value, err = c.compileArgument(fieldOf(v, "value"))
	return l, err
}

// compileVariable converts the key or the element of an enclosing loop, or a field of that element.
func (c *compiler) compileVariable(v cue.Value) expression {
	id, _ := fieldOf(v, "loop").String()
	name, _ := fieldOf(v, "name").String()
	path, _ := fieldOf(v, "path").String()
	return addressExpression(fmt.Sprintf("%s%d%s", name, c.loops[id], path))
}

// compileTemplate returns an interpolation: plain text if all of it is known.
func (c *compiler) compileTemplate(v choice) (expression, error) {
	var all template
	isText := true
	for _, part := range members(definition(v.Value, "parts")) {
		e, err := c.compileArgument(part)
		if err != nil {
			return nil, err
		}
		switch e := e.(type) {
		case template:
			all = all.with(e...)
		case converted:
			all, isText = all.with(e.of), false
		case atom:
			if string(e) == "null" {
				return nil, c.src.valueError(part, "cannot interpolate null into a string").WithHint("set a value, or test it first with != null")
			}
			all = all.with(plain(e))
		case toolCall, code:
			all = all.with(code(e.toHCL()))
			isText = isText && part.IncompleteKind() == cue.StringKind
		case plain:
			all = all.with(e)
		default:
			return nil, c.src.valueError(part, "cannot interpolate a list or struct into a string").
				WithHint("select a resource attribute, as in \\(name.id), or convert the value with tofu.#join or tofu.#jsonencode")
		}
	}
	hasCode := slices.ContainsFunc(all, func(e expression) bool { _, is := e.(code); return is })
	if s, err := v.String(); err == nil && !hasCode {
		return plain(s), nil
	}
	if hasCode && len(all) == 1 && !isText {
		return converted{all[0].(code)}, nil
	}
	return all, nil
}
