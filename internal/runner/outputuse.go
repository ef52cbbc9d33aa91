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

// These are the values of [OutputUse], from the most to the least affected. The zero value, UsesAltered, is also the result when the use cannot be determined.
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
	use := UsesUnchanged
	for _, one := range s.classifyUpstreams(reading, pending) {
		use = min(use, one)
	}
	return use
}

// ListChangedUpstreams returns the sorted keys of the pending stacks that add, change or remove an output which this
// stack may read. The stack must have been planned, so that its modules are installed.
func (s *Stack) ListChangedUpstreams(reading scan.Reading, pending preview.Pending) []string {
	uses := s.classifyUpstreams(reading, pending)
	return slices.DeleteFunc(pending.Keys(), func(key string) bool { return uses[key] == UsesUnchanged })
}

// classifyUpstreams returns the use of each pending stack's outputs, by key.
func (s *Stack) classifyUpstreams(reading scan.Reading, pending preview.Pending) map[string]OutputUse {
	uses := map[string]OutputUse{}
	for key := range pending {
		uses[key] = UsesAltered
	}
	sources, err := s.Work.Sources()
	if err == nil && s.IsUnit() {
		_, reading, err = s.Unit.Reads()
	}
	if err != nil {
		return uses
	}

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
		if !all {
			uses[key] = classifyNames(names, upstream)
		}
	}
	return uses
}

func classifyNames(names []string, upstream preview.PendingStack) OutputUse {
	use := UsesUnchanged
	for _, name := range names {
		switch output, remains := upstream.Outputs[name]; {
		case remains && output.Action == plan.Create:
			use = UsesNew
		case !remains || output.Action != plan.NoOp:
			return UsesAltered
		}
	}
	return use
}
