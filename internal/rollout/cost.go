package rollout

import "github.com/assize-iac/assize/api"

// TotalCost adds up the estimates of a local rollout.
func TotalCost(results []api.StackResult) *api.Cost {
	var costs []*api.Cost
	for _, r := range results {
		if r.Cost != nil || r.Status != api.StackUnchanged {
			costs = append(costs, r.Cost)
		}
	}
	return api.TotalCost(costs)
}
