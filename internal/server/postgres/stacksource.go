package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
)

// A StackSource is a stack's location in a connected repository.
type StackSource struct {
	v1.RepositoryStack
	Repository forge.Repository
}

const sqlStackSources = `
	SELECT repository, key, stack, name, locked_by, drifted FROM repository_stacks JOIN stacks ON id = stack
	WHERE stack = ANY (@stacks) AND repository = ANY (@repositories)`

const sqlHeldStacks = `
	SELECT repository, key, stack, name, locked_by, drifted FROM repository_stacks JOIN stacks ON id = stack
	WHERE locked_by <> 0 AND repository = ANY (@repositories) ORDER BY repository, key LIMIT @limit`

// StackSources returns the sources of those stacks that belong to a repository that the caller can see.
func (v *View) StackSources(ctx context.Context, who identity.Principal, organisation string, stacks ...string) ([]StackSource, error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return nil, err
	}
	return v.stackSources(ctx, who, organisation, sqlStackSources, pgx.NamedArgs{"stacks": stacks})
}

func (v *View) stackSources(ctx context.Context, who identity.Principal, organisation, query string, args pgx.NamedArgs) ([]StackSource, error) {
	visible, err := v.Repositories(ctx, who, organisation)
	if err != nil || len(visible) == 0 {
		return nil, err
	}
	ids, byID := []string{}, map[string]forge.Repository{}
	for _, r := range visible {
		ids, byID[r.ID] = append(ids, r.ID), r
	}
	args["repositories"] = ids
	rows, err := v.tx.Query(ctx, query, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (s StackSource, err error) {
		err = row.Scan(&s.Repository.ID, &s.Key, &s.Stack, &s.StackName, &s.LockedBy, &s.Drifted)
		s.Repository = byID[s.Repository.ID]
		return s, err
	})
}
