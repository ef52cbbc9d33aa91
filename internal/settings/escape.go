package settings

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// ListEscaped returns the mandatory policies and checks that r gives the stack from, and that the settings later do not
// enforce as strictly for the stack to.
func (r *Root) ListEscaped(from stack.Key, later *Root, to stack.Key) (policies []Policy, checks []Check) {
	for _, was := range r.Policies {
		remains := func(p Policy) bool {
			return p.Path == was.Path && p.Binds(to.Path) && isAsStrict(p.Enforcement, was.Enforcement)
		}
		if was.Enforcement != api.Advisory && was.Binds(from.Path) && !slices.ContainsFunc(later.Policies, remains) {
			policies = append(policies, was)
		}
	}
	for _, was := range r.Checks {
		remains := func(c Check) bool {
			return c.Name == was.Name && c.Covers(to) && isAsStrict(c.Enforcement, was.Enforcement)
		}
		if was.Enforcement != api.Advisory && was.Covers(from) && !slices.ContainsFunc(later.Checks, remains) {
			checks = append(checks, was)
		}
	}
	return policies, checks
}

func isAsStrict(e, other api.Enforcement) bool { return e == other || e == api.HardMandatory }

// WithEscaped returns a copy of r in which a renamed stack keeps the mandatory policies and checks of its former key.
// The copy is only for that stack.
func (r Root) WithEscaped(from, to stack.Key) *Root {
	policies, checks := r.ListEscaped(from, &r, to)
	for _, p := range policies {
		p.Stacks, p.ExcludeStacks = nil, nil
		r.Policies = append(slices.Clip(r.Policies), p)
	}
	for _, c := range checks {
		c.Stacks, c.ExcludeStacks = nil, nil
		r.Checks = append(slices.Clip(r.Checks), c)
	}
	return &r
}
