package postgres

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/run"
)

const sqlChangedSinceRun = `
	SELECT s.updated_at > r.created_at
		OR EXISTS (SELECT FROM state_versions WHERE stack = ANY (@stacks) AND finalized_at > r.created_at)
		OR EXISTS (SELECT FROM runs a WHERE a.stack = ANY (@stacks) AND coalesce(a.ended_at > r.created_at, true) AND jsonb_typeof(a.record->'granted') <> 'null')
	FROM runs r JOIN stacks s ON s.id = r.stack WHERE r.id = @id`

// IsRunCurrent reports whether the stack of a rollout's run still has the run's settings and policies,
// and whether nothing has written its state or those of its dependencies since.
func (s *Store) IsRunCurrent(ctx context.Context, r *Run, ofRepository []run.Policy) (current bool, _ error) {
	stacks := []string{r.Stack.ID}
	for _, upstream := range r.Rollout.Upstream {
		stacks = append(stacks, upstream.ID)
	}
	err := s.View(ctx, func(v *View) error {
		var changed bool
		if err := v.tx.QueryRow(ctx, sqlChangedSinceRun, pgx.NamedArgs{"id": r.ID, "stacks": stacks}).Scan(&changed); err != nil || changed {
			return err
		}
		stack, err := v.withStackDetails(ctx, r.Stack)
		if err != nil {
			return err
		}
		policies, err := v.effectivePolicies(ctx, stack)
		current = slices.Equal(append(policies, ofRepository...), r.Policies) && maps.Equal(stack.policyMetadata(), r.Provenance.Subject.Metadata)
		return err
	})
	return current, err
}

const sqlLastMembership = `
	SELECT r.record->'rollout' FROM repository_stacks s JOIN runs r ON r.stack = s.stack
	WHERE s.stack = @stack AND r.rollout IS NOT NULL ORDER BY r.position DESC LIMIT 1`

// FindLastMembership returns a stack's membership in its latest rollout, or nil if the stack does not belong to a
// repository.
func (s *Store) FindLastMembership(ctx context.Context, stack string) (membership *run.Membership, _ error) {
	err := s.View(ctx, func(v *View) error {
		return v.tx.QueryRow(ctx, sqlLastMembership, pgx.NamedArgs{"stack": stack}).Scan(&membership)
	})
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	return membership, err
}
