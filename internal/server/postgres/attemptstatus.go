package postgres

import (
	"context"
	"errors"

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

// An agent whose token was revoked cannot report its exit, so a pool without tokens has none online.
const sqlQueuedAttempt = `
	SELECT coalesce((SELECT name FROM agent_pools WHERE id = a.queue), ''), placement, created_at < now() - interval '30 seconds',
		(SELECT true FROM agent_pool_access WHERE pool = a.queue AND stack = a.stack) IS NOT NULL,
		EXISTS (SELECT FROM agents WHERE pool = a.queue AND status = 'active' AND seen_at > now() - interval '1 minute' AND a.placement IN ('', placement))
			AND (SELECT true FROM agent_tokens WHERE pool = a.queue LIMIT 1) IS NOT NULL,
		EXISTS (SELECT FROM agents WHERE pool = a.queue AND status = 'draining' AND seen_at > now() - interval '1 minute' AND a.placement IN ('', placement)),
		coalesce((SELECT run FROM run_attempts s WHERE status = 'running' AND queue = a.queue AND stack = a.stack AND canceled
			AND (SELECT rollout IS NOT NULL AND stage <> 'uncertain' FROM runs WHERE id = s.run) LIMIT 1), ''),
		(phase = 'apply' OR queue = 'actions') AND restore_paused()
	FROM (SELECT * FROM run_attempts WHERE run = @run OFFSET 0) a WHERE status = 'queued'`

// explainWait says why no executor can take a run's queued attempt, or returns "". It sets r.AwaitsResume.
func (v *View) explainWait(ctx context.Context, r *Run) (string, error) {
	var pool, placement, stopping string
	var late, allowed, online, draining, restored bool
	switch err := v.tx.QueryRow(ctx, sqlQueuedAttempt, pgx.NamedArgs{"run": r.ID}).Scan(&pool, &placement, &late, &allowed, &online, &draining, &stopping, &restored); {
	case errors.Is(err, pgx.ErrNoRows):
	case err != nil:
		return "", err
	case restored:
		r.AwaitsResume = true
		return RestoredNotice, nil
	case stopping != "":
		return "run " + stopping + " of this stack is still stopping", nil
	case pool == "" && late && placement != "":
		return "the run needs a free sandbox on " + placement + ", where it was planned", nil
	case pool == "":
	case !allowed:
		return "agent pool " + pool + " no longer allows this stack; allow it or cancel the run", nil
	case !online && draining:
		return "the agents of pool " + pool + " are stopping or short of disk space; see their logs", nil
	case !online && placement != "":
		return "no " + placement + " agent of pool " + pool + " is online; start one with: assize agent", nil
	case !online:
		return "no agent of pool " + pool + " is online; start one with: assize agent", nil
	case late:
		return "no agent of pool " + pool + " has taken the run yet; if all are busy, add one with: assize agent", nil
	}
	return "", nil
}

const sqlAwaitsRunner = `
	SELECT status = 'running' AND session_digest IS NULL FROM run_attempts WHERE id = @id`

// AwaitsRunner reports whether an attempt is claimed and its runner has yet to connect.
func (s *Store) AwaitsRunner(ctx context.Context, id string) (bool, error) {
	found, err := queryRows(ctx, s, sqlAwaitsRunner, pgx.NamedArgs{"id": id}, pgx.RowTo[bool])
	return len(found) > 0 && found[0], err
}
