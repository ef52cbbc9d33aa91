package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// sqlInitialised reads the initialised column through to_jsonb, so that it also works on older schemas that lack the
// column.
const sqlInitialised = `
	SELECT EXISTS (SELECT FROM installation i WHERE to_jsonb(i) ->> 'initialised' IS DISTINCT FROM 'false')`

// Initialised reports whether a server has completed its first start on this database.
func (s *Store) Initialised(ctx context.Context) (done bool, err error) {
	err = s.View(ctx, func(v *View) error { return v.tx.QueryRow(ctx, sqlInitialised).Scan(&done) })
	return done, err
}

const sqlInitialise = `
	UPDATE installation SET initialised = true WHERE NOT initialised`

// Initialise runs finish and records the first start in one transaction. It does nothing,
// and returns false, if any replica has already done so.
func (s *Store) Initialise(ctx context.Context, finish func(*Update) error) (first bool, err error) {
	err = s.Update(ctx, func(u *Update) error {
		tag, err := u.tx.Exec(ctx, sqlInitialise)
		if first = err == nil && tag.RowsAffected() == 1; !first {
			return err
		}
		return finish(u)
	})
	return first, err
}

const sqlRecentStates = `
	SELECT 'state', s.id, v.artifact FROM stacks s, LATERAL (
		SELECT artifact, finalized_at FROM state_versions WHERE stack = s.id AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1) v
	ORDER BY v.finalized_at DESC LIMIT 16`

// RecentStates returns the current states of the most recently written stacks.
func (s *Store) RecentStates(ctx context.Context) (states []Reference, err error) {
	err = s.View(ctx, func(v *View) error {
		rows, err := v.tx.Query(ctx, sqlRecentStates)
		if err == nil {
			states, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Reference])
		}
		return err
	})
	return states, err
}
