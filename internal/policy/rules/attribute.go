package rules

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A violation is one problem with a change.
type violation struct {
	path    string // concrete, without [*]; "" if no attribute is involved
	problem string
}

// evaluatedAttributes returns the values that rules evaluate: the planned ones, or the
// current ones of a resource that is deleted or forgotten and so has none planned.
func evaluatedAttributes(p *plan.Plan, c *plan.Change) plan.Cursor {
	if c.Action == plan.Delete || c.Action == plan.Forget {
		return p.Before(c)
	}
	return p.After(c)
}

// findViolations evaluates every value at the rule's path to which its conditions apply.
func (r *Rule) findViolations(p *plan.Plan, from plan.Cursor) (out []violation) {
	// scope is the greatest depth at which a condition applies. A value that is missing above that depth has no element
	// that a condition could select, so it is not checked.
	scope := 0
	for _, clause := range r.When {
		scope = max(scope, r.Scope(clause[0]))
	}
	from.Walk(r.Path, func(depth int, at plan.Cursor) bool {
		if !r.appliesAt(p, depth, at) {
			return false
		}
		if r.NeedsValue() && depth >= scope {
			out = append(out, emptyList(at, r.Path[depth:])...)
		}
		return true
	}, func(depth int, f plan.Found) {
		if depth < scope && f.State != plan.Unknown && f.Mismatch == "" {
			return
		}
		if problem := r.checkValue(p, f); problem != "" {
			out = append(out, violation{f.Path, problem})
		}
	})
	return out
}

// NeedsValue reports whether a missing or null value violates the rule.
func (r *Rule) NeedsValue() bool { return r.Op == Exists || r.Required }

// distinctViolations removes violations that would print identically: elements whose keys are secret look
// alike (docs/reference/rules.md#paths-and-shapes).
func distinctViolations(p *plan.Plan, all []violation) []violation {
	seen := map[violation]bool{}
	return slices.DeleteFunc(all, func(v violation) bool {
		shown := violation{p.Redact(v.path), p.Redact(v.problem)}
		repeated := seen[shown]
		seen[shown] = true
		return repeated
	})
}

// emptyList returns a violation if the path continues with [*] over an empty collection. Walking the path would yield
// no value to check there (docs/reference/rules.md#paths-and-shapes).
func emptyList(at plan.Cursor, rest plan.Path) []violation {
	if len(rest) == 0 || rest[0].Kind != plan.Each {
		return nil
	}
	f := at.Lookup(nil)[0]
	if f.State != plan.Present || f.Partial || !holdsNothing(f.Value) {
		return nil
	}
	path := f.Path + rest.String()
	return []violation{{path, path + " is missing"}}
}

func holdsNothing(v any) bool {
	switch v := v.(type) {
	case string: // a string may hold JSON, with white space that planjson.Inner ignores
		inner := strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) || r == '\ufeff' {
				return -1
			}
			return r
		}, v)
		return inner == "[]" || inner == "{}"
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return false
}

// checkValue describes one value's violation, or returns "". The order of the cases matters: unknown
// comes first, so that no operator treats an unknown value as missing
// (docs/reference/rules.md#unknown-values).
func (r *Rule) checkValue(p *plan.Plan, f plan.Found) string {
	present := f.State == plan.Present
	switch {
	case f.State == plan.Unknown && f.Reason != "":
		// The setting "unknown: allow" covers only values that are known after apply, not values that are unknown for
		// another reason (docs/reference/rules.md#paths-and-shapes).
		return fmt.Sprintf("%s is %s, so it cannot be checked", f.Path, f.Reason)
	case f.State == plan.Unknown && r.AllowUnknown:
		return ""
	case f.State == plan.Unknown:
		return f.Path + " is known after apply, so it cannot be checked at plan time"
	case f.Mismatch != "":
		return f.Path + " cannot be checked: " + f.Mismatch
	case r.Op == Undeclared && f.State != plan.Missing:
		return f.Path + " is declared"
	case r.NeedsValue() && !present:
		return f.Path + " is missing"
	case r.Op == Absent && present:
		return fmt.Sprintf("%s is set to %s", f.Path, formatValue(f))
	case r.Op == Exists, r.Op == Absent, !present:
		return ""
	case r.comparesWhole() && !slices.ContainsFunc(r.Operands(), func(v any) bool { return plan.Shape(v) == plan.Shape(f.Value) }):
		return r.shapeProblem(f)
	case f.Partial && r.comparesWhole() && f.Reason != "":
		return fmt.Sprintf("part of %s is %s, so it cannot be checked", f.Path, f.Reason)
	case f.Partial && r.comparesWhole() && !r.AllowUnknown:
		return "part of " + f.Path + " is known after apply, so it cannot be checked at plan time"
	case f.Partial && r.comparesWhole(), r.holdsFor(f.Value):
		return ""
	}
	return fmt.Sprintf("%s is %s, want %s %s", f.Path, formatValue(f), r.Op, r.formatExpected(p, f))
}

// Operands returns the values that eq, ne, in and not_in compare with.
func (r *Rule) Operands() []any {
	if list, ok := r.Value.([]any); ok && (r.Op == In || r.Op == NotIn) {
		return list
	}
	return []any{r.Value}
}

// shapeProblem describes a comparison whose result the shapes alone would decide.
func (r *Rule) shapeProblem(f plan.Found) string {
	text := fmt.Sprintf("%s is %s, but %s compares it with %s", f.Path, plan.Shape(f.Value), r.Op, plan.Shape(r.Operands()[0]))
	if _, isList := f.Value.([]any); isList {
		return text + "; add [*] to the path to check each element"
	}
	return text
}

// comparesWhole reports whether the operator looks into lists and objects, so that an unknown part
// makes its result meaningless (docs/reference/rules.md#unknown-values). The others are violated by
// any list or object.
func (r *Rule) comparesWhole() bool {
	return r.Op == Eq || r.Op == Ne || r.Op == In || r.Op == NotIn
}

// holdsFor compares a present and wholly known value with the rule's. A type that the operator does
// not support is a violation.
func (r *Rule) holdsFor(v any) bool {
	switch r.Op {
	case Eq:
		return sameValue(v, r.Value)
	case Ne:
		return !sameValue(v, r.Value)
	case In, NotIn:
		choices, _ := r.Value.([]any)
		return slices.ContainsFunc(choices, func(c any) bool { return sameValue(v, c) }) == (r.Op == In)
	case Matches, NotMatches:
		s, ok := v.(string)
		return ok && r.patterns[0].MatchString(s) == (r.Op == Matches)
	}
	got, ok := v.(json.Number)
	if !ok {
		return false
	}
	n, ok := planjson.Compare(got, r.Value.(json.Number))
	switch {
	case !ok:
		return false
	case n < 0:
		return r.Op == Lt || r.Op == Lte
	case n > 0:
		return r.Op == Gt || r.Op == Gte
	default:
		return r.Op == Lte || r.Op == Gte
	}
}

// formatValue formats a value for a message.
func formatValue(f plan.Found) string {
	if f.Sensitive {
		return "(sensitive)"
	}
	return strict.Cut(plan.Quote(f.Value))
}

// formatExpected formats the rule's value for a message. If a secret violates by equalling that value,
// quoting the rule would reveal the secret (docs/reference/rules.md#operators).
func (r *Rule) formatExpected(p *plan.Plan, f plan.Found) string {
	if f.Sensitive && (r.Op == Ne || r.Op == NotIn || r.Op == NotMatches) {
		return "(sensitive)"
	}
	if f.Sensitive {
		return strict.Cut(p.Redact(plan.Quote(r.Value)))
	}
	return strict.Cut(plan.Quote(r.Value))
}
