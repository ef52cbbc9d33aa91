package cueengine

import (
	"slices"
	"strings"

	"cuelang.org/go/cue"
)

// checkCopiedStruct checks the fields that a policy adds when a hidden field or definition copies a struct of the plan.
// CUE creates a missing field instead of failing, so such a constraint would hold for any plan
// (docs/concepts/policy.md#missing-and-unknown-values).
func (w *walk) checkCopiedStruct(value cue.Value, path []string) {
	if !w.isCopy(value) {
		return
	}
	it, err := value.Fields(cue.Optional(true))
	if err != nil {
		w.addViolation(value, path, "the plan does not decide which of the policy's alternatives holds")
		return
	}
	for it.Next() {
		field := it.Value()
		at := append(slices.Clip(path), strings.TrimSuffix(it.Selector().String(), "!"))
		switch constraint := it.FieldType().ConstraintType(); {
		case constraint == cue.RequiredConstraint:
			w.addViolation(field, at, "the plan does not have this value; the policy requires it")
		case constraint != 0, w.isGiven(field), w.rule.Computes(field.Pos()):
		default:
			w.reportMissing(field, at)
		}
	}
}

// isCopy reports whether a helper's struct comes from the document or was parsed from a string in
// it. A struct assembled from document values does not count.
func (w *walk) isCopy(value cue.Value) bool {
	if value.IncompleteKind() != cue.StructKind {
		return false
	}
	if w.isGiven(value) {
		return true
	}
	for _, v := range regularFields(value) {
		if w.isGiven(v) {
			return true
		}
	}
	return slices.ContainsFunc(unifiedOperands(value, 0), func(v cue.Value) bool { return w.rule.Takes(v.Pos()) })
}

// isGiven reports whether a value occurs in the document, or in one of its strings, rather than
// only in the policy.
func (w *walk) isGiven(value cue.Value) bool {
	return slices.ContainsFunc(unifiedOperands(value, 0), func(v cue.Value) bool {
		return v.Pos().IsValid() && v.Pos().Filename() != w.rule.Path
	})
}

// unifiedOperands returns the values that were unified into one.
func unifiedOperands(value cue.Value, depth int) (out []cue.Value) {
	op, parts := value.Expr()
	if op != cue.AndOp || depth > maxOperands {
		return []cue.Value{value}
	}
	for _, part := range parts {
		out = append(out, unifiedOperands(part, depth+1)...)
	}
	return out
}
