package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"
)

// sqlHasSharedStates must match every case in which sqlGrantsOfRun lets a run read the outputs of a stack other than
// its upstream stacks.
const sqlHasSharedStates = `
	SELECT EXISTS (SELECT FROM state_consumers WHERE consumer = own.id AND stack <> own.id)
		OR EXISTS (SELECT FROM stacks s WHERE s.organisation = own.organisation AND s.id <> own.id
			AND (s.settings @> '{"global-remote-state": true}' OR s.settings @> '{"project-remote-state": true}' AND s.project = own.project))
	FROM stacks own WHERE own.id = @stack`

// HasSharedStates reports whether another stack shares its state with a stack's runs.
func (s *Store) HasSharedStates(ctx context.Context, stack string) (bool, error) {
	found, err := queryRows(ctx, s, sqlHasSharedStates, pgx.NamedArgs{"stack": stack}, pgx.RowTo[bool])
	return slices.Contains(found, true), err
}
