package cueengine

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/token"
	cuejson "cuelang.org/go/encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The evaluator retains all it has seen of a value: ten thousand changes take a gigabyte as one
// value, and a third of that in chunks. Smaller plans are just as fast in one piece, which avoids
// any risk from chunking.
const (
	wholeUpTo = 2000
	chunkSize = 250
)

// A document is one plan in the forms that evaluation needs: typed, as text and as plain data. For
// a large plan, only the current chunk is held as data and CUE syntax, which are many times larger
// than the text.
type document struct {
	plan      *plan.Plan
	doc       api.Document
	text      []byte
	changes   [][2]int       // where each change begins and ends in text
	data      map[string]any // changes outside the current part are nil
	whole     *part          // built when the first policy needs it
	wholeUpTo int
	chunkSize int
	unknown   bool                // some value is known only after apply
	described int                 // total size in bytes of the findings described so far
	mask      func(string) string // redacts secrets, except in the policy's own text
}

// A part is the whole document or one chunk of it.
type part struct {
	ctx   *cue.Context
	value cue.Value
	from  int // the index of the first change in the whole list
	count int
	begin int // the offset in the part's text at which its changes begin
	end   int // the offset in this part's text at which its changes end
	left  int // size in bytes of the plan's changes that come before this part
	after int // size in bytes of the plan's changes that come after this part
}

// byteOrderMark is an ordinary character in a JSON string, but must be escaped in CUE.
var byteOrderMark = []byte("\ufeff")

func newDocument(p *plan.Plan) (*document, error) {
	d := &document{plan: p, mask: p.Redact, doc: p.Document(p.Flags.Labels), wholeUpTo: wholeUpTo, chunkSize: chunkSize}
	d.text = bytes.ReplaceAll(planjson.Encode(d.doc), byteOrderMark, []byte(`\ufeff`))
	d.unknown = bytes.Contains(d.text, []byte(`{"$unknown":true}`))
	if err := d.indexChanges(); err != nil {
		return nil, problem.New(api.Internal, "the plan document is not a JSON object: %w", err)
	}
	if len(d.changes) != len(d.doc.Changes) {
		return nil, problem.New(api.Internal, "the plan document has no list of changes")
	}
	return d, nil
}

// indexChanges decodes everything but the changes, and finds where these are.
func (d *document) indexChanges() error {
	members, err := planjson.Members(d.text)
	if err != nil {
		return err
	}
	d.data = map[string]any{}
	for _, m := range members {
		var changes []planjson.Member
		text := d.text[m.Value:m.End]
		if m.Name == "changes" {
			changes, err = planjson.Members(text)
		} else {
			d.data[m.Name], err = planjson.Parse(string(text))
		}
		if err != nil {
			return err
		}
		for _, c := range changes {
			d.changes = append(d.changes, [2]int{m.Value + c.Value, m.Value + c.End})
		}
	}
	d.data["changes"] = make([]any, len(d.changes))
	return nil
}

// loadChanges decodes some changes, and forgets all others.
func (d *document) loadChanges(from, to int) {
	list := d.data["changes"].([]any)
	clear(list)
	for i := from; i < to; i++ {
		var err error
		if list[i], err = planjson.Parse(string(d.text[d.changes[i][0]:d.changes[i][1]])); err != nil {
			panic(err) // the same text has already been decoded without error
		}
	}
}

// closeUnknowns makes every {"$unknown": true} a closed struct. An open one would accept any field
// that a policy adds: `id: deep: "x"` would hold of an unknown id
// (docs/concepts/policy.md#missing-and-unknown-values). __close cannot be captured by an attribute
// of the plan: labels that begin with an underscore stay quoted and are not identifiers.
func closeUnknowns(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.StructLit:
		if isUnknown(x) {
			return &ast.CallExpr{Fun: ast.NewIdent("__close"), Args: []ast.Expr{x}}
		}
		for _, elt := range x.Elts {
			if f, ok := elt.(*ast.Field); ok {
				f.Value = closeUnknowns(f.Value)
			}
		}
	case *ast.ListLit:
		for i, elt := range x.Elts {
			x.Elts[i] = closeUnknowns(elt)
		}
	}
	return x
}

func isUnknown(s *ast.StructLit) bool {
	if len(s.Elts) != 1 {
		return false
	}
	f, ok := s.Elts[0].(*ast.Field)
	if !ok {
		return false
	}
	name, _, _ := ast.LabelName(f.Label)
	value, _ := f.Value.(*ast.BasicLit)
	return name == "$unknown" && value != nil && value.Kind == token.TRUE
}

// splitParts yields the whole document, or chunks if it is large and r constrains each change
// independently.
func (d *document) splitParts(r Rule) iter.Seq2[part, error] {
	return func(yield func(part, error) bool) {
		if len(d.changes) <= d.wholeUpTo || !r.Elementwise() {
			if d.whole == nil {
				p, err := d.buildPart(0, len(d.changes))
				if err != nil {
					yield(p, err)
					return
				}
				d.whole = &p
			}
			d.loadChanges(0, len(d.changes))
			yield(*d.whole, nil)
			return
		}
		for from := 0; from < len(d.changes); from += d.chunkSize {
			to := min(from+d.chunkSize, len(d.changes))
			d.loadChanges(from, to)
			if !yield(d.buildPart(from, to)) {
				return
			}
		}
	}
}

// buildPart returns the document with a range of its changes. It uses a separate context, so that its
// memory can be freed.
func (d *document) buildPart(from, to int) (part, error) {
	p := part{ctx: cuecontext.New(), from: from, count: to - from}
	text := d.text
	if p.count > 0 {
		begin, end := d.changes[from][0], d.changes[to-1][1]
		p.begin = d.changes[0][0]
		p.end = p.begin + end - begin
		p.left = begin - p.begin
		p.after = d.changes[len(d.changes)-1][1] - end
		text = slices.Concat(d.text[:p.begin], d.text[begin:end], d.text[end+p.after:])
	}
	// Extract, not CompileBytes: the latter adds a position of its own, and
	// encoding the data would turn integers into floats.
	x, err := cuejson.Extract(documentName, text)
	if err != nil {
		return p, problem.New(api.Internal, "cannot convert the plan document to CUE: %w", err)
	}
	p.value = p.ctx.BuildExpr(closeUnknowns(x))
	return p, nil
}

// documentName is the document's file name in positions.
const documentName = "plan"

// fileOffset returns a position's offset in the whole text of its file.
func (p part) fileOffset(pos token.Pos) int {
	n := pos.Offset()
	switch {
	case pos.Filename() != documentName || n < p.begin:
		return n
	case n < p.end:
		return n + p.left
	}
	return n + p.left + p.after
}

// formatPosition formats a position as CUE does under an error. The document is one line.
func (p part) formatPosition(pos token.Pos) string {
	if pos.Filename() == documentName && pos.IsValid() {
		return fmt.Sprintf("%s:1:%d", documentName, p.fileOffset(pos)+1)
	}
	return Position(pos)
}
