package rules

import (
	"fmt"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// readAmount reads the limit of max_monthly_increase.
func (r *ruleReader) readAmount(v strict.Node, rule *Rule) bool {
	num, err := plan.Number(v.Text)
	if v.Kind != strict.Number || err != nil {
		return false
	}
	rule.Value = num
	rule.amount, err = num.Float64()
	return err == nil && rule.amount >= 0
}

// maxMonthlyIncrease compares the plan's cost estimate with the limit. A plan without an estimate violates the rule.
func (j *evaluation) maxMonthlyIncrease(r *Rule) int {
	cost := j.plan.Cost
	if cost == nil {
		j.addFinding(r, api.Finding{}, "the plan has no cost estimate; it needs a successful check with format: infracost")
	} else if delta, err := strconv.ParseFloat(cost.Amounts().Delta, 64); err != nil || delta > r.amount {
		shown := cost.Delta
		// rounded to cents, the amount would seem to be within the limit, so show it in full
		if rounded, _ := strconv.ParseFloat(shown, 64); rounded <= r.amount {
			shown = cost.Amounts().Delta
		}
		j.addFinding(r, api.Finding{}, fmt.Sprintf("the plan adds %s %s a month, want at most %s", shown, cost.Currency, strict.Cut(plan.Quote(r.Value))))
	}
	return 1
}

func (r *Rule) unpricedNote(p *plan.Plan) []string {
	if r.Check != MaxMonthlyIncrease || p.Cost == nil || p.Cost.UnpricedCount == 0 {
		return nil
	}
	return []string{fmt.Sprintf("rule %s does not count %s without a price", r.ID, problem.Count(p.Cost.UnpricedCount, "resource", "resources"))}
}
