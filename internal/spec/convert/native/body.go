package native

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
)

// A Body is the source of a block, or of several blocks of one type. Plans omit dynamic blocks, and do not describe
// attributes that are written as blocks, so only the source tells that they are set. A nil Body is empty.
type Body struct {
	bodies  []hcl.Body
	loops   []string // the references of the dynamic blocks' for_each
	merged  bool     // the bodies are those of one block, and later ones override earlier ones
	Dynamic bool     // some of the blocks are dynamic
}

func (b *Body) add(body hcl.Body) { b.bodies = append(b.bodies, body) }

// Attributes returns the expression of an attribute in each block that sets it.
func (b *Body) Attributes(name string) []*Term {
	if b == nil {
		return nil
	}
	var terms []*Term
	for _, body := range b.bodies {
		content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: name}}})
		a := content.Attributes[name]
		if a == nil {
			continue
		}
		if b.merged {
			terms = nil
		}
		t := parseTerm(a.Expr)
		t.Position = fmt.Sprintf("%s:%d", a.Range.Filename, a.Range.Start.Line)
		terms = append(terms, t)
	}
	return terms
}

// Attribute returns the expression of an attribute of a single block, or nil.
func (b *Body) Attribute(name string) *Term {
	if terms := b.Attributes(name); len(terms) > 0 {
		return terms[0]
	}
	return nil
}

// Split returns each of several nested blocks as a body of its own.
func (b *Body) Split() []*Body {
	var all []*Body
	for _, body := range b.bodies {
		all = append(all, &Body{bodies: []hcl.Body{body}})
	}
	return all
}

// Blocks returns the nested blocks of a type, static and dynamic, or nil if there are none.
func (b *Body) Blocks(name string) *Body {
	if b == nil {
		return nil
	}
	found := &Body{loops: b.loops}
	for _, body := range b.bodies {
		content, _, _ := body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: name}, {Type: "dynamic", LabelNames: []string{"type"}}}})
		blocks := slices.DeleteFunc(content.Blocks, func(block *hcl.Block) bool { return block.Type != name && block.Labels[0] != name })
		if b.merged && len(blocks) > 0 {
			found = &Body{}
		}
		for _, block := range blocks {
			if block.Type == name {
				found.add(block.Body)
			} else {
				found.addDynamic(block.Body)
			}
		}
	}
	if len(found.bodies) == 0 && !found.Dynamic {
		return nil
	}
	return found
}

func (b *Body) addDynamic(body hcl.Body) {
	b.Dynamic = true
	content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "for_each"}}, Blocks: []hcl.BlockHeaderSchema{{Type: "content"}}})
	if each := content.Attributes["for_each"]; each != nil {
		b.loops = slices.Concat(b.loops, listTraversals(each.Expr))
	}
	for _, block := range content.Blocks {
		b.add(block.Body)
	}
}

// Expressions returns, in the form of a plan, the expressions of those attributes among names that any of the blocks sets.
// Each also refers to whatever the blocks loop over.
func (b *Body) Expressions(names []string) map[string]any {
	all := map[string]any{}
	if b == nil {
		return all
	}
	wanted := &hcl.BodySchema{}
	for _, name := range names {
		wanted.Attributes = append(wanted.Attributes, hcl.AttributeSchema{Name: name})
	}
	refs := map[string][]string{}
	for _, body := range b.bodies {
		content, _, _ := body.PartialContent(wanted)
		for name, a := range content.Attributes {
			refs[name] = append(refs[name], listTraversals(a.Expr)...)
		}
	}
	for name := range maps.Keys(refs) {
		var list []any
		for _, ref := range slices.Concat(refs[name], b.loops) {
			list = append(list, ref)
		}
		all[name] = map[string]any{"references": list}
	}
	return all
}
