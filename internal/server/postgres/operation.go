package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A run whose apply has an unknown outcome counts as live, because its runner may only have lost its connection.
const sqlLiveRun = `
	SELECT id FROM runs r WHERE stack = @stack AND ended_at IS NULL AND id <> @except AND (stage IN ('applying', 'uncertain')
		OR EXISTS (SELECT FROM run_attempts WHERE run = r.id AND status = 'running' AND phase IN ('plan', 'apply')))
	ORDER BY position LIMIT 1`

// LiveRun returns the ID of a run other than except that may hold the lock of a stack's
// own backend, or "".
func (s *Store) LiveRun(ctx context.Context, stack, except string) (string, error) {
	found, err := queryRows(ctx, s, sqlLiveRun, pgx.NamedArgs{"stack": stack, "except": except}, pgx.RowTo[string])
	if len(found) == 0 {
		return "", err
	}
	return found[0], err
}

// LinkedUser returns the user who signs in as subject at an issuer. The ID is "" if there is none.
func (s *Store) LinkedUser(ctx context.Context, issuer, subject string) (identity.Principal, error) {
	found, err := queryRows(ctx, s, sqlSignedIn, pgx.NamedArgs{"issuer": issuer, "subject": subject}, pgx.RowToStructByPos[struct{ ID, Name string }])
	if len(found) == 0 {
		return identity.Principal{}, err
	}
	return identity.Principal{Kind: identity.Person, ID: found[0].ID, Name: found[0].Name}, err
}
