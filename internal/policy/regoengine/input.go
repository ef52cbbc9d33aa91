package regoengine

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine/reach"
)

// convertInput converts a document into OPA's input, once for all rules. It skips the parts outside seen, the tree of
// paths that the policy can read, because OPA needs about 13 bytes of memory per byte of JSON.
func (l layout) convertInput(doc policy.Document, seen *reach.Tree) (ast.Value, error) {
	read := func(seen *reach.Tree) (*ast.Term, error) {
		r := newReader(doc.JSON)
		r.apart = doc.UniqueAddresses
		term, err := r.readValue(cmp.Or(seen, &reach.Tree{}))
		if err != nil {
			return nil, evaluationError("reading the plan: %w", err)
		}
		return term, nil
	}
	input := ast.NewObject()
	if l.root {
		term, err := read(seen)
		if err != nil {
			return nil, err
		}
		var ok bool
		if input, ok = term.Value.(ast.Object); !ok {
			return term.Value, nil // with --combine, the input is a list of plans
		}
	}
	for _, key := range l.wrappers {
		term, err := read(seen.Member(key))
		if err != nil {
			return nil, err
		}
		input.Insert(ast.StringTerm(key), term)
	}
	facts := withCost(l.facts, doc.Cost)
	if l.stack {
		facts = withStack(facts, doc.Stack)
	}
	if l.causes {
		facts = withCauses(facts, doc.Causes)
	}
	for key, fact := range facts {
		value, err := ast.InterfaceToValue(fact)
		if err != nil {
			return nil, evaluationError("reading the facts: %w", err)
		}
		input.Insert(ast.StringTerm(key), ast.NewTerm(value))
	}
	return input, nil
}

// topLevelKeys returns the keys of a JSON object.
func topLevelKeys(text []byte) (keys []string, err error) {
	dec := newReader(text).dec
	for _, err = dec.ReadToken(); err == nil && dec.PeekKind() == '"'; {
		var key jsontext.Token
		if key, err = dec.ReadToken(); err == nil {
			keys = append(keys, key.String())
			err = dec.SkipValue()
		}
	}
	if err != nil {
		return nil, evaluationError("reading the plan: %w", err)
	}
	return keys, nil
}

// A reader converts a plan's text directly to terms in one pass. It need not look for duplicate
// names or bad UTF-8, because plan.Decode has rejected them.
type reader struct {
	dec *jsontext.Decoder
	// apart is true if every change in the plan has a different address, so that addresses alone distinguish and order
	// the changes.
	apart bool
	whole reach.Tree
	// scalars interns short strings, since a large plan repeats a few hundred of them a million
	// times. Terms are immutable.
	scalars  map[string]*ast.Term
	items    [][2]*ast.Term // members of the objects that are being read, innermost last
	elements []*ast.Term    // elements of the lists that are being read, innermost last
}

func newReader(text []byte) *reader {
	return &reader{
		dec:     jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)),
		whole:   reach.Tree{Whole: true},
		scalars: map[string]*ast.Term{},
	}
}

func (r *reader) readValue(seen *reach.Tree) (*ast.Term, error) {
	switch r.dec.PeekKind() {
	case '{':
		return r.readObject(seen)
	case '[':
		return r.readArray(seen.Element())
	}
	return r.readScalar()
}

func (r *reader) readObject(seen *reach.Tree) (*ast.Term, error) {
	if _, err := r.dec.ReadToken(); err != nil {
		return nil, err
	}
	start := len(r.items)
	for r.dec.PeekKind() != '}' {
		name, err := r.readScalar()
		if err != nil {
			return nil, err
		}
		member := r.memberTree(seen, name)
		if member == nil {
			if err := r.dec.SkipValue(); err != nil {
				return nil, err
			}
			continue
		}
		v, err := r.readValue(member)
		if err != nil {
			return nil, err
		}
		r.items = append(r.items, ast.Item(name, v))
	}
	object := ast.ObjectTerm(r.items[start:]...)
	r.items = r.items[:start]
	_, err := r.dec.ReadToken()
	return object, err
}

// memberTree returns the paths to keep below an object's member. Where changes must stay distinct and in order, it
// keeps whole every member whose key sorts before "address": OPA orders objects by comparing keys and values in key
// order, so those members and the address decide the order of two changes with different addresses.
func (r *reader) memberTree(seen *reach.Tree, name *ast.Term) *reach.Tree {
	text, _ := name.Value.(ast.String) // keys are always strings
	// Addresses are always kept, to name the resource in a built-in error.
	if text == "address" || seen.Apart && (!r.apart || text < "address") {
		return &r.whole
	}
	return seen.Member(string(text))
}

func (r *reader) readArray(seen *reach.Tree) (*ast.Term, error) {
	if _, err := r.dec.ReadToken(); err != nil {
		return nil, err
	}
	start := len(r.elements)
	for r.dec.PeekKind() != ']' {
		v, err := r.readValue(seen)
		if err != nil {
			return nil, err
		}
		r.elements = append(r.elements, v)
	}
	array := ast.ArrayTerm(slices.Clone(r.elements[start:])...)
	r.elements = r.elements[:start]
	_, err := r.dec.ReadToken()
	return array, err
}

const (
	maxShort  = 40      // maximum length in bytes of an interned string
	maxShorts = 1 << 14 // maximum number of interned strings: enough for names and types, not for every address
)

func (r *reader) readScalar() (*ast.Term, error) {
	text, err := r.dec.ReadValue()
	if err != nil {
		return nil, err
	}
	if term, ok := r.scalars[string(text)]; ok {
		return term, nil
	}
	v, err := parseScalar(text)
	if err != nil {
		return nil, err
	}
	term := ast.NewTerm(v)
	if len(text) <= maxShort && len(r.scalars) < maxShorts {
		r.scalars[string(text)] = term
	}
	return term, nil
}

// parseScalar converts numbers to the plan's canonical form and keeps them exact
// (docs/reference/plans.md#accepted-files); conftest rounds them to 53 bits, and a limit of
// 9007199254740992 lets 9007199254740993 pass. The form matters because sprintf shows it.
func parseScalar(text jsontext.Value) (ast.Value, error) {
	switch text.Kind() {
	case '"':
		plain, err := jsontext.AppendUnquote(nil, text)
		return ast.String(plain), err
	case '0':
		n, err := plan.Number(string(text))
		return ast.Number(n), err
	case 't', 'f':
		return ast.Boolean(text.Kind() == 't'), nil
	}
	return ast.Null{}, nil
}
