package spec

import (
	"maps"
	"regexp"
	"slices"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/internal/spec/naming"
	"github.com/assize-iac/assize/internal/spec/schema"
)

// emitItem writes one item into the configuration.
func (c *compiler) emitItem(i *item) error {
	c.addDependency(ofProvider(i.provider), i.value)
	switch i.kind {
	case "managed":
		c.counts.Resources++
		return c.emitResource(i, i.provider.schema.Resources[i.typ], &c.out.Resources)
	case "data":
		c.counts.Data++
		return c.emitResource(i, i.provider.schema.Data[i.typ], &c.out.Data)
	case "ephemeral":
		c.counts.Ephemeral++
		return c.emitResource(i, i.provider.schema.Ephemeral[i.typ], &c.out.Ephemeral)
	}
	c.counts.Calls++
	return c.emitFunction(i, i.provider.schema.Functions[i.typ])
}

// emitResource writes an item that has a block of its own.
func (c *compiler) emitResource(i *item, s *schema.Schema, into *map[string]map[string]map[string]any) error {
	special := []string{"$depends_on"}
	if i.kind == "managed" {
		special = append(special, "$from", "$import", "$lifecycle")
	}
	body, err := c.compileBlock(i.value, &s.Block, i.at, special...)
	if err != nil {
		return err
	}
	config := body.toJSON().(map[string]any)
	if i.provider.alias != "" {
		config["provider"] = i.provider.local + "." + i.provider.alias
	} else if !isBuiltin(i.provider.source) {
		config["provider"] = i.provider.local
	}
	if err := c.emitMetaArguments(i, config); err != nil {
		return err
	}
	if *into == nil {
		*into = map[string]map[string]map[string]any{}
	}
	if (*into)[i.typ] == nil {
		(*into)[i.typ] = map[string]map[string]any{}
	}
	(*into)[i.typ][naming.Tool(i.path)] = config
	return nil
}

// emitMetaArguments emits an item's meta-arguments.
func (c *compiler) emitMetaArguments(i *item, config map[string]any) error {
	field := func(name string) cue.Value { return i.value.LookupPath(cue.MakePath(cue.Str(name))) }
	if v := field("$depends_on"); v.Exists() {
		all, err := c.resourceAddresses(v)
		if err != nil {
			return err
		}
		config["depends_on"] = all
	}
	if v := field("$lifecycle"); v.Exists() {
		if err := c.emitLifecycle(v, config); err != nil {
			return err
		}
	}
	if choose(field("$from")).isUnknown() {
		return c.src.valueError(field("$from"), "the previous address cannot depend on values known only after apply").WithHint("write it as a string")
	}
	if from, err := field("$from").String(); err == nil {
		c.out.Moved = append(c.out.Moved, map[string]any{"from": movedFromAddress(i.typ, from), "to": i.at})
	}
	if v := field("$import"); v.Exists() {
		id, err := c.compileArgument(v)
		if err != nil {
			return err
		}
		c.out.Imports = append(c.out.Imports, map[string]any{"to": i.at, "id": id.toJSON()})
	}
	return nil
}

// movedFromAddress returns a resource's previous address. from is a CUE path or, if no specification created
// the resource, a tool address ending with the type and a name
// (docs/reference/spec.md#special-fields).
func movedFromAddress(typ, from string) string {
	if regexp.MustCompile(`^(module\.[\w-]+` + index + `\.)*` + regexp.QuoteMeta(typ) + `\.[\w-]+` + index + `$`).MatchString(from) {
		return from
	}
	return typ + "." + naming.Tool(naming.Dotted(from))
}

// index matches the optional instance key in an address.
const index = `(\[(\d+|"([^"\\]|\\.)*")\])?`

// resourceAddresses returns the addresses of a list of resources.
func (c *compiler) resourceAddresses(v cue.Value) ([]any, error) {
	it, err := v.List()
	if err != nil {
		return nil, c.src.convertError(err)
	}
	var all []any
	for it.Next() {
		at := definitionText(it.Value(), "at")
		if at == "" {
			return nil, c.src.valueError(it.Value(), "invalid dependency: must be a resource").WithHint("refer to the resource's field, as in $depends_on: [web]")
		}
		c.addDependency(at, it.Value())
		all = append(all, at)
	}
	return all, nil
}

func (c *compiler) emitLifecycle(v cue.Value, config map[string]any) error {
	if err := c.checkNames(v, lifecycle); err != nil {
		return err
	}
	all := map[string]any{}
	it, err := v.Fields()
	if err != nil {
		return c.src.convertError(err)
	}
	for it.Next() {
		name := it.Selector().Unquoted()
		if name == "replace_triggered_by" {
			triggers, err := c.replaceTriggers(it.Value())
			if err != nil {
				return err
			}
			all[name] = triggers
			continue
		}
		e, err := c.compileArgument(it.Value())
		if err != nil {
			return err
		}
		all[name] = e.toJSON()
	}
	config["lifecycle"] = all
	return nil
}

// replaceTriggers compiles replace_triggered_by, which lists resources and their attributes.
func (c *compiler) replaceTriggers(v cue.Value) ([]any, error) {
	it, err := v.List()
	if err != nil {
		return nil, c.src.convertError(err)
	}
	var all []any
	for it.Next() {
		at := definitionText(it.Value(), "at")
		if at == "" {
			trigger := choose(it.Value())
			refs := c.nearestReferences(carriedReferences(trigger.Value, ""))
			if len(refs) == 0 {
				return nil, c.src.valueError(it.Value(), "invalid trigger: must be a resource or a resource attribute").
					WithHint("for example, replace_triggered_by: [web, web.name]")
			}
			if len(refs) > 1 {
				return nil, c.unifyError(trigger, refs)
			}
			at = refs[0]
		}
		if item, _ := c.resolveAddress(at); item != nil {
			c.addDependency(item.at, it.Value())
		}
		all = append(all, at)
	}
	return all, nil
}

// emitFunction writes a call as a local value, which everything that takes its result
// refers to.
func (c *compiler) emitFunction(i *item, f *schema.Function) error {
	if err := c.checkNames(i.value, append(c.src.found.functionParameters(i.typ), "result")); err != nil {
		return err
	}
	args := ""
	for _, p := range f.Parameters {
		arg, err := c.compileArgument(i.value.LookupPath(cue.MakePath(cue.Str(p.Name))))
		if err != nil {
			return err
		}
		args += ", " + fillObjects(arg, &p.Type).toHCL()
	}
	if f.Variadic != nil {
		it, err := i.value.LookupPath(cue.MakePath(cue.Str(f.Variadic.Name))).List()
		for err == nil && it.Next() {
			arg, err := c.compileArgument(it.Value())
			if err != nil {
				return err
			}
			args += ", " + fillObjects(arg, &f.Variadic.Type).toHCL()
		}
	}
	if c.out.Locals == nil {
		c.out.Locals = map[string]any{}
	}
	if args != "" {
		args = args[2:]
	}
	c.out.Locals[naming.Tool(i.path)] = code("provider::" + i.provider.local + "::" + i.typ + "(" + args + ")").toJSON()
	return nil
}

// compileBlock returns the attributes and blocks of a block at an address. It may also have the special fields.
func (c *compiler) compileBlock(v cue.Value, b *schema.Block, at string, special ...string) (object, error) {
	names := slices.Concat(special, slices.Sorted(maps.Keys(b.Attributes)), slices.Sorted(maps.Keys(b.Blocks)))
	if err := c.checkNames(v, names); err != nil {
		return nil, err
	}
	body := c.compileAttributes(v, b.Attributes, at)
	for _, name := range slices.Sorted(maps.Keys(b.Blocks)) {
		n := b.Blocks[name]
		field := v.LookupPath(cue.MakePath(cue.Str(name)))
		if !field.Exists() {
			continue
		}
		e, err := c.compileObjects(field, n.Mode, n.One(), joinAddress(at, name), func(v cue.Value, at string) (object, error) { return c.compileBlock(v, &n.Block, at) })
		c.refuse(err)
		if e != nil {
			body[name] = e
		}
	}
	return body, nil
}

// compileAttributes returns the attributes that are set, and records the refusal of each other one.
func (c *compiler) compileAttributes(v cue.Value, all map[string]*schema.Attribute, at string) object {
	body := object{}
	var missing []refusal
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a := all[name]
		field := v.LookupPath(cue.MakePath(cue.Str(name)))
		if !field.Exists() {
			if a.Required {
				r := c.src.valueError(v, "missing required attribute %s", name).WithHint("set this attribute; the provider requires it").refusals[0]
				r.path += "." + name
				missing = append(missing, r)
			}
			continue
		}
		e, err := c.compileAttribute(field, a, joinAddress(at, name))
		switch {
		case err != nil && !(a.Required && c.isBareConstraint(choose(field), joinAddress(at, name))):
			c.refuse(err)
		case e == nil && a.Required:
			c.refuse(c.src.valueError(field, "required attribute has no value").WithHint("set a concrete value; a type or constraint is not enough"))
		case e == nil, a.Computed && !a.Optional && !hasValue(e): // only a type constraint, not a value
		case a.Computed && !a.Optional:
			c.refuse(c.src.valueError(field, "cannot set a read-only attribute").WithHint("remove it; the provider computes its value"))
		default:
			body[name] = e
		}
	}
	c.refuse(c.src.joinRefusals(missing))
	return body
}

func (c *compiler) compileAttribute(v cue.Value, a *schema.Attribute, at string) (expression, error) {
	chosen, _ := c.decide(v, at)
	if chosen.byDefault && chosen.IsNull() && !chosen.isUnknown() {
		return nil, nil
	}
	if a.Nesting == nil || c.hasOrigin(chosen, at) {
		e, err := c.compileExpression(v, at)
		if err != nil {
			return nil, err
		}
		return fillObjects(e, &a.Type), c.checkObjects(v, e, a.ValueType())
	}
	nested := &schema.Block{Attributes: a.Nesting.Attributes}
	e, err := c.compileObjects(v, a.Nesting.Mode, a.Nesting.Mode == schema.Single, at,
		func(v cue.Value, at string) (object, error) { return c.compileBlock(v, nested, at) })
	if o, ok := e.(object); ok && len(o) == 0 && a.Computed {
		return nil, err // an empty object leaves a computed attribute unset
	}
	return e, err
}

// compileObjects converts a single object, a list of objects or keyed objects.
func (c *compiler) compileObjects(v cue.Value, mode schema.Mode, one bool, at string, body func(cue.Value, string) (object, error)) (expression, error) {
	chosen, err := c.decideBlocks(v, at)
	if err != nil || len(chosen.rivals) > 0 {
		return nil, err
	}
	v = chosen.Value
	switch {
	case one:
		if at != "" {
			at = schema.OneOf(mode, at)
		}
		return body(v, at)
	case mode == schema.Map:
		all := object{}
		it, err := v.Fields()
		if err != nil {
			return nil, c.src.convertError(err)
		}
		for it.Next() {
			key := it.Selector().Unquoted()
			entry, err := c.decideBlocks(it.Value(), addressOf(at, key))
			if err != nil {
				return nil, err
			}
			e, err := body(entry.Value, addressOf(at, key))
			if err != nil {
				return nil, err
			}
			all[key] = e
		}
		return all, nil
	}
	if !v.IsConcrete() {
		return nil, nil
	}
	it, err := v.List()
	if err != nil {
		return nil, c.src.convertError(err)
	}
	all := tuple{}
	for it.Next() {
		own := definitionText(it.Value(), "at")
		element, err := c.decideBlocks(it.Value(), own)
		if err != nil {
			return nil, err
		}
		e, err := body(element.Value, own)
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

// decideBlocks returns the alternative for a block or a collection of blocks, which must be known.
func (c *compiler) decideBlocks(v cue.Value, at string) (choice, error) {
	chosen, err := c.decideSafely(v, at)
	switch {
	case err != nil:
		return chosen, err
	case chosen.Err() != nil:
		return chosen, c.src.convertError(chosen.Err())
	case chosen.has("failed"):
		return chosen, c.src.computationError(v, fieldNames(definition(chosen.Value, "failed")))
	case chosen.has("partial") && !chosen.isUnknown(), chosen.isUnknown() && c.hasOrigin(chosen, at):
		return chosen, c.src.valueError(v, "blocks cannot come from a value that is known only after apply").
			WithHint("write each block, and refer to the value in its attributes; or use a resource type with an attribute for the collection")
	}
	return chosen, nil
}

func joinAddress(at, name string) string {
	if at == "" {
		return ""
	}
	return at + "." + name
}
