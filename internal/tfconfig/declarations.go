package tfconfig

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// A parser adds the declarations of one file to its module.
type parser struct {
	module *module
	key    string // the module's key, as in [Sources]
	file   string
	text   []byte
}

// parseFile adds the declarations that it can read, and reports whether the whole file is valid.
func (p parser) parseFile() bool {
	body, diags := ParseUnbounded(p.text, p.file)
	if IsJSON(p.file) {
		return !diags.HasErrors() && p.addJSONBody(body)
	}
	for _, b := range body.(*hclsyntax.Body).Blocks {
		if b.Type == "locals" {
			for _, a := range sortedAttributes(b.Body) {
				p.addLocal(a)
			}
			continue
		}
		p.addBlock(p.declareBlock(b.Type, b.Labels), b.Body)
	}
	return !diags.HasErrors()
}

// declareBlock adds a block, which may have no arguments, and returns its name.
func (p parser) declareBlock(kind string, labels []string) string {
	name := nameBlock(kind, labels)
	if _, declared := p.module.blocks[name]; !declared {
		p.module.blocks[name] = nil
	}
	return name
}

// nameBlock returns the [Declaration.Block] of a top-level block.
func nameBlock(kind string, labels []string) string {
	words := slices.Concat([]string{kind}, labels)
	switch kind {
	case "resource":
		words = labels
	case "variable":
		words[0] = "var"
	}
	return strings.Join(words, ".")
}

// nameNested returns the [Declaration.Argument] of a nested block.
func nameNested(nested *hclsyntax.Block) string {
	if nested.Type == "dynamic" && len(nested.Labels) == 1 {
		return nested.Labels[0]
	}
	return nested.Type
}

var fileFunction = lazy.Regexp(`\b(templatefile|file(base64|exists|set|md5|sha\d+|base64sha\d+)?)\s*\(`)

func (p parser) declare(block, argument string, at hcl.Range, references []Reference) *Declaration {
	d := &Declaration{
		Module:     p.key,
		Block:      block,
		Argument:   argument,
		File:       p.file,
		Line:       at.Start.Line,
		Text:       string(at.SliceBytes(p.text)),
		References: references,
	}
	d.readsFiles = strings.Contains(d.Text, "file") && fileFunction().MatchString(d.Text)
	p.module.blocks[block] = append(p.module.blocks[block], d)
	return d
}

func sortedAttributes(body *hclsyntax.Body) (all []*hclsyntax.Attribute) {
	for _, a := range body.Attributes {
		all = append(all, a)
	}
	slices.SortFunc(all, func(a, b *hclsyntax.Attribute) int { return a.SrcRange.Start.Byte - b.SrcRange.Start.Byte })
	return all
}

func (p parser) addBlock(name string, body *hclsyntax.Body) {
	for _, a := range sortedAttributes(body) {
		p.declare(name, a.Name, a.SrcRange, findReferences(a.Expr))
	}
	for _, nested := range body.Blocks {
		d := p.declare(name, nameNested(nested), nested.Range(), findNestedReferences(nested.Body))
		if a := nested.Body.Attributes["ignore_changes"]; a != nil && nested.Type == "lifecycle" {
			d.ignored = parseIgnored(a.Expr)
		}
	}
}

func findNestedReferences(body *hclsyntax.Body) (found []Reference) {
	for _, a := range sortedAttributes(body) {
		found = append(found, withoutPassing(findReferences(a.Expr))...)
	}
	for _, nested := range body.Blocks {
		found = append(found, findNestedReferences(nested.Body)...)
	}
	return found
}

// addLocal declares a local value. An object literal gets a declaration for each key, so that
// an edit of one key does not affect the code that reads only other keys.
func (p parser) addLocal(a *hclsyntax.Attribute) {
	name := p.declareBlock("local", []string{a.Name})
	object, isObject := a.Expr.(*hclsyntax.ObjectConsExpr)
	isComputed := func(item hclsyntax.ObjectConsItem) bool { return keyOf(item.KeyExpr) == wildcard }
	if !isObject || len(object.Items) == 0 || slices.ContainsFunc(object.Items, isComputed) {
		p.declare(name, "", a.SrcRange, findReferences(a.Expr))
		return
	}
	for _, item := range object.Items {
		at := hcl.RangeBetween(item.KeyExpr.Range(), item.ValueExpr.Range())
		p.declare(name, keyOf(item.KeyExpr), at, withoutPassing(findReferences(item.ValueExpr)))
	}
}

// jsonSchema lists the types of blocks that can contain references. In JSON syntax, only a schema tells blocks from arguments.
func jsonSchema() *hcl.BodySchema {
	schema := &hcl.BodySchema{}
	for labels, kinds := range []string{"locals import removed", "module output provider variable check", "resource data ephemeral action"} {
		for kind := range strings.FieldsSeq(kinds) {
			schema.Blocks = append(schema.Blocks, hcl.BlockHeaderSchema{Type: kind, LabelNames: make([]string, labels)})
		}
	}
	return schema
}

// addJSONBody adds the declarations of a file in JSON syntax, and reports whether all its blocks are well formed.
func (p parser) addJSONBody(body hcl.Body) bool {
	content, _, diags := body.PartialContent(jsonSchema())
	for _, b := range content.Blocks {
		attributes, more := b.Body.JustAttributes()
		diags = diags.Extend(more)
		if b.Type != "locals" {
			p.addJSONBlock(p.declareBlock(b.Type, b.Labels), attributes)
			continue
		}
		for name, a := range attributes {
			p.declare(p.declareBlock("local", []string{name}), "", a.Range, findJSONReferences(a.Expr))
		}
	}
	return !diags.HasErrors()
}

func (p parser) addJSONBlock(name string, attributes hcl.Attributes) {
	for _, a := range attributes {
		members, _ := hcl.ExprMap(a.Expr)
		if a.Name == "dynamic" && len(members) > 0 {
			for _, m := range members {
				p.declare(name, keyOf(m.Key), hcl.RangeBetween(m.Key.Range(), m.Value.Range()), findJSONReferences(m.Value))
			}
			continue
		}
		d := p.declare(name, a.Name, a.Range, findJSONReferences(a.Expr))
		if a.Name == "lifecycle" {
			d.ignored = parseJSONLifecycle(a.Expr)
		}
	}
}

func findJSONReferences(e hcl.Expression) (found []Reference) {
	for _, traversal := range e.Variables() {
		found = append(found, Reference{Steps: stepsOf(traversal)})
	}
	for _, traversal := range findBareReferences(e) {
		found = append(found, Reference{Steps: stepsOf(traversal), bare: true})
	}
	return found
}

// findBareReferences returns the references that JSON syntax may write without ${}, as in replace_triggered_by.
func findBareReferences(e hcl.Expression) (found []hcl.Traversal) {
	items, _ := hcl.ExprList(e)
	for _, item := range items {
		if value, _ := item.Value(nil); value.Type() == cty.String {
			if parsed, diags := hclsyntax.ParseExpression([]byte(value.AsString()), "", hcl.InitialPos); !diags.HasErrors() {
				found = append(found, parsed.Variables()...)
			}
		}
		found = append(found, findBareReferences(item)...)
	}

	pairs, _ := hcl.ExprMap(e)
	for _, pair := range pairs {
		found = append(found, findBareReferences(pair.Value)...)
	}
	return found
}
