package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

const sqlRunAttempts = `
	SELECT id, phase, status, outcome, CASE WHEN queue = 'actions' THEN queue ELSE ran_on END, agent, sandbox, server_version, runner_version,
		created_at, started_at, opened_at, granted_at, cleaned_at FROM run_attempts WHERE run = @run ORDER BY created_at`

// RunAttempts returns a run's attempts, oldest first.
func (v *View) RunAttempts(ctx context.Context, who identity.Principal, id string) ([]v1.Attempt, error) {
	r, err := v.loadRun(ctx, who, id)
	if err == nil {
		err = v.permitRun(ctx, runCall(who, "run:read", identity.RunRead, r))
	}
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlRunAttempts, pgx.NamedArgs{"run": id})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[v1.Attempt])
}

const sqlAwaitsRunner = `
	SELECT status = 'running' AND session_digest IS NULL FROM run_attempts WHERE id = @id`

// AwaitsRunner reports whether an attempt is claimed and its runner has yet to connect.
func (s *Store) AwaitsRunner(ctx context.Context, id string) (bool, error) {
	found, err := queryRows(ctx, s, sqlAwaitsRunner, pgx.NamedArgs{"id": id}, pgx.RowTo[bool])
	return len(found) > 0 && found[0], err
}
