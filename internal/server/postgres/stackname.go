package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

const sqlStackNames = `
	SELECT id, name FROM stacks
	WHERE organisation = @organisation AND id = ANY(@ids) AND (@whole OR project = ANY(@projects) OR id = ANY(@stacks))`

// StackNames returns, by ID, the names of the given stacks that the caller may see.
func (v *View) StackNames(ctx context.Context, who identity.Principal, organisation string, ids []string) (map[string]string, error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	args := pgx.NamedArgs{"organisation": organisation, "ids": ids}
	addVisibilityArgs(grants, organisation, args)
	rows, err := v.tx.Query(ctx, sqlStackNames, args)
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	var id, name string
	_, err = pgx.ForEachRow(rows, []any{&id, &name}, func() error {
		names[id] = name
		return nil
	})
	return names, err
}

const sqlStackByFormerName = `
	SELECT stack FROM former_stack_names WHERE organisation = @organisation AND name = lower(@name)`

// StackByFormerName returns the stack that was last renamed from name.
func (v *View) StackByFormerName(ctx context.Context, who identity.Principal, organisation, name string) (Stack, error) {
	var id string
	if err := v.tx.QueryRow(ctx, sqlStackByFormerName, pgx.NamedArgs{"organisation": organisation, "name": name}).Scan(&id); err != nil {
		return Stack{}, err
	}
	return v.Stack(ctx, who, id)
}
