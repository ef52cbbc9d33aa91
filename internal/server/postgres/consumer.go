package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

const sqlConsumers = `
	SELECT s.id, s.organisation, s.project, s.name, s.settings, s.created_at, s.updated_at
	FROM state_consumers c JOIN stacks s ON s.id = c.consumer
	WHERE c.stack = @stack AND (@whole OR s.project = ANY(@projects) OR s.id = ANY(@stacks))
	ORDER BY lower(s.name)`

// Consumers returns the stacks that may read a stack's outputs, limited to those visible to the principal.
func (v *View) Consumers(ctx context.Context, who identity.Principal, stack string) ([]Stack, error) {
	s, err := v.Stack(ctx, who, stack)
	if err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	args := pgx.NamedArgs{"stack": stack}
	addVisibilityArgs(grants, s.Organisation, args)
	rows, err := v.tx.Query(ctx, sqlConsumers, args)
	if err != nil {
		return nil, err
	}
	found, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (Stack, error) { return scanStack(row) })
	if err != nil {
		return nil, err
	}
	return found, v.loadStackDetails(ctx, found)
}

const sqlHiddenConsumers = `
	SELECT array(SELECT s.id FROM state_consumers c JOIN stacks s ON s.id = c.consumer
		WHERE c.stack = @stack AND (@whole OR s.project = ANY(@projects) OR s.id = ANY(@stacks)) IS NOT TRUE)`

// HiddenConsumers returns the IDs of the stacks that [View.Consumers] leaves out. Callers show only their number.
func (v *View) HiddenConsumers(ctx context.Context, who identity.Principal, stack string) (ids []string, _ error) {
	s, err := v.Stack(ctx, who, stack)
	if err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	args := pgx.NamedArgs{"stack": stack}
	addVisibilityArgs(grants, s.Organisation, args)
	err = v.tx.QueryRow(ctx, sqlHiddenConsumers, args).Scan(&ids)
	return ids, err
}

const sqlDeleteConsumers = `
	DELETE FROM state_consumers WHERE stack = @stack AND (@all OR consumer = ANY(@consumers))`

const sqlAddConsumer = `
	INSERT INTO state_consumers (organisation, stack, consumer) VALUES (@organisation, @stack, @consumer) ON CONFLICT DO NOTHING`

// PutConsumers lets stacks of the same organisation read the outputs of a stack. It adds to the existing
// consumers, or replaces them if all is set.
func (u *Update) PutConsumers(ctx context.Context, who identity.Principal, stack string, consumers []string, all bool) error {
	s, err := u.readStack(ctx, stack)
	if err != nil {
		return err
	}
	return u.guardSharing(ctx, stackCall(who, "stack:share", identity.StackAdmin, s), func() error {
		if all {
			if _, err := u.tx.Exec(ctx, sqlDeleteConsumers, pgx.NamedArgs{"stack": stack, "all": true, "consumers": []string{}}); err != nil {
				return err
			}
		}
		for _, id := range consumers {
			c, err := u.Stack(ctx, who, id)
			if err != nil {
				return err
			}
			if c.Organisation != s.Organisation {
				return notFound()
			}
			if _, err := u.tx.Exec(ctx, sqlAddConsumer, pgx.NamedArgs{"organisation": s.Organisation, "stack": stack, "consumer": id}); err != nil {
				return err
			}
		}
		return nil
	})
}

// DeleteConsumers revokes these stacks' access to a stack's outputs.
func (u *Update) DeleteConsumers(ctx context.Context, who identity.Principal, stack string, consumers []string) error {
	s, err := u.readStack(ctx, stack)
	if err != nil {
		return err
	}
	return u.guardSharing(ctx, stackCall(who, "stack:unshare", identity.StackAdmin, s), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteConsumers, pgx.NamedArgs{"stack": stack, "all": false, "consumers": consumers})
		return err
	})
}

const sqlConsumerIDs = `
	SELECT array(SELECT consumer FROM state_consumers WHERE stack = @stack ORDER BY consumer)`

// guardSharing is like guardChange, but its audit entry names the stacks that gain or lose access to the outputs.
func (u *Update) guardSharing(ctx context.Context, c call, do func() error) error {
	return u.guardTargets(ctx, c, sqlConsumerIDs, pgx.NamedArgs{"stack": c.object}, do)
}
