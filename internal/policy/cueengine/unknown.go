package cueengine

import (
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
)

// checkUnknown checks constraints on a value that is known only after apply. Its placeholder is a
// struct, so CUE accepts optional fields, patterns and field counts that the struct does not
// contradict. A constraint that the plan cannot confirm must fail instead
// (docs/concepts/policy.md#missing-and-unknown-values).
func (w *walk) checkUnknown(value cue.Value, path []string) {
	it, err := value.Fields(cue.Optional(true), cue.Patterns(true))
	for err == nil && it.Next() {
		isPattern := it.FieldType()&cue.PatternConstraint != 0
		// In a closed struct, a pattern other than [string] restricts the allowed field names, even if its value is _.
		isLimit := isPattern && it.Selector().String() != "[string]"
		if it.FieldType().ConstraintType() == 0 || !isLimit && isTop(it.Value()) {
			continue
		}
		at, label := path, it.Selector().String()
		if !isPattern {
			at = append(slices.Clip(path), strings.TrimSuffix(label, "?"))
		}
		w.addViolation(it.Value(), at, fmt.Sprintf("the value is known only after apply, and the policy says what %s may be", label))
	}
	if !w.rule.countsFields {
		return
	}
	if check, found := countsFields(value, 0); found {
		w.addViolation(check, path, "the value is known only after apply, and the policy counts its fields")
	}
}

// isMarker reports whether v stands for a value that is not known.
func isMarker(v map[string]any) bool { return len(v) == 1 && v["$unknown"] == true }

// isTop reports whether a constraint is _, which holds of anything.
func isTop(constraint cue.Value) bool {
	name, ok := constraint.Syntax().(*ast.Ident)
	return ok && name.Name == "_"
}

// maxOperands limits how deeply a constraint is inspected. Only generated constraints are deeper.
const maxOperands = 20

// countsFields finds struct.MinFields or struct.MaxFields in a constraint. They are CUE's only
// validators of a struct as a whole.
func countsFields(value cue.Value, depth int) (check cue.Value, found bool) {
	op, operands := value.Expr()
	switch {
	case depth > maxOperands, op == cue.CallOp && isCount(operands[0]), op == cue.NoOp && isCount(value):
		return value, true
	case op == cue.AndOp, op == cue.OrOp, op == cue.CallOp:
		for _, operand := range operands {
			if check, found = countsFields(operand, depth+1); found {
				return check, true
			}
		}
	case op == cue.SelectorOp, op == cue.IndexOp:
		if to := cue.Dereference(value); to != value { // a loop variable dereferences to itself, which would never end
			return countsFields(to, depth+1)
		}
	}
	return cue.Value{}, false
}

// isCount reports whether a value is a struct.MinFields or struct.MaxFields validator, or the function that creates
// one. CUE exposes both only as text.
func isCount(value cue.Value) bool {
	return strings.HasPrefix(fmt.Sprint(value), "struct.M")
}
