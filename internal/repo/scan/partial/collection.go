package partial

import (
	"iter"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Each yields the elements while the budget lasts, then one unknown element in
// place of the rest.
func (b *Budget) Each(elements []Element) iter.Seq[Element] {
	return func(yield func(Element) bool) {
		for _, e := range elements {
			if b.Spend(1); b.Exhausted() {
				yield(Element{unknown, unknown, true})
				return
			}
			if !yield(e) {
				return
			}
		}
	}
}

func (s Scope) index(collection, key cty.Value) cty.Value {
	if _, known := Text(key); !known || !concrete(collection) {
		s.Spend(len(Elements(collection)))
	}
	if s.catching {
		return index(collection, key, failed)
	}
	return index(collection, key)
}

// index returns collection[key], with the fallback if the key may be absent.
func index(collection, key cty.Value, fallback ...cty.Value) cty.Value {
	return distribute([]cty.Value{collection, key}, func(args []cty.Value) cty.Value {
		collection, key := args[0], args[1]
		name, known := Text(key)
		if concrete(collection) && (known || key.IsNull()) {
			if collection.Type().IsSetType() { // a conditional may have made it a list
				return unknown
			}
			if v, diags := hcl.Index(collection, key, nil); !diags.HasErrors() {
				return v
			}
			return oneOf(fallback...)
		}
		var found []cty.Value
		for _, e := range slices.Backward(Elements(collection)) {
			other, certain := Text(e.Key)
			if certain = certain && known; certain && other != name {
				continue
			}
			if found = append(found, e.Value); certain && !e.Maybe {
				return oneOf(found...)
			}
		}
		return oneOf(append(found, fallback...)...)
	})
}

func (s Scope) loop(e *hclsyntax.ForExpr) cty.Value {
	collection := s.Eval(e.CollExpr)
	if isFailed(collection) || collection.IsNull() {
		return s.failure()
	}
	var out []Element
	for item := range s.Each(Elements(collection)) {
		inner := s.With(e.KeyVar, item.Key).With(e.ValVar, item.Value)
		keep, known := true, true
		if e.CondExpr != nil {
			keep, known = truth(inner.Eval(e.CondExpr))
		}
		if keep || !known {
			// The order and size of an open collection are not known.
			out = append(out, Element{inner.Eval(e.KeyExpr), inner.Eval(e.ValExpr), item.Maybe || !known || !concrete(collection)})
		}
	}
	switch {
	case e.KeyExpr == nil:
		return collect(out, tuple)
	case e.Group:
		return collect(out, group)
	}
	return collect(out, object)
}

// group builds an object with a tuple of values for each key.
func group(elements []Element) cty.Value {
	groups := map[string][]cty.Value{}
	for _, e := range elements {
		name, ok := Text(e.Key)
		if !ok || e.Maybe {
			return unknown
		}
		groups[name] = append(groups[name], e.Value)
	}
	attrs := map[string]cty.Value{}
	for name, values := range groups {
		attrs[name] = cty.TupleVal(values)
	}
	return cty.ObjectVal(attrs)
}

func (s Scope) splat(e *hclsyntax.SplatExpr) cty.Value {
	source := s.Eval(e.Source)
	switch {
	case isFailed(source):
		return failed
	case source.Type().IsCapsuleType():
		source = unknown
	case mapping(source), concrete(source) && !iterable(source):
		source = cty.TupleVal([]cty.Value{source})
	}
	var out []Element
	for item := range s.Each(Elements(source)) {
		inner := s
		inner.bound = &binding{e.Item, item.Value, s.bound}
		out = append(out, Element{unknown, inner.Eval(e.Each), item.Maybe})
	}
	return collect(out, tuple)
}

// flatten returns the leaves of nested sequences.
func flatten(v cty.Value, maybe bool) (out []Element) {
	for _, e := range Elements(v) {
		for _, c := range choices(e.Value) {
			uncertain := maybe || e.Maybe || !concrete(v) || !concrete(e.Value)
			if iterable(c) && !mapping(c) || is(c, openType) {
				out = append(out, flatten(c, uncertain)...)
			}
			if !iterable(c) && !isOpenSequence(c) || mapping(c) {
				out = append(out, Element{unknown, c, uncertain})
			}
		}
	}
	return out
}

func isOpenSequence(v cty.Value) bool {
	return is(v, openType) && !slices.ContainsFunc(Elements(v), func(e Element) bool { return e.Key.IsKnown() })
}
