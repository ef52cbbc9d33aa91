package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/schema"
)

// recordFrozenBlock records the attributes of an item's blocks that no longer follow their inputs. Blocks of
// one type are checked together, because the state does not tell which block became which object.
func (c *converter) recordFrozenBlock(i *item, at string, source *native.Body, b *schema.Block) {
	if source == nil || source.Dynamic { // a dynamic block is recorded as a whole
		return
	}
	for name, a := range b.Attributes {
		terms := source.Attributes(name)
		if blocks := source.Blocks(name); terms == nil && blocks != nil && !blocks.Dynamic && isBlockLike(a) {
			for _, field := range slices.Sorted(maps.Keys(a.Type.Element.Fields)) {
				terms = append(terms, blocks.Attributes(field)...)
			}
		}
		path := joinPath(at, name)
		// Skip an attribute that is already reported as omitted, unless another block of the same type may still have
		// it.
		if !i.omitted[path] || len(source.Split()) > 1 {
			c.recordFrozen(i.Address, path, terms, c.itemOrigin(i), i.taken[path])
		}
	}
	for name, n := range b.Blocks {
		c.recordFrozenBlock(i, joinPath(at, name), source.Blocks(name), &n.Block)
	}
}

func (c *converter) itemOrigin(i *item) origin {
	return origin{at: i.at, block: c.sourceOf(i), key: i.Index}
}

// recordFrozen compares the inputs of terms with the sources of the references that were written for them.
// References are found by equal values, so there can be too few, or too many by coincidence.
func (c *converter) recordFrozen(address, what string, terms []*native.Term, o origin, taken []string) {
	unmatched := slices.Clone(taken)
	var repeated []string
	for _, t := range terms {
		var frozen []input
		for _, in := range c.findInputs(t, o, nil) {
			n := slices.Index(unmatched, in.source)
			if n >= 0 {
				unmatched = slices.Delete(unmatched, n, n+1)
			}
			if in.repeated {
				repeated = append(repeated, in.source)
			}
			if strings.HasPrefix(in.name, "path.") && !in.computed {
				c.recordOmission(address, `use "\(tofu.#root)" for the specification's directory`, "%s uses %s: the converted path is relative to .assize/spec (%s)", what, in.name, t.Position)
			} else if n < 0 || in.computed {
				frozen = append(frozen, in)
			}
		}
		if len(frozen) > 0 && len(taken) > 0 {
			c.recordOmission(address, "", "%s was matched by its current value and may not follow the original, which is computed from %s (%s)", what, listNames(frozen), t.Position)
		} else if len(frozen) > 0 {
			c.recordOmission(address, "", "%s was replaced by its current value; the original is computed from %s (%s)", what, listNames(frozen), t.Position)
		}
	}
	for _, source := range unmatched {
		if len(terms) > 0 && !slices.Contains(repeated, source) {
			c.recordOmission(address, "", "%s has a reference to %s where the original only has an equal value (%s)", what, source, terms[0].Position)
		}
	}
}

// recordLoops reports each count and for_each, of a resource and of the modules around it, that reads a variable or
// another input. The converted specification no longer follows those inputs.
func (c *converter) recordLoops(i *item) {
	address := i.Address
	if i.Index != nil {
		address = joinPath(i.at.address(), strings.TrimPrefix(i.sourceKey(), native.Managed+"."))
	}
	c.recordLoop(address, c.itemOrigin(i))
	for at := i.at; at.call != nil; at = *at.up {
		call := at.steps[len(at.up.steps)]
		c.recordLoop(joinPath(at.up.address(), "module."+call.name), c.callOrigin(at))
	}
}

func (c *converter) recordLoop(address string, o origin) {
	for _, name := range []string{"count", "for_each"} {
		t := o.block.Attribute(name)
		if t == nil {
			continue
		}
		if inputs := c.findInputs(t, o, []step{noEntry}); len(inputs) > 0 {
			c.recordOmission(address, "", "%s was replaced by its current instances; the original is computed from %s (%s)", name, listNames(inputs), t.Position)
		}
	}
}

// recordIgnoredChanges records the constants that differ from the state without a pending change, because
// ignore_changes covers them.
func (c *converter) recordIgnoredChanges(i *item, l *native.Lifecycle) {
	for name := range i.config.Expressions {
		t := c.sourceOf(i).Attribute(name)
		isIgnored := l.IgnoreAll || slices.Contains(l.Ignore, name)
		if isIgnored && !i.omitted[name] && t != nil && t.Form == native.Constant && fmt.Sprint(t.Value) != fmt.Sprint(i.Values[name]) {
			c.recordOmission(i.Address, "", "%s was replaced by its current value; the original sets another, and ignores changes (%s)", name, t.Position)
		}
	}
}
