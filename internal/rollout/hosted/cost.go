package hosted

import (
	"github.com/assize-iac/assize/api"
)

func (members Members) totalCost() *api.Cost {
	var costs []*api.Cost
	for _, m := range members {
		if m.Cost != nil || !m.Is(api.StackUnchanged) {
			costs = append(costs, m.Cost)
		}
	}
	return api.TotalCost(costs)
}

// unpricedMax is the number of unpriced resources that the stacks of a stored rollout share.
const unpricedMax = 500

// SetCost records the estimate among a stack's verdicts.
func (r *Rollout) SetCost(m *Member, verdicts []api.Verdict) {
	m.Cost = nil
	if found := api.CostOf(verdicts); found != nil {
		cost := *found
		cost.Unpriced = cost.Unpriced[:min(len(cost.Unpriced), max(3, unpricedMax/len(r.Members)))]
		m.Cost = &cost
	}
}
