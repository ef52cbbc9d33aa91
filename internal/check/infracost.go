package check

import (
	"cmp"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Cost is an estimator's report. Amounts are monthly, as decimals with two places.
type Cost struct {
	Currency string `json:"currency"`
	Prior    string `json:"prior"`
	Proposed string `json:"proposed"`
	Delta    string `json:"delta"`

	Exact *api.CostEstimate `json:"exact,omitempty"` // the unrounded amounts, as in [api.Cost]

	Priced    []string `json:"priced,omitempty"`     // addresses that have a price
	FreeTypes []string `json:"free_types,omitempty"` // resource types that cost nothing

	total *big.Rat // set instead of the amounts for a scan of one state; see [Cost.WithPrior]
}

type infracostReport struct {
	Currency string `json:"currency"`
	Metadata struct {
		Command string `json:"infracostCommand"`
	} `json:"metadata"`
	Projects list[infracostProject] `json:"projects"`
	Summary  struct {
		Total *string `json:"total_monthly_cost"` // only version 2 of Infracost reports this field
	} `json:"summary"`
}

type infracostProject struct {
	Metadata struct {
		Type     string                 `json:"type"`
		Errors   list[infracostMessage] `json:"errors"`
		Warnings list[infracostMessage] `json:"warnings"`
	} `json:"metadata"`
	Past     *infracostBreakdown `json:"pastBreakdown"`
	Proposed *infracostBreakdown `json:"breakdown"`
	Summary  struct {
		Free map[string]int `json:"noPriceResourceCounts"`
	} `json:"summary"`

	// Version 2 of Infracost reports only the following fields.
	Resources   list[scannedResource]  `json:"resources"`
	Diagnostics list[infracostMessage] `json:"diagnostics"`
}

type infracostMessage struct {
	Severity string `json:"severity"`
	Message  string `json:"message"`
}

type infracostBreakdown struct {
	Resources list[infracostResource] `json:"resources"`
	Total     *string                 `json:"totalMonthlyCost"`
}

type infracostResource struct {
	Name         string                   `json:"name"`
	Monthly      *string                  `json:"monthlyCost"` // null if the resource's whole cost depends on usage
	Components   list[infracostComponent] `json:"costComponents"`
	Subresources list[infracostResource]  `json:"subresources"`
}

type infracostComponent struct {
	PriceNotFound bool `json:"priceNotFound"`
}

var (
	amountForm   = lazy.Regexp(`^-?\d{1,15}(\.\d{1,100})?$`)
	currencyForm = lazy.Regexp(`^[A-Z]{3}$`)
)

func (r *Report) addInfracost(text []byte) error {
	var cost *Cost
	err := decodeDocuments(Infracost, text, func(report *infracostReport) (err error) {
		switch {
		case report.Projects == nil: // this JSON object is a line of Infracost's log, not an estimate
		case cost != nil:
			err = malformedError(Infracost, "the output has more than one estimate")
		default:
			cost, err = report.readCost()
			for _, project := range report.Projects {
				for _, warning := range slices.Concat(project.Metadata.Warnings, project.Diagnostics) {
					if warning.Severity != "info" {
						r.addWarning(warning.Message)
					}
				}
			}
		}
		return err
	})
	if err == nil && cost == nil {
		err = malformedError(Infracost, "the output has no JSON object with projects")
	}
	r.Cost = cost
	return err
}

func (r *infracostReport) readCost() (*Cost, error) {
	cost := &Cost{Currency: strings.ToUpper(cmp.Or(r.Currency, "USD"))}
	if !currencyForm().MatchString(cost.Currency) {
		return nil, malformedError(Infracost, "currency must be a three-letter code")
	}
	if len(r.Projects) == 0 {
		return nil, malformedError(Infracost, "it has no projects")
	}
	if r.Summary.Total != nil {
		return cost, r.readScan(cost)
	}

	var prior, proposed big.Rat
	for _, project := range r.Projects {
		if err := project.checkComplete(r.Metadata.Command); err != nil {
			return nil, err
		}
		if !project.Past.addTo(&prior) || !project.Proposed.addTo(&proposed) {
			return nil, malformedError(Infracost, "totalMonthlyCost must be a decimal number in a string")
		}
		for _, resource := range project.Proposed.Resources {
			if resource.Monthly != nil && !resource.lacksPrice() {
				cost.Priced = append(cost.Priced, resource.Name)
			}
		}
		cost.FreeTypes = append(cost.FreeTypes, slices.Sorted(maps.Keys(project.Summary.Free))...)
	}
	cost.setAmounts(&prior, &proposed)
	return cost, nil
}

func (c *Cost) setAmounts(prior, proposed *big.Rat) {
	delta := new(big.Rat).Sub(proposed, prior)
	exact := api.CostEstimate{Prior: formatExact(prior), Proposed: formatExact(proposed), Delta: formatExact(delta)}
	delta.SetString(api.FormatAmount(delta))
	// Derive the larger total from the smaller one and the rounded delta, so that the amounts add up and a total of 0
	// stays 0.
	if prior.Cmp(proposed) <= 0 {
		proposed = new(big.Rat).Add(prior, delta)
	} else {
		prior = new(big.Rat).Sub(proposed, delta)
	}
	c.Prior, c.Proposed, c.Delta = api.FormatAmount(prior), api.FormatAmount(proposed), api.FormatAmount(delta)
	if exact != (api.CostEstimate{Prior: c.Prior, Proposed: c.Proposed, Delta: c.Delta}) {
		c.Exact = &exact
	}
}

// formatExact returns an amount with two to six places. It drops less than a millionth, which
// the estimator's divisions leave.
func formatExact(amount *big.Rat) string {
	text := amount.FloatString(6)
	cents, rest := text[:len(text)-4], strings.TrimRight(text[len(text)-4:], "0")
	if rest == "" {
		return api.FormatAmount(amount)
	}
	return cents + rest
}

// checkComplete returns an error unless the project has both a prior and a proposed cost.
func (p *infracostProject) checkComplete(command string) error {
	if len(p.Metadata.Errors) > 0 { // Infracost still exits with 0, and reports a cost of 0
		return toolFailed(p.Metadata.Errors[0].Message)
	}
	if p.Proposed == nil {
		return malformedError(Infracost, "a project has no breakdown")
	}
	// Infracost's breakdown of a directory counts every resource as new, so it gives no prior cost.
	ofDirectory := command == "breakdown" && strings.HasSuffix(p.Metadata.Type, "_dir")
	if p.Past == nil || ofDirectory && len(p.Past.Resources) == 0 {
		return NoPriorCost()
	}
	return nil
}

const infracostHint = "print the output of `infracost scan \"$ASSIZE_PLAN_JSON\" --json`, " +
	"or with Infracost 0.10, of `infracost breakdown --path \"$ASSIZE_PLAN_JSON\" --format json`"

// NoPriorCost returns the error for a cost estimate that lacks the cost before the change, and so cannot show the
// plan's effect.
func NoPriorCost() error {
	return problem.New(api.Invalid, "the cost estimate has no prior cost to compare with").WithHint(infracostHint)
}

// addTo adds the breakdown's total to sum, and reports whether the total is valid. The total may be null only if no
// resource has a price.
func (b *infracostBreakdown) addTo(sum *big.Rat) bool {
	if b.Total == nil {
		return b.Resources != nil && !slices.ContainsFunc(b.Resources, func(r infracostResource) bool { return r.Monthly != nil })
	}
	if !amountForm().MatchString(*b.Total) {
		return false
	}
	total, _ := new(big.Rat).SetString(*b.Total)
	sum.Add(sum, total)
	return true
}

func (r infracostResource) lacksPrice() bool {
	return slices.Contains(r.Components, infracostComponent{PriceNotFound: true}) || slices.ContainsFunc(r.Subresources, infracostResource.lacksPrice)
}

// maxUnpriced limits the addresses that an estimate names.
const maxUnpriced = 100

// Estimate returns the cost of p, for [plan.Plan.Cost]. It names the resources that p
// creates or changes and that have no price. It returns nil if c is nil.
func (c *Cost) Estimate(p *plan.Plan) *api.Cost {
	if c == nil {
		return nil
	}
	known := map[string]bool{}
	for _, name := range slices.Concat(c.Priced, c.FreeTypes) {
		known[name] = true
	}
	estimate := &api.Cost{Currency: c.Currency, Exact: c.Exact, CostEstimate: api.CostEstimate{Prior: c.Prior, Proposed: c.Proposed, Delta: c.Delta}}
	for i := range p.Changes {
		change := &p.Changes[i]
		if !change.Has("create") && !change.Has("update") || known[change.Address] || known[change.Type] || isLocal(change.Type) {
			continue
		}
		estimate.UnpricedCount++
		if len(estimate.Unpriced) < maxUnpriced {
			estimate.Unpriced = append(estimate.Unpriced, p.RedactAddress(change.Address))
		}
	}
	return estimate
}

// isLocal reports whether a type belongs to a utility provider, which creates nothing billable.
func isLocal(resourceType string) bool {
	provider, _, _ := strings.Cut(resourceType, "_")
	return slices.Contains([]string{"archive", "local", "null", "random", "terraform", "time", "tls"}, provider)
}
