package gate

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CompareUnit refuses a plan if Terragrunt or a file of the unit has changed. An argument is nil for a stack that is
// not a Terragrunt unit.
func CompareUnit(was, now *api.BoundUnit) []problem.Notice {
	switch {
	case was == nil && now == nil:
		return nil
	case was == nil || now == nil:
		return []problem.Notice{newRefusal("unit", "the stack has become or ceased to be a Terragrunt unit since the plan was made", replan())}
	case hasChanged(was.Terragrunt, now.Terragrunt):
		return []problem.Notice{newRefusal("tool", "terragrunt has a different checksum than when the plan was made", replan())}
	}
	if changed := DescribeDifferences(was.Files, now.Files); changed != "" {
		return []problem.Notice{newRefusal("unit", "a file of the Terragrunt unit has changed since the plan was made: "+changed, replan())}
	}
	return nil
}

// CompareInputs refuses a plan if Terragrunt gives a variable another value.
func CompareInputs(was, now api.Binding) []problem.Notice {
	if changed := DescribeDifferences(valueDigests(was), valueDigests(now)); changed != "" {
		return []problem.Notice{newRefusal("variables", "the inputs of the Terragrunt unit have changed since the plan was made: "+changed, replan())}
	}
	return nil
}
