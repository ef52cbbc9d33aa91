package set

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Combine replaces the readable plans with one input that lists them all, like
// conftest's --combine. Unreadable plans stay, so that they are still errors.
func (s Set) Combine(inputs []Input) ([]Input, error) {
	for _, p := range s.Policies {
		if p.Err == nil && p.Source.Language != api.Rego {
			return nil, problem.New(api.Invalid, "--combine works only with Rego, and %s is a %s policy", p.Source.Path, p.Source.Language).
				WithHint("check that policy in a separate command, without --combine")
		}
	}
	var out []Input
	var paths []string
	var plans []*plan.Plan
	for _, in := range inputs {
		if in.Err != nil {
			out = append(out, in)
			continue
		}
		paths, plans = append(paths, in.Path), append(plans, in.Plan)
	}
	if len(plans) > 0 {
		out = append(out, Input{Path: "Combined", Plan: plan.Combine(paths, plans)})
	}
	return out, nil
}
