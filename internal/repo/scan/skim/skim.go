// Package skim parses selected parts of a native HCL file and only checks the syntax
// of the rest, which is many times faster. It accepts a subset of valid HCL and
// reports no errors: the caller gives any other file to hclsyntax.
package skim

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// A Filter reports whether to keep an attribute or nested block, with all its contents.
type Filter func(name []byte) bool

// All is the [Filter] that keeps every attribute and block.
func All([]byte) bool { return true }

// Only returns a [Filter] that keeps the attributes and blocks with the given names.
func Only(names ...string) Filter {
	return func(name []byte) bool { return slices.Contains(names, string(name)) }
}

// A Selector returns the filter for a top-level block, given its header and source.
// A nil filter leaves the block empty.
type Selector func(header *hclsyntax.Block, source []byte) Filter

// Parse returns the top-level attributes and blocks of a file, or false if the file
// is invalid or uses rare syntax.
func Parse(src []byte, name string, selector Selector) (*hclsyntax.Body, bool) {
	if !utf8.Valid(src) || bytes.Count(src, []byte("\r")) != bytes.Count(src, []byte("\r\n")) {
		return nil, false
	}
	p := parser{checker: checker{src: src}, filename: name, last: hcl.InitialPos, names: make([][]byte, 0, 16)}
	body := &hclsyntax.Body{}
	if !p.readItems(body, All, selector) || p.at < len(src) {
		return nil, false
	}
	body.SrcRange = p.rangeOf(0, p.at)
	return body, true
}

// A parser reads the structure of a file. Its methods only check the syntax if the
// body to fill is nil.
type parser struct {
	checker
	filename string
	last     hcl.Pos  // the position computed last, from which the next one counts its lines
	names    [][]byte // the attribute names seen so far in the bodies that are still being parsed
}

// readItems reads up to a closing brace or the end of the file.
func (p *parser) readItems(into *hclsyntax.Body, keep Filter, selector Selector) bool {
	outer := len(p.names)
	for p.skipSpace(true); p.at < len(p.src) && p.peek(0) != '}'; p.skipSpace(true) {
		start, name, target := p.itemName(into, keep)
		ok := len(name) > 0
		if p.accept("=", false) {
			p.names = append(p.names, name)
			ok = ok && p.readAttribute(target, start, name)
		} else {
			ok = ok && p.readBlock(target, start, name, selector)
		}
		if !ok || !p.atLineEnd() {
			return false
		}
	}
	names := p.names[outer:]
	p.names = p.names[:outer]
	slices.SortFunc(names, bytes.Compare)
	return len(slices.CompactFunc(names, bytes.Equal)) == len(names)
}

// itemName reads the name of an attribute or the type of a block. target is the body to add that item to, or nil if the
// item is not kept.
func (p *parser) itemName(into *hclsyntax.Body, keep Filter) (start int, name []byte, target *hclsyntax.Body) {
	start = p.at
	if name = p.readIdentifier(false); into != nil && keep(name) {
		target = into
	}
	return start, name, target
}

func (p *parser) readAttribute(into *hclsyntax.Body, start int, name []byte) bool {
	p.skipSpace(false)
	from := p.at
	if ok := p.readExpression(false); !ok || into == nil {
		return ok
	}
	attr := &hclsyntax.Attribute{Name: string(name), NameRange: p.rangeOf(start, start+len(name)), SrcRange: p.rangeOf(start, p.end)}
	if into.Attributes == nil {
		into.Attributes = hclsyntax.Attributes{}
	}
	into.Attributes[attr.Name] = attr
	if attr.Expr = p.simpleValue(from, p.end); attr.Expr != nil {
		return true
	}
	end := p.end
	if end < len(p.src) && p.src[end] == '\n' { // a heredoc needs its line break
		end++
	}
	var diags hcl.Diagnostics
	attr.Expr, diags = hclsyntax.ParseExpression(p.src[from:end], p.filename, p.pos(from))
	return len(diags) == 0
}

func (p *parser) readBlock(into *hclsyntax.Body, start int, name []byte, selector Selector) bool {
	var b *hclsyntax.Block
	if into != nil {
		b = &hclsyntax.Block{Type: string(name), TypeRange: p.rangeOf(start, start+len(name)), Body: &hclsyntax.Body{}}
		into.Blocks = append(into.Blocks, b)
	}
	for !p.accept("{", false) {
		from := p.at
		p.at += plainString(p.src[from:])
		if p.at == from && len(p.readIdentifier(false)) == 0 {
			return false
		}
		if b != nil {
			b.Labels = append(b.Labels, string(bytes.Trim(p.src[from:p.at], `"`)))
			b.LabelRanges = append(b.LabelRanges, p.rangeOf(from, p.at))
		}
	}
	if b == nil {
		return p.blockBody(nil, nil)
	}
	open, keep := p.at, Filter(All)
	b.OpenBraceRange = p.rangeOf(open-1, open)
	if selector != nil {
		if !p.blockBody(nil, nil) {
			return false
		}
		keep = selector(b, p.src[start:p.at])
	}
	if keep != nil {
		p.at = open
		if !p.blockBody(b.Body, keep) {
			return false
		}
	}
	b.CloseBraceRange = p.rangeOf(p.at-1, p.at)
	b.Body.SrcRange = hcl.RangeBetween(b.OpenBraceRange, b.CloseBraceRange)
	return true
}

// blockBody parses the tokens after an opening brace.
func (p *parser) blockBody(into *hclsyntax.Body, keep Filter) bool {
	p.depth++
	defer func() { p.depth-- }()
	if p.atLineEnd() || p.peek(0) == '}' {
		return p.depth < maxDepth && p.readItems(into, keep, nil) && p.accept("}", false)
	}
	start, name, target := p.itemName(into, keep)
	return len(name) > 0 && p.accept("=", false) && p.readAttribute(target, start, name) && p.accept("}", false)
}

func (p *parser) rangeOf(from, to int) hcl.Range {
	return hcl.Range{Filename: p.filename, Start: p.pos(from), End: p.pos(to)}
}

// pos counts columns in bytes. That is exact at the start of an item or a value,
// which only ASCII precedes on its line.
func (p *parser) pos(offset int) hcl.Pos {
	between := p.src[min(offset, p.last.Byte):max(offset, p.last.Byte)]
	lines, column := bytes.Count(between, []byte("\n")), p.last.Column+offset-p.last.Byte
	if lines > 0 {
		column = offset - bytes.LastIndexByte(p.src[:offset], '\n')
	}
	if offset < p.last.Byte {
		lines = -lines
	}
	p.last = hcl.Pos{Line: p.last.Line + lines, Column: column, Byte: offset}
	return p.last
}
