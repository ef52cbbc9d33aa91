package spec

import (
	"maps"
	"slices"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// isSecret reports whether a value must be hidden: its provider marks it sensitive, it comes from the
// tool's sensitive function, or it derives from such a value, directly or through references. seen
// holds the addresses already visited.
func (c *compiler) isSecret(v cue.Value, seen map[string]bool) bool {
	v = choose(v).Value
	for _, ref := range carriedReferences(v, "") {
		if !seen[ref] {
			seen[ref] = true
			if c.secretAt(ref, seen) {
				return true
			}
		}
	}
	if call := definition(v, "call"); call.Exists() {
		switch name, _ := call.LookupPath(cue.ParsePath("name")).String(); name {
		case "sensitive":
			return true
		case "nonsensitive":
			return false
		}
		if c.anySecret(fieldOf(call, "args"), seen) {
			return true
		}
	}
	return c.anySecret(definition(v, "parts"), seen) || c.anySecret(definition(v, "loops"), seen) || c.anySecret(v, seen)
}

// anySecret reports whether [compiler.isSecret] holds for any member of a list or struct.
func (c *compiler) anySecret(v cue.Value, seen map[string]bool) bool {
	return slices.ContainsFunc(members(v), func(member cue.Value) bool { return c.isSecret(member, seen) })
}

// secretAt reports whether the value at an address is secret. A function's result is secret if any of its arguments is.
func (c *compiler) secretAt(ref string, seen map[string]bool) bool {
	i, way := c.resolveAddress(ref)
	if i == nil {
		return false
	}
	if i.kind == "call" {
		return c.anySecret(i.value, seen)
	}
	s := c.tools.schemaOf(i.kind, i.typ)
	return s != nil && isSensitivePath(&s.Block, way)
}

// isSensitivePath reports whether the provider marks the value at this path in a block, or any ancestor
// or descendant, as sensitive.
func isSensitivePath(b *schema.Block, way []cue.Selector) bool {
	attributes, blocks := b.Attributes, b.Blocks
	for _, s := range way {
		if s.LabelType() == cue.IndexLabel {
			continue
		}
		if a := attributes[s.Unquoted()]; a != nil {
			if a.Sensitive {
				return true
			}
			attributes, blocks = nestedAttributes(a), nil
		} else if n := blocks[s.Unquoted()]; n != nil {
			attributes, blocks = n.Block.Attributes, n.Block.Blocks
		}
	}
	return len(way) > 0 && anySensitive(attributes, blocks)
}

// anySensitive reports whether any of the attributes and blocks, or anything nested in them, is sensitive.
func anySensitive(attributes map[string]*schema.Attribute, blocks map[string]*schema.Nested) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(attributes)), func(a *schema.Attribute) bool {
		return a.Sensitive || anySensitive(nestedAttributes(a), nil)
	}) || slices.ContainsFunc(slices.Collect(maps.Values(blocks)), func(n *schema.Nested) bool {
		return anySensitive(n.Block.Attributes, n.Block.Blocks)
	})
}

// nestedAttributes returns the attributes of the objects that an attribute holds.
func nestedAttributes(a *schema.Attribute) map[string]*schema.Attribute {
	if a.Nesting == nil {
		return nil
	}
	return a.Nesting.Attributes
}
