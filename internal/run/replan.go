package run

import (
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/problem"
)

// CompareVariables refuses a replan whose variables differ from the reviewed plan's.
// perMode reports variables that are configured to differ between plan and apply.
func CompareVariables(reviewed, replanned *plan.Plan, perMode func(name string) bool) error {
	for _, name := range slices.Sorted(maps.Keys(reviewed.Variables)) {
		if !perMode(name) && !reflect.DeepEqual(reviewed.Variables[name], replanned.Variables[name]) {
			return problem.New(api.Stale, "the variable %s has another value than in the plan that was judged", name).WithHint("assize plan")
		}
	}
	return nil
}

// CompareReplan returns the difference between a reviewed plan and its replan, and an
// error if the replan needs a review of its own (docs/rollouts.md, rule 24).
func CompareReplan(reviewed, replanned *plan.Plan) (api.PlanDifference, error) {
	d := compare.Again(reviewed, replanned)
	if d.Equal {
		return d, nil
	}
	return d, problem.New(api.Stale, "what it would do now is not what was judged").
		WithHint("look at the difference; assize apply goes on with the new plan")
}

// CompareKnownOutputs stops a replan if an upstream output that the reviewed plan knew
// has changed. An unknown value elsewhere in an expression can hide that from the diff.
func CompareKnownOutputs(reviewed, replanned api.Binding) error {
	known := maps.Clone(replanned.Outputs)
	maps.DeleteFunc(known, func(name, _ string) bool { return reviewed.Outputs[name] == "" })
	refusals := gate.CompareOutputs(reviewed.Outputs, known)
	for i := range refusals {
		refusals[i].Hint = "review the new plan; assize apply applies it"
	}
	return Refuse(refusals)
}
