package postgres

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Dispatch assigns attempts to one GitHub Actions workflow run. As for an [Attempt], the methods of [Store] that
// handle a dispatch take no principal.
type Dispatch struct {
	ID          string
	Repository  string
	Commit      string
	Mode        string // plan, apply or drift
	Wave        int
	Environment string
	Ref         string // ref of the default branch when the dispatch was sent
	Sent        bool
	WorkflowRun int64 // ID of the GitHub workflow run; 0 until one is bound to the dispatch
	Created     time.Time
}

func (s *Store) executeStatement(ctx context.Context, query string, args pgx.NamedArgs) (changed bool, err error) {
	tag, err := s.pool.Exec(ctx, query, cachedArgs(args))
	return tag.RowsAffected() > 0, translateError(err)
}

// sqlCreateDispatch dispatches a group of attempts once no attempt has joined the group for a second. A dispatch has at
// most 256 attempts, the limit of a job matrix. A policy attempt, and a plan or check that follows a successful
// attempt, is left to the job that planned, unless that job does not claim it within a minute. As in sqlClaimAttempt, a
// stack's attempts wait while one of its runs is stopping.
const sqlCreateDispatch = `
	WITH queued AS (
		SELECT a.id, a.created_at, r.rollout, record #>> '{request,repository}' AS repository, record #>> '{request,commit}' AS commit, mode,
			(record #>> '{rollout,wave}')::int AS wave,
			coalesce(CASE WHEN mode = 'apply' THEN nullif(record #>> '{rollout,environment}', '') END, 'default') AS environment
		FROM run_attempts a JOIN runs r ON r.id = a.run,
			LATERAL (SELECT CASE WHEN phase = 'apply' THEN 'apply' ELSE record #>> '{rollout,mode}' END AS mode) m
		WHERE status = 'queued' AND dispatch IS NULL AND queue = 'actions' AND NOT restore_paused()
			AND NOT launch_blocked(a.organisation, a.stack, phase)
			AND (phase = 'apply' OR a.created_at < now() - interval '1 minute' OR phase <> 'policy'
				AND (SELECT outcome FROM run_attempts WHERE run = a.run AND id <> a.id ORDER BY created_at DESC LIMIT 1) IS DISTINCT FROM 'succeeded')
			AND (phase = 'policy' OR a.stack <> ALL (array(SELECT stack FROM run_attempts s WHERE status = 'running' AND queue = 'actions' AND canceled
				AND (SELECT stage <> 'uncertain' FROM runs WHERE id = s.run))))
		FOR UPDATE OF a SKIP LOCKED),
	chosen AS (
		SELECT repository, commit, mode, wave, environment, (array_agg(id ORDER BY created_at))[1:256] AS attempts
		FROM queued GROUP BY rollout, repository, commit, mode, wave, environment
		HAVING max(created_at) < now() - interval '1 second' ORDER BY min(created_at) LIMIT 1),
	created AS (
		INSERT INTO dispatches (id, repository, commit, mode, wave, environment) SELECT @id, repository, commit, mode, wave, environment FROM chosen)
	UPDATE run_attempts SET dispatch = @id WHERE id IN (SELECT unnest(attempts) FROM chosen)`

// CreateDispatches groups queued attempts by rollout, mode, wave and environment.
func (s *Store) CreateDispatches(ctx context.Context) (err error) {
	for more := true; more && err == nil; {
		more, err = s.executeStatement(ctx, sqlCreateDispatch, pgx.NamedArgs{"id": newID("dsp_")})
	}
	return err
}

const sqlLeaseDispatches = `
	UPDATE dispatches SET due_at = now() + make_interval(secs => @lease) WHERE id IN (
		SELECT id FROM dispatches WHERE due_at <= now() AND NOT restore_paused() AND id IN (SELECT dispatch FROM run_attempts WHERE status <> 'ended' AND run IS NOT NULL)
		ORDER BY due_at LIMIT 8 FOR NO KEY UPDATE SKIP LOCKED)
	RETURNING id, repository, commit, mode, wave, environment, ref, sent, coalesce(workflow_run, 0), created_at`

// LeaseDispatches returns a batch of due dispatches that have unfinished attempts.
func (s *Store) LeaseDispatches(ctx context.Context, lease time.Duration) ([]Dispatch, error) {
	return queryRows(ctx, s, sqlLeaseDispatches, pgx.NamedArgs{"lease": lease.Seconds()}, pgx.RowToStructByPos[Dispatch])
}

const sqlScheduleDispatch = `
	UPDATE dispatches SET due_at = now() + make_interval(secs => @delay) WHERE id = @id`

// ScheduleDispatch ends a lease and makes the dispatch due after a delay.
func (s *Store) ScheduleDispatch(ctx context.Context, id string, delay time.Duration) error {
	_, err := s.executeStatement(ctx, sqlScheduleDispatch, pgx.NamedArgs{"id": id, "delay": delay.Seconds()})
	return err
}

const sqlSaveDispatch = `
	UPDATE dispatches d SET ref = @ref, sent = @sent, workflow_run = nullif(@workflow::bigint, 0) WHERE id = @id AND workflow_run IS NULL
		AND NOT EXISTS (SELECT FROM dispatches WHERE repository = d.repository AND workflow_run = @workflow)`

// SaveDispatch stores a dispatch's Ref, Sent and WorkflowRun. It does nothing if the dispatch is already bound to a
// workflow run, or the workflow run to a dispatch.
func (s *Store) SaveDispatch(ctx context.Context, d Dispatch) error {
	_, err := s.executeStatement(ctx, sqlSaveDispatch, pgx.NamedArgs{"id": d.ID, "ref": d.Ref, "sent": d.Sent, "workflow": d.WorkflowRun})
	return err
}

const sqlFindDispatches = `
	SELECT id, repository, commit, mode, wave, environment, ref, sent, coalesce(workflow_run, 0), created_at FROM dispatches
	WHERE id = ANY (array(SELECT dispatch FROM run_attempts WHERE run = @id) || @id::text) ORDER BY created_at DESC`

// FindDispatches returns the dispatch with the given ID. If id is the ID of a run, it returns that run's dispatches,
// newest first.
func (s *Store) FindDispatches(ctx context.Context, id string) ([]Dispatch, error) {
	return queryRows(ctx, s, sqlFindDispatches, pgx.NamedArgs{"id": id}, pgx.RowToStructByPos[Dispatch])
}

const sqlDispatchJobs = `
	SELECT run, record #>> '{rollout,key}', environment FROM dispatches d JOIN run_attempts a ON a.dispatch = d.id JOIN runs r ON r.id = a.run
	WHERE d.id = @id AND status = 'queued' ORDER BY 2`

// DispatchJobs returns the runs that are still waiting for a job of the dispatch.
func (s *Store) DispatchJobs(ctx context.Context, id string) ([]attempt.Job, error) {
	return queryRows(ctx, s, sqlDispatchJobs, pgx.NamedArgs{"id": id}, pgx.RowToStructByPos[attempt.Job])
}

const sqlClaimForJob = `
	UPDATE run_attempts a SET status = 'running', dispatch = @dispatch, check_run = @job, bootstrap_digest = @digest,
		started_at = now(), seen_at = now(), deadline = coalesce(deadline, now() + make_interval(secs => @timeout))
	WHERE run = @run AND (status = 'queued' AND NOT launch_blocked(organisation, stack, phase) OR status = 'running' AND bootstrap_digest = @digest)
		AND (dispatch = @dispatch OR dispatch IS NULL AND @job <> '' AND (phase = 'policy' OR phase <> 'apply'
				AND (SELECT outcome FROM run_attempts WHERE run = a.run AND id <> a.id ORDER BY created_at DESC LIMIT 1) = 'succeeded')
			AND EXISTS (SELECT FROM run_attempts WHERE run = a.run AND dispatch = @dispatch AND check_run = @job))`

// ClaimForJob starts a run's attempt in a job of its dispatch, and reports whether it did.
func (s *Store) ClaimForJob(ctx context.Context, dispatch, checkRun string, claim attempt.Claim, timeout time.Duration) (bool, error) {
	return s.executeStatement(ctx, sqlClaimForJob, pgx.NamedArgs{"dispatch": dispatch, "job": checkRun, "run": claim.Run, "digest": claim.Digest, "timeout": timeout.Seconds()})
}

// sqlFailDispatch returns a dispatch's paused attempts to the queue. It marks the attempts that are about to be failed
// as running, so that no job can claim them, and AbandonSilentAttempts ends them if the server crashes first.
const sqlFailDispatch = `
	WITH paused AS (UPDATE run_attempts SET dispatch = NULL WHERE dispatch = @id AND status = 'queued' AND launch_blocked(organisation, stack, phase))
	UPDATE run_attempts SET status = 'running', seen_at = now(), started_at = coalesce(started_at, now()), deadline = coalesce(deadline, now())
	WHERE dispatch = @id AND run IS NOT NULL AND (status = 'queued' AND NOT launch_blocked(organisation, stack, phase) OR status = 'running' AND @running)
	RETURNING id, run, organisation, stack, phase, false, canceled, true, created_at, started_at, deadline`

// FailDispatch fails a dispatch's queued attempts, and optionally its running ones. An
// apply that was granted becomes uncertain.
func (s *Store) FailDispatch(ctx context.Context, id string, running bool, reason string) error {
	all, err := s.queryAttempts(ctx, sqlFailDispatch, pgx.NamedArgs{"id": id, "running": running})
	for _, a := range all {
		_, failed := s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
			u.tx.queueStatement(sqlEndAttempt, pgx.NamedArgs{"id": a.ID})
			if r.Granted == nil {
				r.LoseAttempt(by, run.OutcomeFailed, reason)
			} else if r.Stage != run.StageUncertain {
				r.LoseAttempt(by, run.OutcomeUncertain, reason)
			}
			return nil
		})
		if !errors.Is(failed, ErrAttemptOver) {
			err = cmp.Or(err, failed)
		}
	}
	return err
}

const sqlUseJobToken = `
	INSERT INTO used_job_tokens (id) VALUES (@id) ON CONFLICT DO NOTHING`

// UseJobToken records the ID of an OIDC token and reports whether this is its first use.
func (s *Store) UseJobToken(ctx context.Context, id string) (bool, error) {
	return s.executeStatement(ctx, sqlUseJobToken, pgx.NamedArgs{"id": id})
}

// sqlPruneDispatches keeps a dispatch for 35 days, after which GitHub cancels its workflow run.
const sqlPruneDispatches = `
	WITH tokens AS (DELETE FROM used_job_tokens WHERE used_at < now() - interval '1 day')
	DELETE FROM dispatches WHERE created_at < now() - interval '35 days'`

// PruneDispatches deletes the records of expired tokens and workflow runs.
func (s *Store) PruneDispatches(ctx context.Context) error {
	_, err := s.executeStatement(ctx, sqlPruneDispatches, nil)
	return err
}
