package gate

import "github.com/assize-iac/assize/api"

// CompareUnit refuses a plan if Terragrunt or a file of the unit has changed. nil is a stack that is no unit.
func CompareUnit(was, now *api.BoundUnit) []api.Refusal {
	switch {
	case was == nil && now == nil:
		return nil
	case was == nil || now == nil:
		return []api.Refusal{refusal("unit", "the stack has become or ceased to be a Terragrunt unit since the plan was made", planAgain)}
	case moved(was.Terragrunt, now.Terragrunt):
		return []api.Refusal{refusal("tool", "terragrunt has a different checksum than when the plan was made", planAgain)}
	}
	if changed := differences(was.Files, now.Files); changed != "" {
		return []api.Refusal{refusal("unit", "a file of the Terragrunt unit has changed since the plan was made: "+changed, planAgain)}
	}
	return nil
}

// CompareInputs refuses a plan if Terragrunt gives a variable another value.
func CompareInputs(was, now api.Binding) []api.Refusal {
	if changed := differences(valueDigests(was), valueDigests(now)); changed != "" {
		return []api.Refusal{refusal("variables", "the inputs of the Terragrunt unit have changed since the plan was made: "+changed, planAgain)}
	}
	return nil
}
