package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// VariableSets returns all variable sets of an organisation. A caller who may not read them all gets the sets that the
// caller's projects own.
func (c *Control) VariableSets(ctx context.Context, who identity.Principal, organisation string) ([]postgres.VariableSet, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]postgres.VariableSet, error) {
		all, refusal := v.VariableSets(postgres.AsProbe(ctx), who, organisation)
		if !isRefusal(refusal) {
			return all, refusal
		}
		projects, err := v.Projects(ctx, who, organisation)
		if err != nil {
			return nil, err
		}
		for _, p := range projects {
			sets, err := v.VariableSetsOf(postgres.AsProbe(ctx), who, p.ID)
			if isRefusal(err) {
				continue
			}
			if err != nil {
				return nil, err
			}
			refusal = nil
			for _, s := range sets {
				if s.Project == p.ID {
					all = append(all, s)
				}
			}
		}
		if refusal != nil {
			return v.VariableSets(ctx, who, organisation) // the store refuses this call, and so audits the denial
		}
		return all, nil
	})
}

func isRefusal(err error) bool {
	return problem.Code(err) == api.Forbidden || problem.Code(err) == api.NotFound
}

// CreateVariableSet creates a set in s.Organisation, with variables from [Control.EncryptVariable].
func (c *Control) CreateVariableSet(ctx context.Context, who identity.Principal, s postgres.VariableSet, variables ...*postgres.Variable) (postgres.VariableSet, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.VariableSet, error) {
		created, err := u.CreateVariableSet(ctx, who, s)
		if err != nil {
			return created, err
		}
		if created.Organisation != s.Organisation {
			return created, problem.New(api.NotFound, "the project belongs to another organisation").WithAction(problem.ListProjects.Action())
		}

		for _, x := range variables {
			if _, err := u.CreateVariable(ctx, who, created.ID, *x); err != nil {
				return created, err
			}
			created.Variables = append(created.Variables, x.ID)
		}
		return created, nil
	})
}

// EditVariableSet runs edit, and returns the set as it is afterwards.
func (c *Control) EditVariableSet(ctx context.Context, who identity.Principal, id string, edit func(*postgres.Update) error) (postgres.VariableSet, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.VariableSet, error) {
		if err := edit(u); err != nil {
			return postgres.VariableSet{}, err
		}
		return u.VariableSet(ctx, who, id)
	})
}
