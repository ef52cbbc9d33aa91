package web

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const stackNamesMax = 1000 // the maximum number of stacks that one form field may list

// joinStackNames returns the value of a field that lists stacks, without those that the user cannot see.
func (r *request) joinStackNames(v *postgres.View, ids []string) (string, error) {
	names, err := v.StackNames(r.ctx, r.who, r.org.ID, ids)
	return strings.Join(slices.Sorted(maps.Values(names)), ", "), err
}

// parseStackNames returns the IDs of the stacks that a form field lists by name or key.
func (s *server) parseStackNames(r *request, field string) (ids []string, _ error) {
	names := strings.Fields(strings.ReplaceAll(r.formField(field), ",", " "))
	if len(names) > stackNamesMax {
		return nil, problem.New(api.Invalid, "%d stacks are named; the limit is %d", len(names), stackNamesMax).WithHint("select their projects instead")
	}
	err := s.control.View(r.ctx, func(v *postgres.View) error {
		for _, name := range names {
			k, err := v.FindStack(r.ctx, r.who, r.org.ID, name)
			if err != nil {
				return err
			}
			ids = append(ids, k.ID)
		}
		return nil
	})
	if err != nil && problem.Code(err) == api.NotFound {
		return nil, problem.New(api.Invalid, "stack %.90q not found", names[len(ids)]).WithHint("check its name under Stacks")
	}
	return ids, err
}
