package run

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CompareVariables refuses a replan whose variables differ from the reviewed plan's.
// perMode reports variables that are configured to differ between plan and apply.
func CompareVariables(reviewed, replanned *plan.Plan, perMode func(name string) bool) error {
	for _, name := range slices.Sorted(maps.Keys(reviewed.Variables)) {
		if !perMode(name) && !reflect.DeepEqual(reviewed.Variables[name], replanned.Variables[name]) {
			return problem.New(api.Stale, "the variable %s has a different value than in the reviewed plan", name).WithAction(problem.Plan.Action())
		}
	}
	return nil
}

// CompareWithShown returns the changes of the current plan that the reviewed plan does not cover. It also returns an
// error if the current plan needs a review of its own (docs/reference/comparison.md).
func CompareWithShown(reviewed, current *plan.Plan, inputs compare.Inputs) (compare.Result, error) {
	d := compare.Uncovered(reviewed, current, inputs)
	if d.Equal && statemove.Exceeds(current.Flags.Moves, reviewed.Flags.Moves) {
		return d, problem.New(api.Stale, "the new plan moves more objects than the reviewed plan").WithHint("review it; assize apply continues with the new plan")
	}
	if d.Equal {
		return d, nil
	}
	return d, problem.New(api.Stale, "the new plan differs from the reviewed plan").
		WithRefusal("unreviewed_plan").
		WithHint("review the difference; assize apply continues with the new plan")
}

// HasSameChanges reports whether each of two plans covers the other, so that an override of the earlier one holds for the later one.
func HasSameChanges(earlier, later *plan.Plan) bool {
	earlier = earlier.WithSupplement(plan.Supplement{ReadOnly: later.Supplement.ReadOnly, Blocks: earlier.Supplement.Blocks})
	inputs := compare.Inputs{SameConfiguration: true, SameFiles: true} // an override waives findings, so differences in the code do not matter
	return compare.Uncovered(earlier, later, inputs).Equal && compare.Uncovered(later, earlier, inputs).Equal
}

// CompareKnownOutputs stops a replan if an upstream output that the reviewed plan knew
// has changed. An unknown value elsewhere in an expression can hide that from the diff.
func CompareKnownOutputs(reviewed, replanned api.Binding) error {
	known := maps.Clone(replanned.Outputs)
	maps.DeleteFunc(known, func(name, _ string) bool { return reviewed.Outputs[name] == "" })
	refusals := gate.CompareOutputs(reviewed.Outputs, known)
	for i := range refusals {
		refusals[i] = refusals[i].WithHint("review the new plan; assize apply applies it")
	}
	return Refuse(refusals)
}

// OutputID returns a hash that identifies one output of a data source which reads another state, without revealing the
// output's name.
func OutputID(address, output string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(address+".outputs."+output)))
}

// CompareStateReads is [CompareKnownOutputs] for a server, which has only the plans. unused
// lists, by [OutputID], the outputs that the reviewed plan read but does not refer to.
func CompareStateReads(reviewed, replanned *plan.Plan, unused []string) error {
	before, errBefore := plan.StateReads(reviewed.Raw)
	after, errAfter := plan.StateReads(replanned.Raw)
	for _, was := range before {
		i := slices.IndexFunc(after, func(now plan.StateRead) bool { return now.Address == was.Address })
		for _, name := range slices.Sorted(maps.Keys(was.Outputs)) {
			changed := i < 0 || !reflect.DeepEqual(was.Outputs[name], after[i].Outputs[name])
			if changed && !slices.Contains(unused, OutputID(was.Address, name)) {
				return problem.New(api.Stale, "the output %s of %s has a different value than in the reviewed plan", name, reviewed.RedactAddress(was.Address))
			}
		}
	}
	return cmp.Or(errBefore, errAfter)
}
