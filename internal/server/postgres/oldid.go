package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

const sqlShortenableIDs = `
	SELECT id FROM stacks UNION ALL SELECT id FROM variable_sets UNION ALL SELECT id FROM deposits WHERE kind = 'pset'`

// ShortenableIDs returns the IDs of all stacks, variable sets and /api/v2 policy sets.
func (s *Store) ShortenableIDs(ctx context.Context) ([]string, error) {
	return queryRows(ctx, s, sqlShortenableIDs, nil, pgx.RowTo[string])
}
