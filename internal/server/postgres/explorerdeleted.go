package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

const sqlKeepStackChanges = `
	INSERT INTO explorer_deleted_stacks (stack, organisation, project, name, key, tags)
	SELECT id, organisation, project, name, coalesce((SELECT key FROM repository_stacks WHERE stack = id), ''),
		(SELECT coalesce(jsonb_object_agg(key, value), '{}') FROM stack_tags WHERE stack = @id) FROM stacks WHERE id = @id`

const sqlDeletedStacksByName = `
	SELECT stack FROM explorer_deleted_stacks
	WHERE organisation = @organisation AND (@whole OR project = ANY (@projects)) AND (lower(name) = lower(@stack) OR key = @stack)`

const sqlRenamedStacksByName = `
	SELECT s.id FROM former_stack_names f JOIN stacks s ON s.id = f.stack
	WHERE f.organisation = @organisation AND f.name = lower(@stack) AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))`

// selectChangedStacks returns the IDs for the stack filter of [View.SearchChanges], or nil for all
// stacks. Several deleted stacks can have had one name.
func (v *View) selectChangedStacks(ctx context.Context, stack string, args pgx.NamedArgs) ([]string, error) {
	if stack == "" {
		return nil, nil
	}
	if identity.IsID(identity.StackID, stack) {
		return []string{stack}, nil
	}
	ids, err := collectPlanned(ctx, v, sqlDeletedStacksByName, args, pgx.RowTo[string])
	if err == nil && len(ids) == 0 {
		ids, err = collectPlanned(ctx, v, sqlRenamedStacksByName, args, pgx.RowTo[string])
	}
	if err == nil && len(ids) == 0 {
		return nil, notFound()
	}
	return ids, err
}

const sqlAddIndexedStack = `
	INSERT INTO explorer_stacks (stack, organisation) SELECT id, organisation FROM stacks WHERE id = @stack ON CONFLICT DO NOTHING`

const sqlTakeOverIndex = `
	UPDATE explorer_stacks SET lease = @lease, leased_until = now() + make_interval(secs => @duration) WHERE stack = @stack RETURNING organisation`

// TakeOverIndex leases a stack even if a replica is indexing it. That replica saves nothing more,
// and the stack stays queued.
func (s *Store) TakeOverIndex(ctx context.Context, stack string) (*IndexClaim, error) {
	c := &IndexClaim{Stack: stack, lease: newID("")}
	return c, s.updateIndex(ctx, func(u *Update) error {
		u.tx.queueStatement(sqlAddIndexedStack, pgx.NamedArgs{"stack": stack})
		args := pgx.NamedArgs{"stack": stack, "lease": c.lease, "duration": IndexLease.Seconds()}
		return u.tx.QueryRow(ctx, sqlTakeOverIndex, args).Scan(&c.Organisation)
	})
}
