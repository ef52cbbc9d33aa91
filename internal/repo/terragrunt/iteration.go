package terragrunt

import (
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// A block is one copy of a unit, stack or dependency block. An expansion block makes several.
type block struct {
	label string
	key   string // the copy's index or key; "" without an expansion, or if the keys are unknown
	expr  hclsyntax.Expression
	scope partial.Scope // in an expanded block, it defines the variable "each" or "count"

	expanded, unknownKeys bool
}

// name returns the block's label. If the block is one copy of an expanded block, its key follows in brackets.
func (b block) name() string {
	if !b.expanded || b.unknownKeys {
		return b.label
	}
	return b.label + "[" + strconv.Quote(b.key) + "]"
}

// labelOf is the inverse of [block.name].
func labelOf(name string) string {
	label, _, _ := strings.Cut(name, "[")
	return label
}

// listBlocks returns the copies of the blocks of one kind.
func (c *config) listBlocks(kind string) (all []block) {
	if known, done := c.blocks[kind]; done || c.file.sections[kind] == nil {
		return known
	}
	if c.blocks == nil {
		c.blocks = map[string][]block{}
	}
	c.blocks[kind] = nil // cache an empty list first, because an expansion may refer to the blocks being listed

	for label, expr := range objectMembers(c.file.sections[kind]) {
		b := block{label: label, expr: expr, scope: c.newScope()}
		if expansion := findMember(expr, "expansion"); expansion != nil {
			all = append(all, b.expand(b.scope.Eval(expansion))...)
		} else {
			all = append(all, b)
		}
	}
	c.blocks[kind] = all
	return all
}

// expand returns a copy of the block for each instance of a count or for_each. If the instances cannot be listed, it
// returns a single copy that stands for all of them.
func (b block) expand(expansion cty.Value) (copies []block) {
	b.expanded = true
	add := func(key, variable string, attributes map[string]cty.Value) {
		one := b
		one.key, one.scope = key, b.scope.With(variable, cty.ObjectVal(attributes))
		copies = append(copies, one)
	}
	unlisted := b
	unlisted.unknownKeys = true

	if count := attributeOf(expansion, "count"); !count.IsNull() {
		text, _ := partial.Text(count)
		n, err := strconv.Atoi(text)
		if err != nil || n > blocksMax {
			return []block{unlisted}
		}
		for i := range n {
			add(strconv.Itoa(i), "count", map[string]cty.Value{"index": cty.NumberIntVal(int64(i))})
		}
		return copies
	}

	collection := attributeOf(expansion, "for_each")
	for _, item := range partial.Elements(collection) {
		if kind := collection.Type(); !kind.IsMapType() && !kind.IsObjectType() {
			item.Key = item.Value
		}
		key, known := partial.Text(item.Key)
		if !known || item.Maybe || len(copies) == blocksMax {
			return []block{unlisted}
		}
		add(key, "each", map[string]cty.Value{"key": cty.StringVal(key), "value": item.Value})
	}
	return copies
}

// evalBlocks is [config.evalSection] for the blocks that can be expanded. It returns an object whose keys are the
// results of [block.name].
func (c *config) evalBlocks(kind string) cty.Value {
	if _, done := c.sections[kind]; !done {
		c.sections[kind] = unknown
		values := map[string]cty.Value{}
		for _, b := range c.listBlocks(kind) {
			values[b.name()] = b.scope.Eval(b.expr)
		}
		c.sections[kind] = cty.ObjectVal(values)
	}
	return c.sections[kind]
}

// nestBlocks returns an object by label, and by key within an expanded block.
func nestBlocks(blocks []block, valueOf func(block) cty.Value) cty.Value {
	values, copies := map[string]cty.Value{}, map[string]map[string]cty.Value{}
	for _, b := range blocks {
		switch {
		case b.unknownKeys:
			values[b.label] = unknown
		case !b.expanded:
			values[b.label] = valueOf(b)
		case copies[b.label] == nil:
			copies[b.label] = map[string]cty.Value{b.key: valueOf(b)}
		default:
			copies[b.label][b.key] = valueOf(b)
		}
	}

	for label, byKey := range copies {
		values[label] = cty.ObjectVal(byKey)
	}
	return cty.ObjectVal(values)
}
