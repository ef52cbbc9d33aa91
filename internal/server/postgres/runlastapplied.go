package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

const sqlLastAppliedRun = `
	SELECT id FROM runs WHERE stack = @stack AND position < @before AND stage = 'applied' ORDER BY position DESC LIMIT 1`

// LastAppliedRun returns the ID of the stack's latest applied run before r, or "".
func (s *Store) LastAppliedRun(ctx context.Context, r *Run) (string, error) {
	ids, err := queryRows(ctx, s, sqlLastAppliedRun, pgx.NamedArgs{"stack": r.Stack.ID, "before": r.Position}, pgx.RowTo[string])
	if len(ids) == 0 {
		return "", err
	}
	return ids[0], err
}
