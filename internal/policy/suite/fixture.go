package suite

import (
	"bytes"
	"cmp"
	"encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

var amountForm = lazy.Regexp(`^-?\d{1,15}(\.\d{1,15})?$`)

// DecodeFixture decodes a test's plan. Its top-level key cost_estimate, which real plans
// cannot use, stands in for a cost check.
func DecodeFixture(data []byte) (*plan.Plan, error) {
	p, err := plan.Decode(data)
	if err != nil || !bytes.Contains(p.Raw, []byte(`"cost_estimate"`)) {
		return p, err
	}
	var fixture struct {
		Cost *api.Cost `json:"cost_estimate"`
	}
	err = json.Unmarshal(p.Raw, &fixture)
	c := fixture.Cost
	if err == nil && c == nil {
		return p, nil
	}
	if err != nil || !amountForm().MatchString(c.Prior) || !amountForm().MatchString(c.Proposed) || !amountForm().MatchString(c.Delta) {
		return nil, problem.New(api.Invalid, "invalid cost_estimate: must have prior_monthly_cost, proposed_monthly_cost and delta_monthly_cost").
			WithHint(`write each as a decimal in a string, such as "12.50"`)
	}
	c.Currency = cmp.Or(c.Currency, "USD")
	p.Cost = c
	return p, nil
}
