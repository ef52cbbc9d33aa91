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

// unpricedMax limits how many resources without a price a stored rollout lists. The limit is divided among the
// rollout's stacks, but every stack may list at least three resources.
const unpricedMax = 500

// setCost finds the cost estimate in a stack's verdicts, and records it for the stack.
func (r *Rollout) setCost(m *Member, verdicts []api.Verdict) {
	m.Cost = nil
	if found := api.CostOf(verdicts); found != nil {
		cost := *found
		cost.Unpriced = cost.Unpriced[:min(len(cost.Unpriced), max(3, unpricedMax/len(r.Members)))]
		m.Cost = &cost
	}
}
