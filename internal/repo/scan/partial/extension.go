package partial

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// Functions adds the functions of a language that extends Terraform's, or replaces some.
type Functions interface {
	// Function returns nil for a name that it does not define.
	Function(name string) Function
}

// A Function is called once for each combination of its arguments' possible values.
type Function func(s Scope, args []cty.Value, at hcl.Range) cty.Value

// Failure returns the result of a call that fails.
func (s Scope) Failure() cty.Value { return s.failureValue() }

// Catching reports whether the scope is inside try or can.
func (s Scope) Catching() bool { return s.catching }

// OneOf returns a value that may be any of the given ones.
func OneOf(values ...cty.Value) cty.Value { return oneOf(values...) }

// Choices returns the values that v may have.
func Choices(v cty.Value) []cty.Value { return possibleValues(v) }

// Merge is the merge function.
func Merge(objects ...cty.Value) cty.Value { return buildObject(allElements(objects)) }

// Truth returns the value of a condition, if it is known.
func Truth(v cty.Value) (value, known bool) { return truthValue(v) }

// ParseTemplate returns nil for a template that is invalid or nested too deeply.
func ParseTemplate(text string, at hcl.Range) hcl.Expression {
	return tfconfig.ParseTemplate(text, at.Filename, at.Start)
}

// Apply calls one of the pure functions.
func (s Scope) Apply(name string, args ...cty.Value) cty.Value { return s.applyFunction(name, args) }

// Bounded charges for a value that was built outside the evaluator, and returns unknown if
// it is too large.
func (b *Budget) Bounded(v cty.Value) cty.Value { return b.chargeValue(v) }

// DeepStrings returns the possible strings at any depth of v, with [Hole] for each unknown part.
func DeepStrings(v cty.Value) (all []string) {
	for _, c := range possibleValues(v) {
		if isKnownOfType(c, cty.String) {
			all = append(all, c.AsString())
		} else if isIterable(c) || isKnownOfType(c, openType) {
			for _, e := range Elements(c) {
				all = append(all, DeepStrings(e.Value)...)
			}
		}
	}
	return all
}
