package partial

import (
	"iter"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Each yields the elements until the evaluation budget runs out, then one unknown element in place of the rest.
func (b *Budget) Each(elements []Element) iter.Seq[Element] {
	return func(yield func(Element) bool) {
		for _, e := range elements {
			b.Spend(1)
			if b.Exhausted() {
				yield(Element{unknown, unknown, true})
				return
			}
			if !yield(e) {
				return
			}
		}
	}
}

func (s Scope) evalIndex(collection, key cty.Value) cty.Value {
	if _, known := Text(key); !known || !isConcrete(collection) {
		s.Spend(len(Elements(collection)))
	}
	if s.catching {
		return indexCollection(collection, key, failed)
	}
	return indexCollection(collection, key)
}

// indexCollection returns collection[key], with the fallback if the key may be absent.
func indexCollection(collection, key cty.Value, fallback ...cty.Value) cty.Value {
	return distributeChoices([]cty.Value{collection, key}, func(args []cty.Value) cty.Value {
		collection, key := args[0], args[1]
		if isPending(collection) {
			return collection
		} else if isPending(key) {
			return blendPending(collection, key)
		}
		name, known := Text(key)
		if isConcrete(collection) && (known || key.IsNull()) {
			// a set cannot be indexed, but in the tool a conditional may have converted it to a list
			if collection.Type().IsSetType() {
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
			certain = certain && known
			if certain && other != name {
				continue
			}
			found = append(found, e.Value)
			if certain && !e.Maybe {
				return oneOf(found...)
			}
		}
		return oneOf(append(found, fallback...)...)
	})
}

func (s Scope) evalFor(e *hclsyntax.ForExpr) cty.Value {
	collection := s.Eval(e.CollExpr)
	if isFailed(collection) || collection.IsNull() {
		return s.failureValue()
	}
	var out []Element
	items, undecided := Elements(collection), isPending(collection)
	if undecided {
		items = []Element{{collection, collection, true}}
	} else if MayBePending(collection) {
		return Entangled
	}
	for item := range s.Each(items) {
		inner := s.With(e.KeyVar, item.Key).With(e.ValVar, item.Value)
		keep, known := true, true
		if e.CondExpr != nil {
			condition := inner.Eval(e.CondExpr)
			keep, known = truthValue(condition)
			undecided = undecided || s.anyPending(condition)
		}
		if keep || !known {
			// The order and size of an open collection are not known.
			out = append(out, Element{inner.Eval(e.KeyExpr), inner.Eval(e.ValExpr), item.Maybe || !known || !isConcrete(collection)})
		}
	}
	switch {
	case undecided, slices.ContainsFunc(out, func(e Element) bool { return s.anyPending(e.Key) }):
		return pendingLoop(out)
	case e.KeyExpr == nil:
		return collectElements(out, buildTuple)
	case e.Group:
		return collectElements(out, groupByKey)
	}
	return collectElements(out, buildObject)
}

// groupByKey builds an object with a tuple of values for each key.
func groupByKey(elements []Element) cty.Value {
	groups := map[string][]cty.Value{}
	for _, e := range elements {
		name, ok := Text(e.Key)
		if !ok || e.Maybe {
			if HasPending(openCollection(elements)) {
				return Entangled
			}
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

func (s Scope) evalSplat(e *hclsyntax.SplatExpr) cty.Value {
	source := s.Eval(e.Source)
	switch {
	case isFailed(source):
		return failed
	case source.Type().IsCapsuleType() && s.anyPending(source):
		return blendPending(source)
	case source.Type().IsCapsuleType():
		source = unknown
	case isMapping(source), isConcrete(source) && !isIterable(source):
		source = cty.TupleVal([]cty.Value{source})
	}
	var out []Element
	for item := range s.Each(Elements(source)) {
		inner := s
		inner.bound = &binding{e.Item, item.Value, s.bound}
		out = append(out, Element{unknown, inner.Eval(e.Each), item.Maybe})
	}
	return collectElements(out, buildTuple)
}

// flattenSequences returns the leaves of nested sequences.
func flattenSequences(v cty.Value, maybe bool) (out []Element) {
	for _, e := range Elements(v) {
		for _, c := range possibleValues(e.Value) {
			uncertain := maybe || e.Maybe || !isConcrete(v) || !isConcrete(e.Value)
			if isIterable(c) && !isMapping(c) || isKnownOfType(c, openType) {
				out = append(out, flattenSequences(c, uncertain)...)
			}
			if !isIterable(c) && !isOpenSequence(c) || isMapping(c) {
				out = append(out, Element{unknown, c, uncertain})
			}
		}
	}
	return out
}

func isOpenSequence(v cty.Value) bool {
	return isKnownOfType(v, openType) && !slices.ContainsFunc(Elements(v), func(e Element) bool { return e.Key.IsKnown() })
}
