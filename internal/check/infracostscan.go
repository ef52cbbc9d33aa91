package check

import (
	"math/big"
	"slices"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A scannedResource is a resource in a report of Infracost 2, which prices a single state.
type scannedResource struct {
	Name     string `json:"name"`
	Free     bool   `json:"is_free"`
	Metadata struct {
		File string `json:"filename"`
	} `json:"metadata"`
	Components   list[scannedComponent] `json:"cost_components"`
	Subresources list[scannedResource]  `json:"subresources"`
}

type scannedComponent struct {
	Total string `json:"total_monthly_cost"` // also 0 if the price or the usage is unknown
}

func (r scannedResource) hasPrice() bool {
	return slices.ContainsFunc(r.Components, func(c scannedComponent) bool { return c.Total != "" && c.Total != "0" }) ||
		slices.ContainsFunc(r.Subresources, scannedResource.hasPrice)
}

func (r *infracostReport) readScan(cost *Cost) error {
	if !amountForm().MatchString(*r.Summary.Total) {
		return malformedError(Infracost, "total_monthly_cost must be a decimal number in a string")
	}
	cost.total, _ = new(big.Rat).SetString(*r.Summary.Total)

	for _, project := range r.Projects {
		for _, d := range project.Diagnostics {
			if d.Severity == "critical" { // the project then costs 0
				return toolFailed(d.Message)
			}
		}
		for _, resource := range project.Resources {
			// Infracost has scanned a directory instead of the plan, so the prior and the proposed cost would be the
			// same.
			if tfconfig.HasExtension(resource.Metadata.File) {
				return NoPriorCost()
			}
			if resource.Free || resource.hasPrice() {
				cost.Priced = append(cost.Priced, resource.Name)
			}
		}
	}
	return nil
}

// LacksPrior reports whether c, which may be nil, still needs [Cost.WithPrior].
func (c *Cost) LacksPrior() bool { return c != nil && c.total != nil }

// WithPrior combines c, the scan of a plan, with the scan of its [PriorPlan] into a complete estimate.
func (c *Cost) WithPrior(prior *Cost) (*Cost, error) {
	if !prior.LacksPrior() || prior.Currency != c.Currency {
		return nil, malformedError(Infracost, "the estimates before and after the plan differ in version or currency")
	}

	complete := &Cost{Currency: c.Currency, Priced: c.Priced}
	complete.setAmounts(prior.total, c.total)
	return complete, nil
}
