package regoengine

import (
	"bytes"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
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

// listCauses returns the causes of a plan's changes. It spares a policy that cannot name them the cost of their transfer.
func listCauses(src policy.Source, p *plan.Plan) map[string]api.Cause {
	if !slices.ContainsFunc(src.Files, func(f policy.File) bool { return bytes.Contains(f.Data, []byte(causesKey)) }) {
		return nil
	}
	return p.ListCauses()
}
