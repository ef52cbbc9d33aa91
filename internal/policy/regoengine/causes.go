package regoengine

import (
	"maps"

	"github.com/assize-iac/assize/api"
)

// causesKey is the member of the input that says why each change is in the plan. Only a policy that reads it gets it.
const causesKey = "causes"

// withCauses returns a copy of facts with the causes added. With nil causes, every address counts as supplied.
func withCauses(facts map[string]any, causes map[string]api.Cause) map[string]any {
	out := map[string]any{causesKey: nil}
	maps.Copy(out, facts)
	if causes != nil {
		out[causesKey] = causes
	}
	return out
}
