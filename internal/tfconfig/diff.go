package tfconfig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// An Edit is one argument or nested block whose code differs between two versions of a file.
type Edit struct {
	Kind  string // the type of the top-level block, such as resource or locals
	Block string // the block's name, as in [Declaration.Block]
	// Argument is as in [Declaration]. It is "" for a block that is added or removed, and for a whole local value.
	Argument string
	Whole    bool // the block is added or removed

	Before, After string // the argument's values, if they are plain strings
	Source        string // the source of a module call after the edit, if it is a plain string
}

// A codeBlock holds the code of a top-level block, or of one local value.
type codeBlock struct {
	kind, name string
	code       map[string]string // by argument, without comments and formatting
	literals   map[string]string
}

// Diff returns the edits between two versions of a configuration or variable file in HCL's native syntax. A value in a
// variable file counts as that variable's default. Diff evaluates no expression, so a server can run it on unreviewed code.
func Diff(name string, before, after []byte) (edits []Edit, valid bool) {
	old, oldValid := listCodeBlocks(name, before)
	now, nowValid := listCodeBlocks(name, after)
	if !oldValid || !nowValid {
		return nil, false
	}
	for _, id := range sortedUnion(old, now) {
		edits = append(edits, diffBlocks(old[id], now[id])...)
	}
	return edits, true
}

func diffBlocks(old, now codeBlock) (edits []Edit) {
	e := Edit{Kind: max(old.kind, now.kind), Block: max(old.name, now.name), Whole: old.kind != now.kind}
	if e.Kind == "module" {
		e.Source = now.literals["source"]
	}
	if e.Whole {
		edits = append(edits, e)
	}
	for _, argument := range sortedUnion(old.code, now.code) {
		if old.code[argument] != now.code[argument] {
			e.Argument, e.Before, e.After = argument, old.literals[argument], now.literals[argument]
			edits = append(edits, e)
		}
	}
	return edits
}

func sortedUnion[T any](a, b map[string]T) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// listCodeBlocks returns a file's blocks by name. Blocks that share a name, such as the aliases of a provider, are numbered.
func listCodeBlocks(name string, text []byte) (blocks map[string]codeBlock, valid bool) {
	parsed, diags := Parse(text, name)
	body, isNative := parsed.(*hclsyntax.Body)
	if diags.HasErrors() || !isNative {
		return nil, false
	}

	blocks = map[string]codeBlock{}
	counts := map[string]int{}
	add := func(kind, name string) codeBlock {
		b := codeBlock{kind: kind, name: name, code: map[string]string{}, literals: map[string]string{}}
		id := kind + " " + name
		blocks[fmt.Sprint(id, " ", counts[id])] = b
		counts[id]++
		return b
	}
	codeAt := func(at hcl.Range) string { return normalise(name, string(at.SliceBytes(text))) }

	for _, a := range body.Attributes {
		add("tfvars", "var."+a.Name).code["default"] = codeAt(a.SrcRange)
	}
	for _, b := range body.Blocks {
		if b.Type == "locals" {
			for _, a := range b.Body.Attributes {
				add(b.Type, "local."+a.Name).addLocal(a, codeAt)
			}
		} else {
			add(b.Type, nameBlock(b.Type, b.Labels)).addBody(b.Body, codeAt)
		}
	}
	return blocks, true
}

func (b codeBlock) addBody(body *hclsyntax.Body, codeAt func(hcl.Range) string) {
	for name, a := range body.Attributes {
		b.code[name] = codeAt(a.SrcRange)
		b.literals[name], _ = LiteralString(a.Expr)
	}
	repeated := map[string][]string{}
	for _, nested := range body.Blocks {
		repeated[nameNested(nested)] = append(repeated[nameNested(nested)], codeAt(nested.Range()))
	}
	for name, code := range repeated {
		b.code[name] += strings.Join(code, "")
	}
}

// addLocal records the code of a local value. An object literal is recorded key by key, unless a key is computed or
// repeated.
func (b codeBlock) addLocal(a *hclsyntax.Attribute, codeAt func(hcl.Range) string) {
	object, isObject := a.Expr.(*hclsyntax.ObjectConsExpr)
	if isObject && b.addItems(object.Items, codeAt) {
		return
	}
	clear(b.code)
	b.code[""] = codeAt(a.SrcRange)
}

func (b codeBlock) addItems(items []hclsyntax.ObjectConsItem, codeAt func(hcl.Range) string) (split bool) {
	for _, item := range items {
		name := literalKey(item)
		if name == "" || b.code[name] != "" {
			return false
		}
		b.code[name] = codeAt(item.ValueExpr.Range())
	}
	return true
}

// literalKey returns the key of an object's item, or "" if it is computed.
func literalKey(item hclsyntax.ObjectConsItem) string {
	key, isKey := item.KeyExpr.(*hclsyntax.ObjectConsKeyExpr)
	if !isKey || key.ForceNonLiteral {
		return ""
	}
	if name := hcl.ExprAsKeyword(key.Wrapped); name != "" {
		return name
	}
	name, _ := LiteralString(key.Wrapped)
	return name
}
