package api

import (
	"cmp"
	"math/big"
)

// A CostEstimate holds monthly amounts as decimals with two places, or up to six for policies. It has
// the fields of HCP Terraform's cost_estimate.
type CostEstimate struct {
	Prior    string `json:"prior_monthly_cost"`
	Proposed string `json:"proposed_monthly_cost"`
	Delta    string `json:"delta_monthly_cost"` // negative for a saving
}

// A Cost is the estimate for a plan or a rollout (docs/reference/cost.md).
type Cost struct {
	CostEstimate
	Currency      string   `json:"currency"`                     // such as USD
	Unpriced      []string `json:"unpriced,omitempty"`           // of a plan: the first 100 addresses
	UnpricedCount int      `json:"unpriced_count,omitempty"`     // created or changed resources that the amounts leave out
	Unestimated   int      `json:"unestimated_stacks,omitempty"` // of a rollout: stacks with changes that the amounts leave out

	// Exact has the amounts before they were rounded to cents, if those differ. Only policies use it.
	Exact *CostEstimate `json:"-"`
}

// Amounts returns the estimate as policies see it, or nil if c is nil.
func (c *Cost) Amounts() *CostEstimate {
	if c == nil {
		return nil
	}
	return cmp.Or(c.Exact, &c.CostEstimate)
}

// FormatAmount rounds an amount as a [CostEstimate] holds it.
func FormatAmount(amount *big.Rat) string {
	if text := amount.FloatString(2); text != "-0.00" {
		return text
	}
	return "0.00"
}

// CostOf returns the estimate among the verdicts on one plan, or nil. Of several, it returns
// the one with the largest increase, so that a second check cannot lower it. Amounts in
// different currencies cannot be compared, and give nil.
func CostOf(verdicts []Verdict) (cost *Cost) {
	for _, v := range verdicts {
		if v.Cost != nil && cost != nil && v.Cost.Currency != cost.Currency {
			return nil
		}
		if v.Cost != nil && (cost == nil || parseAmount(v.Cost.Amounts().Delta).Cmp(parseAmount(cost.Amounts().Delta)) > 0) {
			cost = v.Cost
		}
	}
	return cost
}

// TotalCost adds up the estimates of a rollout's stacks. A nil entry is a stack with changes
// and no estimate. It returns nil if there is no estimate, or more than one currency.
func TotalCost(costs []*Cost) *Cost {
	var total Cost
	var prior, proposed, delta big.Rat
	for _, c := range costs {
		if c == nil {
			total.Unestimated++
			continue
		}
		if total.Currency != "" && total.Currency != c.Currency {
			return nil
		}
		total.Currency = c.Currency
		total.UnpricedCount += c.UnpricedCount
		prior.Add(&prior, parseAmount(c.Prior))
		proposed.Add(&proposed, parseAmount(c.Proposed))
		delta.Add(&delta, parseAmount(c.Delta))
	}
	if total.Currency == "" {
		return nil
	}
	total.CostEstimate = CostEstimate{Prior: FormatAmount(&prior), Proposed: FormatAmount(&proposed), Delta: FormatAmount(&delta)}
	return &total
}

func parseAmount(text string) *big.Rat {
	if amount, ok := new(big.Rat).SetString(text); ok {
		return amount
	}
	return new(big.Rat)
}
