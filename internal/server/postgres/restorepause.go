package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RestoredNotice gives the cause of the pause after a restore, and the next step.
const RestoredNotice = wait.RestoredCause + "; " + wait.RestoredHint

const sqlPauseRestored = `
	INSERT INTO launch_controls AS c (singleton, pause_runs, pause_applies, only_stacks, suspended, reason, restored, backup_at, restore_ids)
	VALUES (true, false, false, '{}', '{}', '', true, @backup, array_remove(ARRAY[@id::text], ''))
	ON CONFLICT (singleton) DO UPDATE SET restored = true, backup_at = excluded.backup_at, restore_ids = c.restore_ids || excluded.restore_ids
	WHERE @id <> ALL (c.restore_ids)`

// sqlWithdrawConsent withdraws the approvals, automatic applies and queued apply or unlock commands of a restored
// database, because the lost server may already have acted on them. A run keeps its approvals in its history.
const sqlWithdrawConsent = `
	WITH runs AS (
		UPDATE runs SET record = jsonb_set(record, '{request,after_restore}', 'true') || '{"approvals": [], "auto_apply": false}'
		WHERE ended_at IS NULL AND record->>'granted' IS NULL),
	triggers AS (UPDATE river_job SET args = args || '{"AfterRestore": true}' WHERE kind = 'run_trigger' AND finalized_at IS NULL),
	links AS (UPDATE vcs_links SET progress = progress || '{"restored": true}', revision = revision + 1 WHERE stack IS NOT NULL)
	UPDATE rollout_subjects SET hinted = true, commands = jsonb_path_query_array(commands, '$[*] ? (@.verb != "apply" && @.verb != "unlock")')
	WHERE commands <> '[]' OR coalesce(leased_until, due_at) IS NOT NULL`

// An execer is a transaction, with or without a pipeline.
type execer interface {
	Exec(context.Context, string, ...any) (pgconn.CommandTag, error)
}

// pauseRestored starts the pause, unless one has been started with the same non-empty id.
func pauseRestored(ctx context.Context, tx execer, id string, backup *time.Time) error {
	tag, err := tx.Exec(ctx, sqlPauseRestored, pgx.NamedArgs{"id": id, "backup": backup})
	if err != nil || tag.RowsAffected() == 0 {
		return err
	}

	_, err = tx.Exec(ctx, sqlWithdrawConsent)
	return err
}

// PauseRestored pauses a migrated database that other tools have restored. It acts once for
// each id, so that a replica that starts later does not undo the operator's resume.
func PauseRestored(ctx context.Context, url, id string) error {
	return runBulk(ctx, url, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error { return pauseRestored(ctx, tx, id, nil) })
}

const sqlResumeRestored = `
	UPDATE launch_controls SET restored = false, resumed_at = now() WHERE restored`

// sqlWakeRestored makes pull requests and branches due for reconciliation at once. Every open pull request and followed
// branch has a due time, which may be far off. An idle branch has no due time, but is woken too, because the lost
// server may have changed its status.
const sqlWakeRestored = `
	UPDATE rollout_subjects SET due_at = now() WHERE due_at > now() OR split_part(name, '/', 1) = 'push'`

// resumeRestored ends the pause, if there is one. The caller has checked the permission.
func (u *Update) resumeRestored(ctx context.Context, who identity.Principal) error {
	tag, err := u.tx.Exec(ctx, sqlResumeRestored)
	if err != nil || tag.RowsAffected() == 0 {
		return err
	}

	u.tx.queueStatement(sqlWakeRestored, pgx.NamedArgs{})
	u.notifyListeners(SubjectsTopic)
	u.entries = append(u.entries, call{who: who, action: "site:resume_restored"}.auditEntry(done))
	return nil
}

const sqlRestorePaused = `
	SELECT restore_paused()`

func (v *View) isRestorePaused(ctx context.Context) (paused bool, err error) {
	err = v.tx.QueryRow(ctx, sqlRestorePaused).Scan(&paused)
	return paused, err
}

func (v *View) checkResumed(ctx context.Context) error {
	if paused, err := v.isRestorePaused(ctx); err != nil || !paused {
		return err
	}
	return problem.New(api.Refused, wait.RestoredCause).WithHint(wait.RestoredHint)
}

// CheckResumed returns a refusal during the pause after a restore.
func (s *Store) CheckResumed(ctx context.Context) error {
	return s.Lookup(ctx, func(v *View) error { return v.checkResumed(ctx) })
}

// sqlRestoreStatus selects the backup's time and the unfinished runs to review after a restore. It includes the saved
// plans of a branch's rollout, because they hold merged changes that a comment or the API may have applied since the
// backup.
const sqlRestoreStatus = `
	SELECT backup_at, array(
		SELECT jsonb_build_object('id', r.id, 'stack', o.name || '/' || s.name, 'status', r.stage)
		FROM runs r JOIN stacks s ON s.id = r.stack JOIN organisations o ON o.id = r.organisation
		WHERE r.ended_at IS NULL AND (r.waiting OR r.record->>'lock' <> '' OR r.rollout IS NOT NULL AND r.operation = 'save_plan' AND NOT r.record->'rollout' ? 'pull_request')
		ORDER BY r.position LIMIT 1000)
	FROM launch_controls WHERE restored`

// RestoreStatus returns the status of the pause after a restore and the runs that it affects, but not the repositories.
// The caller must be a site administrator.
func (v *View) RestoreStatus(ctx context.Context, who identity.Principal) (status v1.Restore, _ error) {
	if err := v.permitSite(ctx, call{who: who, action: "site:read_restore"}); err != nil {
		return status, err
	}

	var backup *time.Time
	err := v.tx.QueryRow(ctx, sqlRestoreStatus).Scan(&backup, &status.Runs)
	if errors.Is(err, pgx.ErrNoRows) {
		return status, nil
	}

	status.Paused = true
	if backup != nil {
		status.BackupTime = backup.UTC()
	}
	return status, err
}

// A FollowedRepository is a connected repository, with the state that its repository-level reconciliation (a [Subject])
// has stored.
type FollowedRepository struct {
	ID, Name     string
	Organisation string // name, not ID
	Record       json.RawMessage
}

const sqlFollowedRepositories = `
	SELECT r.id, r.name, o.name, coalesce(s.record, '{}') FROM repositories r JOIN organisations o ON o.id = r.organisation
		LEFT JOIN rollout_subjects s ON s.repository = r.id AND s.name = ''
	WHERE lower(@name) IN ('', lower(r.name)) ORDER BY o.name, r.name`

// FollowedRepositories returns the repositories of all organisations, or only those with a name.
func (s *Store) FollowedRepositories(ctx context.Context, name string) ([]FollowedRepository, error) {
	return queryRows(ctx, s, sqlFollowedRepositories, pgx.NamedArgs{"name": name}, pgx.RowToStructByPos[FollowedRepository])
}
