package postgres

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A View reads from one snapshot of the database.
type View struct {
	tx      *pipeline
	at      time.Time
	entries []identity.Entry // pending audit entries
	replica *replicaFacts

	grants    map[[2]string][]identity.Grant // cache, by principal kind and ID
	unchanged *partialSetting                // the stack as read by the latest change, if that change affected only its lock
	changing  bool                           // a change is in progress, so reads may become stale

	creating stackCreation
}

// An Update reads and writes atomically.
type Update struct {
	View
	jobs        *river.Client[pgx.Tx]
	locked      map[string]bool // organisations whose exclusive lock it holds (true) or has tried to take
	lockedStack string          // ID, in UpdateStack
	topics      []string        // to notify on commit
	editsPauses bool
}

const (
	tries      = 10
	firstPause = 5 * time.Millisecond
	lastPause  = 500 * time.Millisecond
	// commitTime is how long to wait for a commit's result, even after the caller cancels: giving
	// up would leave the outcome unknown.
	commitTime = 15 * time.Second
)

// View runs fn in a read-only transaction (docs/operations/database.md#transactions).
func (s *Store) View(ctx context.Context, fn func(*View) error) error {
	v := &View{at: databaseNow()}
	err := s.runView(ctx, v, fn)
	return errors.Join(translateError(err), s.auditDenials(ctx, v.forbiddenEntries()))
}

// Lookup is View for a few reads by key that need no common snapshot. It saves the cost of
// a transaction, except behind a pooler, where the planner settings need one.
func (s *Store) Lookup(ctx context.Context, fn func(*View) error) error {
	return s.View(ctx, func(v *View) error {
		if !s.pooled {
			v.tx = &pipeline{conn: v.tx.conn, autocommit: true} // safe to replace, since no statement has been sent yet
		}
		return fn(v)
	})
}

// ViewByKey is like View, but uses generic query plans, because a lookup by key costs less to execute than to plan
// anew.
func (s *Store) ViewByKey(ctx context.Context, fn func(*View) error) error {
	return s.View(ctx, func(v *View) error {
		v.tx = &pipeline{conn: v.tx.conn, options: v.tx.options} // safe to replace, since no statement has been sent yet
		defer v.tx.rollback(ctx)
		if s.pooled {
			v.tx.queueStatement(sqlUpdateSettings, pgx.NamedArgs{"local": true})
		}
		return fn(v)
	})
}

// sqlViewSettings configures a read-only transaction. It allows custom query plans, because lists are filtered in too
// many ways for one generic plan. The timeout frees the locks and the snapshot of a process that hangs.
const sqlViewSettings = `
	SELECT set_config('idle_in_transaction_session_timeout', '60s', true), set_config('jit', 'off', true),
		set_config('plan_cache_mode', 'auto', true), set_config('enable_seqscan', 'on', true)`

// Updates find rows by key, so planning each time costs more than execution. A serializable
// table scan would conflict with every other organisation's writes. Disabling scans inflates
// the cost of unavoidable ones, which would trigger JIT.
// These are set once per connection, or per transaction behind a pooler.
const sqlUpdateSettings = `
	SELECT set_config('idle_in_transaction_session_timeout', '60s', @local), set_config('jit', 'off', @local),
		set_config('plan_cache_mode', 'force_generic_plan', @local), set_config('enable_seqscan', 'off', @local)`

// runView is like View, but does not audit denials.
func (s *Store) runView(ctx context.Context, v *View, fn func(*View) error) error {
	conn, err := s.pool.Acquire(ctx)
	if err != nil {
		return unreachableError(err)
	}
	defer conn.Release()
	v.replica = &s.replica
	v.tx = &pipeline{conn: conn, options: pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}}
	v.tx.queueStatement(sqlViewSettings, nil)
	defer v.tx.rollback(ctx) // there is nothing to commit
	return connectionError(ctx, conn, fn(v))
}

// Update runs fn in a serialisable transaction and commits it when fn returns nil. It may run fn
// several times: earlier attempts are rolled back, so fn must leave its input as it was.
// An error means that nothing was changed, unless
// it is [ErrNotKnown] (docs/operations/database.md#transactions).
func (s *Store) Update(ctx context.Context, fn func(*Update) error) error {
	u, err := s.updateWithRetry(ctx, pgx.Serializable, nil, fn)
	return s.updateError(ctx, u, err)
}

// UpdateStack is Update for a change confined to one stack. Before fn reads anything it
// locks the stack's row and excludes the organisation's Updates. Other stacks change
// concurrently, and fn sees their commits (READ COMMITTED).
func (s *Store) UpdateStack(ctx context.Context, stack string, fn func(*Update) error) error {
	u, err := s.updateWithRetry(ctx, pgx.ReadCommitted, []string{"stack " + stack}, func(u *Update) error {
		u.lockStackRow(stack)
		return fn(u)
	})
	s.listeners.wakeTopics(activityTopic)
	return s.updateError(ctx, u, err)
}

// updateError returns the caller's error for an update. u is the last attempt, if any.
func (s *Store) updateError(ctx context.Context, u *Update, err error) error {
	if err != nil && u != nil {
		return errors.Join(translateError(err), s.auditDenials(ctx, u.forbiddenEntries()))
	}
	return translateError(err)
}

// auditDenials audits the denials of a transaction that changed nothing. The caller is refused either
// way, and a failure here is a separate error. It ignores cancellation, so that a client cannot
// avoid the audit log by disconnecting.
func (s *Store) auditDenials(ctx context.Context, forbidden []identity.Entry) error {
	if len(forbidden) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
	defer cancel()
	_, err := s.updateWithRetry(ctx, pgx.ReadCommitted, nil, func(u *Update) error {
		for _, e := range forbidden {
			u.tx.queueStatement(sqlShareOrganisation, pgx.NamedArgs{"chain": chainOf(e.Scope.Organisation)})
		}
		u.entries = slices.Clone(forbidden)
		return nil
	})
	return translateError(err)
}

// forcedRetries is set with the linker's -X flag by make retries.
var forcedRetries string

// failOnce returns fn, except that its first success ends in a serialization failure.
func failOnce(fn func(*Update) error) func(*Update) error {
	var failed atomic.Bool
	return func(u *Update) error {
		if err := fn(u); err != nil || failed.Swap(true) {
			return err
		}
		return &pgconn.PgError{Code: codeSerialization}
	}
}

// updateWithRetry runs fn in a transaction until it commits, fails permanently or runs out of attempts. Each attempt
// first waits its turn in the named in-process queues. It returns the last attempt's Update, if there was one.
func (s *Store) updateWithRetry(ctx context.Context, level pgx.TxIsoLevel, queues []string, fn func(*Update) error) (last *Update, err error) {
	if forcedRetries != "" {
		fn = failOnce(fn)
	}
	var chains []string // audit chains (organisations) whose locks earlier attempts needed
	for try := 1; ; try++ {
		err := s.queues.run(ctx, slices.Concat(queues, chains), func() (err error) {
			last, err = s.attemptUpdate(ctx, level, chains, fn)
			return err
		})
		if err == nil {
			s.Notify(ctx, last.topics...)
		}
		if err == nil && last.editsPauses {
			s.wakePullRequests(ctx)
		}
		if !isRetryable(err) || try == tries {
			return last, err
		}
		known := len(chains)
		chains = slices.AppendSeq(chains, maps.Keys(last.locked))
		slices.Sort(chains)
		if chains = slices.Compact(chains); len(chains) > known {
			continue // the retry waits for the newly found locks, so it needs no backoff
		}
		if err := sleep(ctx, rand.N(min(firstPause<<try, lastPause))); err != nil {
			return last, err
		}
	}
}

// attemptUpdate runs fn in one transaction. The returned Update is nil if no connection could be acquired.
func (s *Store) attemptUpdate(ctx context.Context, level pgx.TxIsoLevel, chains []string, fn func(*Update) error) (*Update, error) {
	conn, err := s.pool.Acquire(ctx)
	if err != nil {
		return nil, unreachableError(err)
	}
	defer conn.Release()
	u := &Update{View: View{replica: &s.replica}, jobs: s.jobs, locked: map[string]bool{}}
	u.tx = &pipeline{conn: conn, options: pgx.TxOptions{IsoLevel: level}}
	forgetConflict(conn)
	err = u.runTransaction(ctx, chains, s.pooled, fn)
	if conflict := recordedConflict(conn); conflict != nil && err != nil && !errors.Is(err, ErrNotKnown) {
		return u, conflict
	}
	return u, connectionError(ctx, conn, err)
}

// connectionError returns a database outage error if err was caused by a broken connection, and otherwise err.
func connectionError(ctx context.Context, conn *pgxpool.Conn, err error) error {
	var known *problem.Error
	if err != nil && ctx.Err() == nil && conn.Conn().IsClosed() && !errors.As(err, &known) {
		return unreachableError(err)
	}
	return err
}

// runTransaction runs fn once, in a transaction of its own.
func (u *Update) runTransaction(ctx context.Context, chains []string, pooled bool, fn func(*Update) error) error {
	defer u.tx.rollback(ctx)
	if err := u.awaitOrganisations(ctx, chains); err != nil {
		return err
	}
	if pooled {
		u.tx.queueStatement(sqlUpdateSettings, pgx.NamedArgs{"local": true})
	}
	u.at = databaseNow()
	if err := fn(u); err != nil {
		return err
	}
	if err := u.appendEntries(ctx); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return commitTransaction(ctx, u.tx)
}

// commitTransaction commits tx and distinguishes a known rollback from an unknown outcome.
func commitTransaction(ctx context.Context, tx *pipeline) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
	defer cancel()
	err := tx.commit(ctx)
	var refused *pgconn.PgError
	var unsent pgx.ErrPreprocessingBatch
	switch {
	case err == nil || errors.As(err, &unsent):
		return err
	case errors.Is(err, pgx.ErrTxCommitRollback):
		return withCause(problem.New(api.Internal, "the transaction was rolled back because an earlier statement failed"), err)
	case errors.As(err, &refused) && refused.Severity == "ERROR":
		return err // the server reported a rollback
	}
	return unknownCommitError(err)
}

// ErrNotKnown is the cause of an error after which a change may or may not have been committed.
var ErrNotKnown = errors.New("the outcome of a commit is not known")

// unknownCommitError returns the error for a commit that got no response. It is never retried, since the
// change could be applied twice (docs/operations/database.md#transactions).
func unknownCommitError(err error) error {
	return withCause(problem.New(api.Unavailable, "the database connection was lost during commit; the change may or may not have been saved").
		WithHint("check whether the change was saved before retrying"), errors.Join(ErrNotKnown, err))
}

// isRetryable reports whether a transaction failed only because of concurrent ones, and is known to have rolled
// back.
func isRetryable(err error) bool {
	var refused *pgconn.PgError
	return errors.Is(err, errOrganisationBusy) || errors.As(err, &refused) && !errors.Is(err, ErrNotKnown) && (refused.Code == codeSerialization || refused.Code == codeDeadlock)
}

// sleep waits for d, or returns the context's error.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
