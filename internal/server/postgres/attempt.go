package postgres

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// An Attempt is one try of one phase of a run, in one sandbox. Its methods on [Store]
// take no principal: executors are part of the server, and runners have authenticated.
type Attempt struct {
	ID           string
	Run          string // the run's ID; "" once the run is deleted
	Organisation string
	Stack        string
	Phase        run.Phase
	Ended        bool
	Canceled     bool
	Leased       bool
	Queued       time.Time
	Started      time.Time
	Deadline     time.Time
	// Outcome is the outcome that the runner reports. It is stored with the next change that the attempt makes to its
	// run.
	Outcome run.Outcome `db:"-"`
}

// ErrAttemptOver is the cause of errors about an attempt that is no longer running.
var ErrAttemptOver = errors.New("attempt is over")

func attemptOver() error {
	return withCause(problem.New(api.Unauthenticated, "invalid token: the run's attempt is over"), ErrAttemptOver)
}

func (s *Store) queryAttempts(ctx context.Context, query string, args pgx.NamedArgs) ([]Attempt, error) {
	return queryRows(ctx, s, query, args, pgx.RowToStructByPos[Attempt])
}

// queryRows runs one statement outside any transaction, unaudited.
func queryRows[T any](ctx context.Context, s *Store, query string, args pgx.NamedArgs, scan pgx.RowToFunc[T]) ([]T, error) {
	rows, err := s.pool.Query(ctx, query, cachedArgs(args))
	if err != nil {
		return nil, translateError(err)
	}
	all, err := pgx.CollectRows(rows, scan)
	return all, translateError(err)
}

func (s *Store) runningAttempt(ctx context.Context, query string, args pgx.NamedArgs) (Attempt, error) {
	found, err := s.queryAttempts(ctx, query, args)
	if err != nil || len(found) == 0 || found[0].Ended {
		return Attempt{}, cmp.Or(err, attemptOver())
	}
	return found[0], nil
}

var serverBuild = sync.OnceValue(executable.Build)

// sqlOpenAttempt compares the status with IS NOT DISTINCT FROM. With status = 'running', the planner could scan the
// partial index of running attempts instead of looking up the key.
const sqlOpenAttempt = `
	UPDATE run_attempts SET session_digest = @session, tool_digest = CASE WHEN phase IN ('plan', 'apply') THEN @tool END,
		opened_at = coalesce(opened_at, now()), runner_version = @version, server_version = @build
	WHERE bootstrap_digest = @digest AND status IS NOT DISTINCT FROM 'running' AND run IS NOT NULL
		AND coalesce(session_digest, @session) = @session AND coalesce(tool_digest, @tool) = @tool
	RETURNING id, run, organisation, stack, phase, false, canceled, true, created_at, started_at, deadline`

// OpenSession binds an attempt to the first runner that shows its bootstrap token.
func (s *Store) OpenSession(ctx context.Context, bootstrap identity.Token, session attempt.Session) (Attempt, error) {
	return s.runningAttempt(ctx, sqlOpenAttempt, pgx.NamedArgs{"digest": bootstrap.Digest(), "session": session.Digest, "tool": session.ToolDigest, "version": session.Version, "build": serverBuild()})
}

// sqlRecordHeartbeat skips the write if a heartbeat is recent, because a runner's first requests arrive together. The
// commit does not wait for the disk: if a crash loses the heartbeat, the next request records it again.
const sqlRecordHeartbeat = `
	UPDATE run_attempts SET seen_at = now(), bootstrap_digest = NULL
	WHERE id = @id AND (bootstrap_digest IS NOT NULL OR seen_at < now() - interval '10 seconds')
	RETURNING set_config('synchronous_commit', 'off', true)`

// sqlSessionAttempt reads an attempt and reports whether its heartbeat is due. The write is a separate statement,
// because most requests need none, and an UPDATE has a cost even if it matches no row.
const sqlSessionAttempt = `
	SELECT id, run, organisation, stack, phase, status = 'ended', canceled, true, created_at, started_at, deadline,
		(bootstrap_digest IS NOT NULL OR seen_at < now() - interval '10 seconds') IS TRUE
	FROM run_attempts WHERE session_digest = @digest AND run IS NOT NULL AND deadline > now() - interval '10 minutes'`

// AuthenticateSession returns the running attempt of a session token. It counts as a
// heartbeat and revokes the bootstrap token.
func (s *Store) AuthenticateSession(ctx context.Context, token identity.Token) (Attempt, error) {
	type row struct {
		Attempt
		Due bool
	}
	found, err := queryRows(ctx, s, sqlSessionAttempt, pgx.NamedArgs{"digest": token.Digest()}, pgx.RowToStructByPos[row])
	if len(found) > 0 && found[0].Due {
		_, err = s.executeStatement(ctx, sqlRecordHeartbeat, pgx.NamedArgs{"id": found[0].ID})
	}
	if err != nil || len(found) == 0 || found[0].Ended {
		return Attempt{}, cmp.Or(err, attemptOver())
	}
	return found[0].Attempt, nil
}

const sqlToolAttempt = `
	SELECT id, run, organisation, stack, phase, status = 'ended', canceled, true, created_at, started_at, deadline
	FROM run_attempts WHERE tool_digest = @digest AND run IS NOT NULL AND deadline > now() - interval '10 minutes'`

// AuthenticateTool returns the principal of the run whose tofu or terraform process was given the token.
func (s *Store) AuthenticateTool(ctx context.Context, token identity.Token) (identity.Principal, error) {
	a, err := s.runningAttempt(ctx, sqlToolAttempt, pgx.NamedArgs{"digest": token.Digest()})
	if err != nil {
		return identity.Principal{}, err
	}
	return runnerOf(a.Run, a.Organisation), nil
}

const sqlLockAttempt = `
	SELECT coalesce((SELECT status = 'running' AND run IS NOT NULL FROM run_attempts WHERE id = @id FOR UPDATE), false)`

const sqlEndAttempt = `
	UPDATE run_attempts SET status = 'ended' WHERE id = @id`

// sqlRecordOutcome locks the attempt as sqlLockAttempt does. If the attempt is over, the transaction is rolled back, so
// the outcome is not stored.
const sqlRecordOutcome = `
	WITH a AS (UPDATE run_attempts SET outcome = left(@outcome, 20) WHERE id = @id RETURNING status = 'running' AND run IS NOT NULL AS running)
	SELECT coalesce((SELECT running FROM a), false)`

// endAttempt ends an attempt even if its run stays in the same phase.
func (u *Update) endAttempt(r *Run, a Attempt) {
	u.tx.queueStatement(sqlEndAttempt, pgx.NamedArgs{"id": a.ID})
	r.synced = nil
}

// inAttempt changes a run if the attempt is still its running one. This fences runners
// that have been replaced or canceled.
func (s *Store) inAttempt(ctx context.Context, a Attempt, change func(*Update, *Run, run.Actor) error) (r *Run, err error) {
	err = s.UpdateStack(ctx, a.Stack, func(u *Update) error {
		running := true // set by a query that is sent together with the read of the run
		if a.Outcome == "" {
			u.tx.queueStatement(sqlLockAttempt, pgx.NamedArgs{"id": a.ID})
		} else {
			u.tx.queueStatement(sqlRecordOutcome, pgx.NamedArgs{"id": a.ID, "outcome": string(a.Outcome)})
		}
		u.tx.lastUnsent().QueryRow(func(row pgx.Row) error { return row.Scan(&running) })
		r, err = u.loadRun(ctx, Server(), a.Run)
		if !running {
			return attemptOver()
		} else if err != nil {
			return err
		}
		if err := change(u, r, u.runActor(Server(), r)); err != nil {
			return err
		}
		return u.saveRun(ctx, r)
	})
	return r, err
}

// AttemptRun returns an attempt's run, without the approvers of its conditions.
func (s *Store) AttemptRun(ctx context.Context, a Attempt) (*Run, error) {
	found, err := queryRows(ctx, s, sqlRunsByID, pgx.NamedArgs{"ids": []string{a.Run}}, scanRun)
	if err != nil || len(found) == 0 {
		return nil, cmp.Or(err, attemptOver())
	}
	return found[0], nil
}

const sqlAttemptFile = `
	SELECT coalesce(record->'files'->>@file::text, ''), rollout IS NOT NULL FROM runs WHERE id = @run`

// AttemptFile is [Run.Artifact] for an attempt's run, without the cost of decoding the run.
func (s *Store) AttemptFile(ctx context.Context, a Attempt, f run.File) (Reference, error) {
	var digest string
	var inRollout bool
	err := s.pool.QueryRow(ctx, sqlAttemptFile, cachedArgs{"run": a.Run, "file": string(f)}).Scan(&digest, &inRollout)
	if err == nil && digest == "" {
		err = problem.New(api.NotFound, "run %s has no %s", a.Run, f)
	}
	return runArtifact(Stack{ID: a.Stack, Organisation: a.Organisation}, inRollout, f, digest), translateError(err)
}

// ChangeAttempt makes a transition on behalf of a running attempt.
func (s *Store) ChangeAttempt(ctx context.Context, a Attempt, change RunChange) (*Run, error) {
	return s.inAttempt(ctx, a, func(_ *Update, r *Run, by run.Actor) error { return change(r, by) })
}

// AdvanceAttempt ends an attempt, applies change to its run, and queues the run's next attempt, even if the phase stays
// the same.
func (s *Store) AdvanceAttempt(ctx context.Context, a Attempt, change func(*Run) error) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, _ run.Actor) error {
		u.endAttempt(r, a)
		return change(r)
	})
	return err
}

const sqlRecordGrant = `
	UPDATE run_attempts SET granted_at = now() WHERE id = @id`

// GrantApply lets an attempt start its apply if the gate and the operator's pauses allow it. If either refuses, the
// attempt ends and the run's Granted stays nil. Once Granted is set, the run gets no further attempt.
func (s *Store) GrantApply(ctx context.Context, a Attempt) (*Run, error) {
	return s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
		if r.Granted != nil {
			return nil
		}
		if err := u.checkLaunch(ctx, r.Stack, run.PhaseApply); problem.Code(err) == api.Refused {
			u.endAttempt(r, a)
			return nil
		} else if err != nil {
			return err
		}
		l, err := u.readLock(ctx, a.Stack)
		if err != nil || l == nil || l.ID != r.Lock {
			r.EndAttempt(by, run.OutcomeFailed, problem.Notice{Message: "the run no longer holds the stack's lock", Hint: "start a new run"})
			return err
		}
		err = r.GrantApply(by, r.Now)
		if r.Granted != nil {
			u.tx.queueStatement(sqlRecordGrant, pgx.NamedArgs{"id": a.ID})
			if r.Rollout != nil && err == nil {
				err = u.markApplied(ctx, r)
			}
		}
		return err
	})
}

// EndAttempt records an outcome as [run.Remote.EndAttempt] does.
func (s *Store) EndAttempt(ctx context.Context, a Attempt, outcome run.Outcome, reason problem.Notice, report diagnostic.Report) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
		u.endAttempt(r, a)
		r.RecordReport(report)
		if r.Granted != nil {
			r.After = r.Now.State
			if d, err := u.readWriteContext(ctx, Server(), a.Stack); err != nil || !d.pending.IsZero() {
				r.EndAttempt(by, run.OutcomeUncertain, problem.Notice{Message: "the last state upload did not finish"})
				return err
			}
		}
		r.EndAttempt(by, outcome, reason)
		if r.Rollout != nil && r.Granted != nil {
			u.settleApplied(r)
		}
		return nil
	})
	return err
}

// LoseAttempt ends an attempt whose runner stopped without a result. A permanent failure
// is not retried. A granted apply always becomes uncertain.
func (s *Store) LoseAttempt(ctx context.Context, a Attempt, permanent bool, reason string) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
		u.endAttempt(r, a)
		outcome := run.OutcomeUncertain
		if r.Granted != nil {
			r.After = r.Now.State
		} else if permanent {
			outcome = run.OutcomeFailed
		}
		r.LoseAttempt(by, outcome, reason)
		return nil
	})
	return err
}
