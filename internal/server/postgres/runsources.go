package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// sqlSourceRuns selects several earlier applies of each stack, not just the last, because a targeted or failed apply
// leaves older variable values in the state.
const sqlSourceRuns = `
	SELECT earlier.id FROM unnest(@stacks::text[]) s (id), LATERAL (
		SELECT id FROM runs WHERE stack = s.id AND position < @before
			AND (jsonb_typeof(record->'granted') <> 'null' OR stack <> @own AND rollout = @rollout)
		ORDER BY position DESC LIMIT CASE WHEN s.id = @own THEN 5 ELSE 2 END) earlier`

// SourceRuns returns the IDs of the earlier runs whose variables r's plan may hold: the latest
// applies of its stack and its dependencies, and the dependencies' plans in its rollout.
func (s *Store) SourceRuns(ctx context.Context, r *Run) ([]string, error) {
	stacks, rollout := []string{r.Stack.ID}, ""
	if r.Rollout != nil {
		rollout = r.Rollout.ID
		for _, upstream := range r.Rollout.Upstream {
			stacks = append(stacks, upstream.ID)
		}
	}
	args := pgx.NamedArgs{"stacks": stacks, "own": r.Stack.ID, "before": r.Position, "rollout": rollout}
	return queryRows(ctx, s, sqlSourceRuns, args, pgx.RowTo[string])
}
