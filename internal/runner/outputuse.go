package runner

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// An OutputUse says how the upstream outputs that a stack refers to will change.
type OutputUse int

// These are the values of [OutputUse]. The zero value, UsesAltered, is also the result when the use cannot be determined.
const (
	UsesAltered   OutputUse = iota // a referenced output changes, or will be missing
	UsesNew                        // no referenced output changes, but at least one is new
	UsesUnchanged                  // the upstream's outputs cannot have caused a failure
)

// ClassifyOutputUse tells whether the planned outputs of upstream stacks may have caused the
// failure of this stack's preview (docs/concepts/preview.md#deferred-stacks).
func (s *Stack) ClassifyOutputUse(reading scan.Reading, pending preview.Pending) OutputUse {
	// Only a failure of the plan command is examined. After a failure in an earlier step, some modules may not be installed.
	isOfPlan := func(d api.Diagnostic) bool { return d.Step == diagnostic.StepPlan && d.Code == "" }
	if len(pending) == 0 || !slices.ContainsFunc(s.Report().Errors(), isOfPlan) {
		return UsesAltered
	}
	sources, err := s.Work.Sources()
	if err == nil && s.IsUnit() {
		_, reading, err = s.Unit.Reads()
	}
	if err != nil {
		return UsesAltered
	}

	use := UsesUnchanged
	graph := tfconfig.New(sources)
	for key, upstream := range pending {
		names, all := s.Passed.UsedNames(key)
		for _, r := range reading.Reads {
			if slices.Contains(slices.Collect(maps.Values(r.States)), upstream.State) {
				read, readsAll := graph.UsedOutputsOfBlocks(r.Kind, r.Name)
				names = append(names, read...)
				all = all || readsAll
			}
		}
		if all {
			return UsesAltered
		}
		for _, name := range names {
			switch output, remains := upstream.Outputs[name]; {
			case remains && output.Action == plan.Create:
				use = UsesNew
			case !remains || output.Action != plan.NoOp:
				return UsesAltered
			}
		}
	}
	return use
}
