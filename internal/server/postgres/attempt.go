package postgres

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
)

// An Attempt is one try of one phase of a run, in one sandbox. Its methods on [Store]
// take no principal: executors are part of the server, and runners have authenticated.
type Attempt struct {
	ID           string
	Run          string // "" once the run is deleted
	Organisation string
	Stack        string
	Phase        run.Phase
	Ended        bool
	Canceled     bool
	Leased       bool
	Queued       time.Time
	Started      time.Time
	Deadline     time.Time
	// Preserve keeps the sandbox of an uncertain apply until the run is recovered.
	Preserve bool
}

// ErrAttemptOver is the cause of errors about an attempt that is no longer running.
var ErrAttemptOver = errors.New("attempt is over")

func attemptOver() error {
	return caused(problem.New(api.Unauthenticated, "invalid token: the run's attempt is over"), ErrAttemptOver)
}

func (s *Store) attempts(ctx context.Context, query string, args pgx.NamedArgs) ([]Attempt, error) {
	return queryRows(ctx, s, query, args, pgx.RowToStructByPos[Attempt])
}

// queryRows runs one statement outside any transaction, unaudited.
func queryRows[T any](ctx context.Context, s *Store, query string, args pgx.NamedArgs, scan pgx.RowToFunc[T]) ([]T, error) {
	rows, err := s.pool.Query(ctx, query, args)
	if err != nil {
		return nil, translate(err)
	}
	all, err := pgx.CollectRows(rows, scan)
	return all, translate(err)
}

func (s *Store) runningAttempt(ctx context.Context, query string, args pgx.NamedArgs) (Attempt, error) {
	found, err := s.attempts(ctx, query, args)
	if err != nil || len(found) == 0 || found[0].Ended {
		return Attempt{}, cmp.Or(err, attemptOver())
	}
	return found[0], nil
}

// Runs that have started go first, then the organisation with the fewest sandboxes.
const sqlClaimAttempt = `
	WITH free AS (SELECT n FROM generate_series(1, @capacity::int) n WHERE NOT EXISTS (SELECT FROM run_attempts WHERE host = @host AND slot = n) LIMIT 1),
	busy AS (SELECT organisation, count(*) FROM run_attempts WHERE status = 'running' AND host IS NOT NULL GROUP BY 1)
	UPDATE run_attempts SET status = 'running', host = @host, slot = free.n, bootstrap_digest = @digest,
		started_at = now(), seen_at = now(), deadline = now() + make_interval(secs => @timeout)
	FROM free WHERE id = (
		SELECT id FROM run_attempts a LEFT JOIN busy USING (organisation)
		WHERE status = 'queued' AND run IS NOT NULL AND NOT launch_blocked(organisation, stack, phase) AND EXISTS (SELECT FROM free)
			AND (SELECT record #>> '{rollout,executor}' FROM runs WHERE id = a.run) IS DISTINCT FROM 'actions'
		ORDER BY phase = 'plan', coalesce(busy.count, 0), created_at LIMIT 1 FOR UPDATE OF a SKIP LOCKED)
	RETURNING id, run, organisation, stack, phase, false, canceled, true, created_at, started_at, deadline, false`

// ClaimAttempt leases one of a host's slots to the next queued attempt, which the
// bootstrap token then identifies. The ID is "" if there is no attempt or no slot.
func (s *Store) ClaimAttempt(ctx context.Context, host string, capacity int, timeout time.Duration, bootstrap identity.Token) (Attempt, error) {
	found, err := s.attempts(ctx, sqlClaimAttempt, pgx.NamedArgs{"host": host, "capacity": capacity, "timeout": timeout.Seconds(), "digest": bootstrap.Digest()})
	if err != nil || len(found) == 0 {
		return Attempt{}, err
	}
	return found[0], nil
}

const sqlHostAttempts = `
	WITH seen AS (UPDATE run_attempts SET seen_at = now() WHERE id IN (
		SELECT id FROM run_attempts WHERE host = @host AND slot IS NOT NULL AND seen_at < now() - interval '10 seconds' FOR UPDATE SKIP LOCKED))
	SELECT a.id, coalesce(run, ''), a.organisation, a.stack, phase, status = 'ended' OR run IS NULL, canceled, slot IS NOT NULL, a.created_at, started_at, deadline,
		coalesce(phase = 'apply' AND r.stage = 'uncertain' AND NOT r.record @> '{"events": [{"action": "force_canceled"}]}', false)
	FROM run_attempts a LEFT JOIN runs r ON r.id = a.run WHERE host = @host`

// HostAttempts returns the attempts that may have a sandbox on a host, and records that
// the host is watching them.
func (s *Store) HostAttempts(ctx context.Context, host string) ([]Attempt, error) {
	return s.attempts(ctx, sqlHostAttempts, pgx.NamedArgs{"host": host})
}

const sqlReleaseAttempt = `
	UPDATE run_attempts SET slot = NULL, host = CASE WHEN @preserve THEN host END, status = 'ended'
	WHERE id = @id AND (status = 'ended' OR run IS NULL)`

// ReleaseAttempt frees the lease of an ended attempt whose sandbox is deleted or, with
// Preserve, stopped.
func (s *Store) ReleaseAttempt(ctx context.Context, a Attempt) error {
	_, err := s.pool.Exec(ctx, sqlReleaseAttempt, pgx.NamedArgs{"id": a.ID, "preserve": a.Preserve})
	return translate(err)
}

const sqlOpenAttempt = `
	UPDATE run_attempts SET session_digest = @session, tool_digest = CASE WHEN phase <> 'policy' THEN @tool END
	WHERE bootstrap_digest = @digest AND status = 'running' AND run IS NOT NULL
		AND coalesce(session_digest, @session) = @session AND coalesce(tool_digest, @tool) = @tool
	RETURNING id, run, organisation, stack, phase, false, canceled, true, created_at, started_at, deadline, false`

// OpenSession binds an attempt to the first runner that shows its bootstrap token.
func (s *Store) OpenSession(ctx context.Context, bootstrap identity.Token, session attempt.Session) (Attempt, error) {
	return s.runningAttempt(ctx, sqlOpenAttempt, pgx.NamedArgs{"digest": bootstrap.Digest(), "session": session.Digest, "tool": session.ToolDigest})
}

const sqlSessionAttempt = `
	WITH seen AS (UPDATE run_attempts SET seen_at = now(), bootstrap_digest = NULL
		WHERE session_digest = @digest AND (bootstrap_digest IS NOT NULL OR seen_at < now() - interval '10 seconds'))
	SELECT id, run, organisation, stack, phase, status = 'ended', canceled, true, created_at, started_at, deadline, false
	FROM run_attempts WHERE session_digest = @digest AND run IS NOT NULL AND deadline > now() - interval '10 minutes'`

// AuthenticateSession returns the running attempt of a session token. It counts as a
// heartbeat and revokes the bootstrap token.
func (s *Store) AuthenticateSession(ctx context.Context, token identity.Token) (Attempt, error) {
	return s.runningAttempt(ctx, sqlSessionAttempt, pgx.NamedArgs{"digest": token.Digest()})
}

const sqlToolAttempt = `
	SELECT id, run, organisation, stack, phase, status = 'ended', canceled, true, created_at, started_at, deadline, false
	FROM run_attempts WHERE tool_digest = @digest AND run IS NOT NULL AND deadline > now() - interval '10 minutes'`

// AuthenticateTool returns the run whose tool holds the token.
func (s *Store) AuthenticateTool(ctx context.Context, token identity.Token) (identity.Principal, error) {
	a, err := s.runningAttempt(ctx, sqlToolAttempt, pgx.NamedArgs{"digest": token.Digest()})
	if err != nil {
		return identity.Principal{}, err
	}
	return runnerOf(a.Run, a.Organisation), nil
}

const sqlLockAttempt = `
	SELECT FROM run_attempts WHERE id = @id AND status = 'running' AND run IS NOT NULL FOR UPDATE`

const sqlEndAttempt = `
	UPDATE run_attempts SET status = 'ended' WHERE id = @id`

// inAttempt changes a run if the attempt is still its running one. This fences runners
// that have been replaced or canceled.
func (s *Store) inAttempt(ctx context.Context, a Attempt, change func(*Update, *Run, run.Actor) error) (r *Run, err error) {
	err = s.UpdateStack(ctx, a.Stack, func(u *Update) error {
		tag, err := u.tx.Exec(ctx, sqlLockAttempt, pgx.NamedArgs{"id": a.ID})
		if err != nil || tag.RowsAffected() == 0 {
			return cmp.Or(err, attemptOver())
		}
		r, err = u.ChangeRun(ctx, Server(), a.Run, "", "", func(r *Run, by run.Actor) error { return change(u, r, by) })
		return err
	})
	return r, err
}

// ChangeAttempt makes a transition on behalf of a running attempt.
func (s *Store) ChangeAttempt(ctx context.Context, a Attempt, change RunChange) (*Run, error) {
	return s.inAttempt(ctx, a, func(_ *Update, r *Run, by run.Actor) error { return change(r, by) })
}

// GrantApply asks the gate and the launch controls. If either refuses, the attempt ends
// and the run's Granted stays nil. No later attempt exists once it is set.
func (s *Store) GrantApply(ctx context.Context, a Attempt) (*Run, error) {
	return s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
		if r.Granted != nil {
			return nil
		}
		if err := u.checkLaunch(ctx, r.Stack, run.PhaseApply); problem.Code(err) == api.Refused {
			u.tx.send(sqlEndAttempt, pgx.NamedArgs{"id": a.ID})
			return nil
		} else if err != nil {
			return err
		}
		l, err := u.lock(ctx, a.Stack)
		if err != nil || l == nil || l.ID != r.Lock {
			r.EndAttempt(by, run.OutcomeFailed, "the run no longer holds the stack's lock; start a new run")
			return err
		}
		return r.GrantApply(by, r.Now)
	})
}

// EndAttempt records an outcome as [run.Remote.EndAttempt] does.
func (s *Store) EndAttempt(ctx context.Context, a Attempt, outcome run.Outcome, reason string) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
		u.tx.send(sqlEndAttempt, pgx.NamedArgs{"id": a.ID})
		if r.Granted != nil {
			r.After = r.Now.State
			if d, err := u.desk(ctx, Server(), a.Stack); err != nil || !d.pending.IsZero() {
				r.EndAttempt(by, run.OutcomeUncertain, "the last state upload did not finish")
				return err
			}
		}
		r.EndAttempt(by, outcome, reason)
		return nil
	})
	return err
}
