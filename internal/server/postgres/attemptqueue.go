package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Worker is a process that takes attempts from the server's queue or from a pool's.
type Worker struct {
	attempt.Worker
	Pool, Token string // IDs, for an agent
}

// HostKey returns a key for the worker's host that is unique across agent pools. The key is also the topic that is
// notified when a lease is released or handed over.
func (w Worker) HostKey() string { return w.Pool + w.Host }

func (w Worker) args(digest string) pgx.NamedArgs {
	return pgx.NamedArgs{"queue": w.Pool, "token": w.Token, "host": w.HostKey(), "ran_on": w.Host, "owner": w.Process, "name": w.Name,
		"placement": w.Placement, "capacity": w.Capacity, "timeout": w.Timeout, "digest": digest}
}

// Queue returns who executes the run: "" for the server, "actions", or an agent pool's ID.
func (r *Run) Queue() string {
	if r.Rollout != nil && r.Rollout.Executor == forge.Actions {
		return string(forge.Actions)
	}
	return r.AgentPool
}

// QueueTopic is notified when an attempt joins a queue.
func QueueTopic(queue string) string { return "queue " + queue }

// AttemptTopic is notified when a run's attempt ends or is canceled, and when the run ends.
func AttemptTopic(run string) string { return "attempt " + run }

// PollInterval is how often a listener must check for changes that it was not notified of. Behind a connection pooler,
// a listener is not notified of any change on another replica.
func (s *Store) PollInterval() time.Duration {
	if s.pooled {
		return time.Second
	}
	return 5 * time.Second
}

// sqlClaimAttempt prefers the organisation with the fewest sandboxes, and within that organisation the runs that have
// already started. The recursion reads one index entry per organisation, however long the queue is. A stack's attempts
// wait while one of its rollout runs is stopping, because that run may still hold the backend's lock.
const sqlClaimAttempt = `
	WITH RECURSIVE waiting (id) AS (
		(SELECT organisation FROM run_attempts WHERE status = 'queued' AND queue = @queue ORDER BY 1 LIMIT 1)
		UNION ALL SELECT (SELECT organisation FROM run_attempts WHERE status = 'queued' AND queue = @queue AND organisation > w.id ORDER BY 1 LIMIT 1)
		FROM waiting w WHERE w.id IS NOT NULL),
	ranked AS (SELECT id FROM waiting w WHERE id IS NOT NULL
		ORDER BY (SELECT count(*) FROM run_attempts WHERE status = 'running' AND queue = '' AND organisation = w.id), random()),
	free AS (SELECT n FROM generate_series(1, @capacity::int) n WHERE n <> ALL (array(SELECT slot FROM run_attempts WHERE host = @host AND slot IS NOT NULL)) LIMIT 1)
	UPDATE run_attempts SET status = 'running', host = @host, slot = (SELECT n FROM free), bootstrap_digest = @digest, owner = @owner, owned_at = now(),
		placement = @placement, ran_on = @ran_on, agent = @name,
		started_at = now(), seen_at = now(), deadline = now() + make_interval(secs => @timeout)
	WHERE EXISTS (SELECT FROM free) AND (@queue = '' OR EXISTS (SELECT FROM agent_tokens WHERE id = @token)) AND id = (
		SELECT next.id FROM ranked, LATERAL (
			SELECT id FROM run_attempts a WHERE status = 'queued' AND queue = @queue AND organisation = ranked.id
				AND coalesce(run, '') <> '' AND placement IN ('', @placement)
				AND (NOT EXISTS (SELECT FROM launch_controls) OR NOT launch_blocked(organisation, stack, phase))
				AND (phase = 'policy' OR stack <> ALL (array(SELECT stack FROM run_attempts s WHERE status = 'running' AND queue = @queue AND canceled
					AND (SELECT rollout IS NOT NULL AND stage <> 'uncertain' FROM runs WHERE id = s.run))))
				AND (@queue = '' OR (SELECT true FROM agent_pool_access WHERE pool = @queue AND stack = a.stack))
			ORDER BY phase = 'plan', created_at LIMIT 1 FOR UPDATE SKIP LOCKED) next LIMIT 1)
	RETURNING id, run, organisation, stack, phase, false, canceled, true, created_at, started_at, deadline`

// Claim leases one of a host's slots to the next queued attempt. digest is the digest of the bootstrap token that
// identifies the attempt from then on. The result's ID is "" if there is no attempt or no free slot.
func (s *Store) Claim(ctx context.Context, w Worker, digest string) (Attempt, error) {
	for {
		found, err := s.queryAttempts(ctx, sqlClaimAttempt, w.args(digest))
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.ConstraintName == "run_attempts_lease" {
			continue // another worker of the host took the slot
		}
		if err != nil || len(found) == 0 {
			return Attempt{}, err
		}
		return found[0], nil
	}
}

// ClaimAttempt calls [Store.Claim] on the server's own queue, for a host that has a single worker process.
func (s *Store) ClaimAttempt(ctx context.Context, host string, capacity int, timeout time.Duration, bootstrap identity.Token) (Attempt, error) {
	return s.Claim(ctx, Worker{Worker: attempt.Worker{Process: host, Host: host, Capacity: capacity, Timeout: int(timeout.Seconds())}}, bootstrap.Digest())
}

const sqlAssignments = `
	SELECT id, coalesce(run, ''), status = 'ended' OR run IS NULL,
		phase = 'apply' AND status = 'ended' AND coalesce((SELECT stage = 'uncertain' AND NOT record @> '{"events": [{"action": "force_canceled"}]}' FROM runs WHERE id = a.run), false),
		stopped, organisation, phase, deadline, sandbox, bootstrap_digest IS NOT DISTINCT FROM @digest, owner IS NOT DISTINCT FROM @owner, slot IS NOT NULL,
		CASE WHEN owner = @owner THEN owned_at < now() - interval '5 seconds' ELSE @adopt AND (owner IS NULL OR owned_at < now() - make_interval(secs => @ownership)) END
	FROM run_attempts a WHERE host = @host ORDER BY started_at, id`

// sqlOwnAttempts renews a worker's ownership of its attempts, which normally also counts as their heartbeat. On a host
// that several workers share, a node can die unnoticed. An attempt on such a host must therefore send its own
// heartbeats once its runner has connected, unless its apply has been granted.
const sqlOwnAttempts = `
	UPDATE run_attempts SET owner = @owner, owned_at = now(),
		seen_at = CASE WHEN @owner <> ran_on AND opened_at IS NOT NULL AND granted_at IS NULL THEN seen_at ELSE now() END WHERE id = ANY (array(
		SELECT id FROM run_attempts WHERE host = @host AND (owner = @owner OR @adopt AND (owner IS NULL OR owned_at < now() - make_interval(secs => @ownership)))
		FOR UPDATE SKIP LOCKED))`

// Assignments returns a worker's attempts and the number of its host's leases. It renews
// the worker's ownership and, with adopt, takes over the attempts of stopped workers.
func (s *Store) Assignments(ctx context.Context, w Worker, digest string, adopt bool) (own []attempt.Assignment, leases int, err error) {
	type row struct {
		attempt.Assignment
		Own, Leased, Due bool
	}
	args := pgx.NamedArgs{"host": w.HostKey(), "owner": w.Process, "digest": digest, "adopt": adopt, "ownership": attempt.OwnershipTime.Seconds()}
	rows, err := queryRows(ctx, s, sqlAssignments, args, pgx.RowToStructByPos[row])
	if slices.ContainsFunc(rows, func(r row) bool { return r.Due }) {
		if _, err := s.executeStatement(ctx, sqlOwnAttempts, args); err != nil {
			return nil, 0, err
		}
		rows, err = queryRows(ctx, s, sqlAssignments, args, pgx.RowToStructByPos[row])
	}
	for _, r := range rows {
		if r.Own {
			own = append(own, r.Assignment)
		}
		if r.Leased {
			leases++
		}
	}
	return own, leases, err
}

const sqlHandOver = `
	WITH agent AS (UPDATE agents SET status = 'exited' WHERE pool = @queue AND process = @owner)
	UPDATE run_attempts SET owner = NULL WHERE host = @host AND owner = @owner`

// HandOver lets other workers adopt a stopping worker's attempts at once.
func (s *Store) HandOver(ctx context.Context, w Worker) error {
	changed, err := s.executeStatement(ctx, sqlHandOver, w.args(""))
	if changed {
		s.Notify(ctx, w.HostKey())
	}
	return err
}

const sqlClaimedAttempt = `
	SELECT id, coalesce(run, ''), organisation, stack, phase, status = 'ended' OR run IS NULL, canceled, true, created_at, started_at, deadline
	FROM run_attempts WHERE id = @id AND queue = @queue AND coalesce(host, '') <> '' AND @owner IN ('', owner)`

// ClaimedAttempt returns a running attempt of a queue. An empty owner matches any.
func (s *Store) ClaimedAttempt(ctx context.Context, queue, owner, id string) (Attempt, error) {
	return s.runningAttempt(ctx, sqlClaimedAttempt, pgx.NamedArgs{"id": id, "queue": queue, "owner": owner})
}

const sqlRecordSandbox = `
	UPDATE run_attempts SET sandbox = @sandbox WHERE id = @id AND queue = @queue AND owner = @owner AND sandbox = ''`

// RecordSandbox stores the provider's identifier of an attempt's sandbox.
func (s *Store) RecordSandbox(ctx context.Context, queue string, r attempt.Report) error {
	_, err := s.executeStatement(ctx, sqlRecordSandbox, pgx.NamedArgs{"id": r.Attempt, "queue": queue, "owner": r.Process, "sandbox": r.Detail})
	return err
}

const sqlReleaseAttempt = `
	UPDATE run_attempts a SET stopped = true, bootstrap_digest = NULL, status = 'ended', slot = CASE WHEN @event = 'stopped' THEN a.slot END,
		host = CASE WHEN @event <> 'deleted' THEN a.host END, cleaned_at = CASE WHEN @event = 'deleted' THEN now() END
	FROM (SELECT host, stopped FROM run_attempts WHERE id = @id) was
	WHERE id = @id AND queue = @queue AND @owner IN ('', owner) AND coalesce(a.host, '') <> '' AND (status = 'ended' OR run IS NULL)
	RETURNING was.host, NOT was.stopped, coalesce(run, ''), phase, created_at, started_at`

// Release records that the sandbox of an ended attempt is stopped, vacated or deleted. The returned attempt has Leased
// set only for the first such report.
func (s *Store) Release(ctx context.Context, queue string, r attempt.Report) (Attempt, error) {
	a, host := Attempt{ID: r.Attempt}, ""
	err := s.pool.QueryRow(ctx, sqlReleaseAttempt, cachedArgs{"id": r.Attempt, "queue": queue, "owner": r.Process, "event": string(r.Event)}).
		Scan(&host, &a.Leased, &a.Run, &a.Phase, &a.Queued, &a.Started)
	if errors.Is(err, pgx.ErrNoRows) {
		return a, nil
	}
	s.Notify(ctx, host)
	return a, translateError(err)
}

// ReleaseAttempt frees the lease that [Store.ClaimAttempt] took.
func (s *Store) ReleaseAttempt(ctx context.Context, a Attempt) error {
	_, err := s.Release(ctx, "", attempt.Report{Attempt: a.ID, Event: attempt.Deleted})
	return err
}

const sqlHasAttempts = `
	SELECT EXISTS (SELECT FROM run_attempts WHERE status = 'running' AND queue = '') OR EXISTS (SELECT FROM run_attempts WHERE status = 'queued' AND queue = '')`

// HasAttempts reports whether an attempt is running or waiting in the server's own queue.
func (s *Store) HasAttempts(ctx context.Context) (has bool, err error) {
	err = s.pool.QueryRow(ctx, sqlHasAttempts).Scan(&has)
	return has, translateError(err)
}
