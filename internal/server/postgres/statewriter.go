package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
)

const sqlStateWriter = `
	SELECT record #>> '{tool,name}' FROM runs
	WHERE stack = @stack AND ended_at >= @written AND record #>> '{after,id}' = @state AND record #>> '{before,id}' <> @state LIMIT 1`

// StateWriter returns a stack's current state, or nil, and the tool of the run that wrote
// it, or "".
func (s *Store) StateWriter(ctx context.Context, stack string) (version *StateVersion, tool string, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		if version, err = v.current(ctx, stack); err != nil || version == nil {
			return err
		}
		err := v.tx.QueryRow(ctx, sqlStateWriter, pgx.NamedArgs{"stack": stack, "state": version.ID, "written": version.Finalized}).Scan(&tool)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		}
		return err
	})
	return version, tool, err
}
