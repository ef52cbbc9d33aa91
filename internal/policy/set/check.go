package set

import (
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/plan"
)

// CheckResults hold the results of one run's checks.
type CheckResults struct {
	ByName  map[string]checkspec.Result
	Dir     string             // see [check.Subject.Dir]
	Changed check.ChangedFiles // see [check.Subject.Changed]
	Deleted bool               // see [check.Subject.Deleted]
}

// WithChecks returns a copy of s that evaluates its checks after its policies. A check
// without a result gets an errored verdict.
func (s Set) WithChecks(results CheckResults) Set {
	s.Policies, s.Checks, s.results = slices.Concat(s.Policies, s.Checks), nil, results
	return s
}

// WithCost returns p with the estimate among the results of the checks, for policies to read.
func (s Set) WithCost(p *plan.Plan) *plan.Plan {
	var estimates []api.Verdict
	for _, name := range slices.Sorted(maps.Keys(s.results.ByName)) {
		estimates = append(estimates, api.Verdict{Cost: s.results.ByName[name].Report.Cost.Estimate(p)})
	}
	cost := api.CostOf(estimates)
	if cost == nil {
		return p
	}
	priced := *p
	priced.Cost = cost
	return &priced
}

func (s Set) evaluateCheck(c Policy, p *plan.Plan, now time.Time) api.Verdict {
	subject := check.Subject{Plan: p, Dir: s.results.Dir, Changed: s.results.Changed, Deleted: s.results.Deleted}
	return s.results.comparableResult(c.Source.Path).Verdict(c.Source, subject, ExceptionMatchers(c.Exceptions, now)...)
}

// comparableResult returns a check's result, or a failure if another check estimates in another currency.
func (r CheckResults) comparableResult(name string) checkspec.Result {
	own := r.ByName[name].Report.Cost
	for _, other := range slices.Sorted(maps.Keys(r.ByName)) {
		if cost := r.ByName[other].Report.Cost; own != nil && cost != nil && cost.Currency != own.Currency {
			return checkspec.Result{Error: "the estimate is in " + own.Currency + ", but that of check " + other + " is in " + cost.Currency,
				Hint: "use one currency in all cost checks of a stack"}
		}
	}
	return r.ByName[name]
}
