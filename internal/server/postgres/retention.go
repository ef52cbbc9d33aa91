package postgres

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Retention says how long to keep what newer data has replaced. Zero keeps it (docs/operations/server.md#retention).
type Retention struct{ Uploads, Runs, States time.Duration }

const sqlDeleteStates = `
	WITH deleted AS (
		UPDATE state_versions SET deleted_at = now() WHERE id IN (
			SELECT id FROM replaced_states WHERE stack = @stack AND (id = @id OR replaced_at < @before) LIMIT 1000) RETURNING *),
	released AS (
		INSERT INTO artifact_releases (kind, owner, digest) SELECT kind, stack, digest
		FROM deleted, LATERAL (VALUES ('state', artifact), ('details', details), ('json', json)) a (kind, digest) WHERE digest IS NOT NULL)
	SELECT count(*) FROM deleted`

// DeleteState deletes the content of an earlier state version.
func (u *Update) DeleteState(ctx context.Context, who identity.Principal, id string) error {
	_, s, err := u.readStateVersion(ctx, id)
	if err != nil {
		return err
	}

	return u.guardChange(ctx, stateCall(who, "state:delete", identity.StateRecover, s, id), func() error {
		var n int
		err := u.tx.QueryRow(ctx, sqlDeleteStates, pgx.NamedArgs{"stack": s.ID, "id": id, "before": nil}).Scan(&n)
		if err == nil && n == 0 {
			return problem.New(api.Conflict, "cannot delete this version: it is current, has no content, or an unfinished run needs it").
				WithHint("write a newer version, and let the stack's runs end or discard them")
		}
		return err
	})
}

// sqlExpireUploads archives a stack's old configurations, except those that a run may still use. Drift checks and
// triggered runs use the last accepted configuration. Other runs use the current one, or the newest from the stack's
// repository.
const sqlExpireUploads = `
	WITH needed AS (
		SELECT id, record #>> '{request,configuration}' AS configuration FROM runs WHERE stack = @stack AND ended_at IS NULL
		UNION (SELECT id, record #>> '{request,configuration}' FROM runs WHERE stack = @stack AND accepted ORDER BY ended_at DESC LIMIT 1)),
	newest AS (
		SELECT DISTINCT ON (creator_kind = 'server') id FROM configurations
		WHERE stack = @stack AND (promoted_at IS NOT NULL OR status = 'uploaded' AND NOT speculative AND NOT provisional)
		ORDER BY creator_kind = 'server', coalesce(promoted_at, created_at) DESC, id DESC),
	old AS (
		SELECT id, digest FROM configurations c WHERE stack = @stack AND status = 'uploaded' AND uploaded_at < @before
			AND id NOT IN (SELECT id FROM newest) AND NOT EXISTS (SELECT FROM needed WHERE configuration = c.id) LIMIT 1000),
	archived AS (UPDATE configurations SET status = 'archived', digest = NULL, size = NULL, archived_at = now() WHERE id IN (SELECT id FROM old)),
	released AS (INSERT INTO artifact_releases (kind, owner, digest) SELECT 'configuration', @stack, digest FROM old),
	unreferenced AS (
		DELETE FROM artifact_references WHERE kind = 'configuration' AND holder IN (
			SELECT id FROM runs WHERE stack = @stack AND expired AND ended_at < @before AND id NOT IN (SELECT id FROM needed)))
	SELECT count(*) FROM old`

// Statuses and guards read a stack's newest run of each kind, so a run is deleted only if the stack has a later run of
// the same kind.
const sqlDeleteRuns = `
	WITH deleted AS (DELETE FROM runs WHERE id IN (
		SELECT id FROM runs r WHERE stack = @stack AND ended_at < @before
			AND NOT EXISTS (SELECT FROM rollouts WHERE id = r.rollout)
			AND NOT EXISTS (SELECT FROM run_attempts WHERE run = r.id AND host IS NOT NULL)
			AND NOT (record->>'granted' IS NOT NULL AND coalesce(record #>> '{after,id}', '') IN (
				SELECT id FROM state_versions WHERE stack = @stack AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1))
			AND EXISTS (SELECT FROM runs later WHERE stack = @stack AND position > r.position AND ended_at > r.ended_at AND accepted >= r.accepted
				AND record #> '{request,targets}' IS NULL AND record #> '{request,exclude}' IS NULL
				AND CASE WHEN r.record->>'granted' IS NULL THEN (source, stage, operation) = (r.source, r.stage, r.operation)
					ELSE stage = 'applied' AND record #> '{request,refresh_only}' IS DISTINCT FROM 'true' AND (rollout IS NULL) = (r.rollout IS NULL) END)
		LIMIT 1000) RETURNING id),
	unreferenced AS (DELETE FROM artifact_references WHERE holder IN (SELECT id FROM deleted))
	SELECT count(*) FROM deleted`

// sqlStacksToExpire selects no stack during the pause after a restore, because the operator then needs the old data to
// compare it with the cloud.
const sqlStacksToExpire = `
	SELECT id FROM stacks WHERE NOT restore_paused()`

// ApplyRetention deletes a batch of each stack's expired data.
func (s *Store) ApplyRetention(ctx context.Context, r Retention) error {
	stacks, err := queryRows(ctx, s, sqlStacksToExpire, pgx.NamedArgs{}, pgx.RowTo[string])
	for _, id := range stacks {
		failed := s.UpdateStack(ctx, id, func(u *Update) error { return u.expireStack(ctx, id, r) })
		if failed != nil && problem.Code(failed) != api.NotFound {
			err = cmp.Or(err, failed)
		}
	}
	return err
}

func (u *Update) expireStack(ctx context.Context, id string, r Retention) error {
	s, err := u.readStack(ctx, id)
	if err != nil {
		return err
	}

	c, total := stackCall(Server(), "stack:expire", "", s), 0
	for _, each := range []struct {
		name, query string
		keep        time.Duration
	}{{"runs", sqlDeleteRuns, r.Runs}, {"uploads", sqlExpireUploads, r.Uploads}, {"states", sqlDeleteStates, r.States}} {
		if each.keep == 0 {
			continue
		}
		n, query := 0, each.query
		if err := u.tx.QueryRow(ctx, query, pgx.NamedArgs{"stack": id, "id": "", "before": u.at.Add(-each.keep)}).Scan(&n); err != nil {
			return err
		}
		c.detail[each.name], total = strconv.Itoa(n), total+n
	}

	if total > 0 {
		u.entries = append(u.entries, c.auditEntry(done))
	}
	return nil
}
