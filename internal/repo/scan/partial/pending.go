package partial

import (
	"reflect"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
)

// This file defines values that are known only after an apply, and so are unknown to the tool too. An ordinary unknown
// value, by contrast, is a value that the tool can compute but this package cannot. Using this file's values requires
// [Budget.Previews].

var (
	pendingType = cty.Capsule("pending", reflect.TypeFor[bool]())

	// Pending is a value that is known only after an apply.
	Pending = cty.CapsuleVal(pendingType, new(bool))
	// Entangled is a value with pending parts. It may also have known parts, which cannot be told from the pending
	// parts.
	Entangled = cty.CapsuleVal(pendingType, new(bool))
)

func isPending(v cty.Value) bool { return isKnownOfType(v, pendingType) }

// MayBePending reports whether v itself may be [Pending] or [Entangled].
func MayBePending(v cty.Value) bool { return slices.ContainsFunc(possibleValues(v), isPending) }

// HasPending reports whether any part of v may be [Pending] or [Entangled].
func HasPending(v cty.Value) bool {
	switch {
	case isKnownOfType(v, choiceType):
		return slices.ContainsFunc(possibleValues(v), HasPending)
	case isIterable(v), isKnownOfType(v, openType):
		return slices.ContainsFunc(Elements(v), func(e Element) bool { return HasPending(e.Value) })
	}
	return isPending(v)
}

func (b *Budget) anyPending(values ...cty.Value) bool {
	return b.Previews && slices.ContainsFunc(values, HasPending)
}

// PendingMarks marks the pending parts of v as a plan marks unknown values: it returns true for a wholly pending value,
// a tree for a partly pending value, and nil if no part is pending. ok is false if the pending parts cannot be told
// from the known parts.
func PendingMarks(v cty.Value) (marks any, ok bool) {
	switch {
	case !HasPending(v):
		return nil, true
	case isPending(v):
		return true, v.RawEquals(Pending)
	case isKnownOfType(v, choiceType):
		for i, choice := range possibleValues(v) {
			other, ok := PendingMarks(choice)
			if !ok || i > 0 && !reflect.DeepEqual(marks, other) {
				return true, false
			}
			marks = other
		}
		return marks, true
	case isIterable(v) && !isMapping(v):
		items := make([]any, v.LengthInt())
		for i, item := range v.AsValueSlice() {
			if items[i], ok = PendingMarks(item); !ok {
				return true, false
			}
		}
		return items, true
	}
	attributes := map[string]any{}
	for _, e := range Elements(v) {
		if !HasPending(e.Value) {
			continue
		}
		name, known := Text(e.Key)
		if attributes[name], ok = PendingMarks(Attr(v, name)); !known || !ok {
			return true, false
		}
	}
	return attributes, true
}

// blendPending returns the result of a computation on values of which at least one has a pending part. As in the tool,
// a string with a pending part is wholly pending.
func blendPending(values ...cty.Value) cty.Value {
	if slices.ContainsFunc(values, mayFixParts) {
		return Entangled
	}
	return Pending
}

// mayFixParts reports whether a value that is computed from v may get known attributes or elements from v.
func mayFixParts(v cty.Value) bool {
	switch {
	case isKnownOfType(v, choiceType):
		return HasPending(v) || slices.ContainsFunc(possibleValues(v), mayFixParts)
	case isMapping(v):
		return v.LengthInt() > 0
	case isIterable(v):
		return slices.ContainsFunc(v.AsValueSlice(), func(item cty.Value) bool { return !HasPending(item) || mayFixParts(item) })
	case isKnownOfType(v, cty.String):
		return strings.Contains(strings.TrimSpace(v.AsString()), "\n") // text of several lines may be a document that decodes to a collection
	}
	return !v.IsKnown() || isKnownOfType(v, openType) || isPending(v) && v.RawEquals(Entangled)
}

// blendText is [blendPending] for the parts of a text, none of which is a collection.
func blendText(parts []cty.Value) cty.Value {
	var text strings.Builder
	for _, part := range parts {
		text.WriteString(stringPattern(part))
	}
	return blendPending(append(slices.DeleteFunc(slices.Clone(parts), func(v cty.Value) bool { return !HasPending(v) }), cty.StringVal(text.String()))...)
}

// applyPending calls a function with arguments that have pending parts.
func (s Scope) applyPending(name string, args []cty.Value) cty.Value {
	switch {
	case slices.ContainsFunc(args, isFailed):
		return failed
	case name == "templatefile":
		return Entangled
	case name == "format":
		return blendText(args)
	case name == "lookup" && len(args) > 1 && !MayBePending(args[0]):
		return s.applyKnown(name, args)
	case slices.ContainsFunc(args, MayBePending):
		return blendPending(args...)
	}
	result := unknown
	switch name {
	case "merge", "concat", "element", "keys", "values", "length", "one", "tolist", "tomap", "nonsensitive":
		result = s.applyKnown(name, args)
	case "flatten":
		// A pending element may turn out to be a list, which flatten would expand.
		if leaves := flattenSequences(args[0], false); !slices.ContainsFunc(leaves, func(e Element) bool { return MayBePending(e.Value) }) {
			result = buildTuple(leaves)
		}
	case "zipmap":
		if len(args) == 2 && Exact(args[0]) && isIterable(args[0]) && isIterable(args[1]) && args[0].LengthInt() == args[1].LengthInt() {
			elements := Elements(args[1])
			for i, key := range args[0].AsValueSlice() {
				elements[i].Key = key
			}
			result = buildObject(elements)
		}
	}
	if HasPending(result) || Exact(result) {
		return result
	}
	return blendPending(args...)
}

// pendingLoop returns the result of a for expression whose length or keys are pending.
func pendingLoop(elements []Element) cty.Value {
	for _, e := range elements {
		if isConcrete(e.Key) || !HasPending(e.Value) || mayFixParts(e.Value) || mayFixParts(e.Key) {
			return Entangled
		}
	}
	return Pending
}

// Dropped reports whether an evaluation limit has replaced a value with an unknown one. The replaced value may have had
// [Pending] parts.
func (b *Budget) Dropped() bool { return b.dropped || b.Exhausted() }
