package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
)

// IndexLease is how long one replica may index a stack before another takes over.
const IndexLease = 3 * time.Minute

// An IndexClaim is the exclusive right to index one stack.
type IndexClaim struct {
	Stack, Organisation string
	Inputs              string // the stack's [StackIndex.Inputs] when it was last indexed
	Busy                bool   // states or runs are changing many times a second

	lease  string
	queued []int64 // the queue entries that it covers
}

const sqlNextToIndex = `
	SELECT stack FROM explorer_queue q
	WHERE (backlog OR queued_at <= now() - make_interval(secs => @delay))
		AND NOT EXISTS (SELECT FROM explorer_stacks WHERE stack = q.stack AND leased_until > now())
	ORDER BY backlog, queued_at LIMIT 1`

const sqlClaimIndex = `
	INSERT INTO explorer_stacks AS x (stack, organisation, lease, leased_until)
	SELECT id, organisation, @lease, now() + make_interval(secs => @duration) FROM stacks WHERE id = @stack
	ON CONFLICT (stack) DO UPDATE SET lease = excluded.lease, leased_until = excluded.leased_until WHERE x.leased_until <= now()
	RETURNING organisation, inputs, array(SELECT id FROM explorer_queue WHERE stack = @stack),
		(SELECT count(*) = 10 FROM (SELECT FROM explorer_queue WHERE NOT backlog AND queued_at > now() - interval '1 second' LIMIT 10) recent)`

// ClaimIndex leases a stack that changed at least delay ago, or returns nil.
func (s *Store) ClaimIndex(ctx context.Context, delay time.Duration) (*IndexClaim, error) {
	for {
		next, err := queryRows(ctx, s, sqlNextToIndex, pgx.NamedArgs{"delay": delay.Seconds()}, pgx.RowTo[string])
		if err != nil || len(next) == 0 {
			return nil, err
		}
		c := &IndexClaim{Stack: next[0], lease: newID("")}
		err = s.updateIndex(ctx, func(u *Update) error {
			args := pgx.NamedArgs{"stack": c.Stack, "lease": c.lease, "duration": IndexLease.Seconds()}
			return u.tx.QueryRow(ctx, sqlClaimIndex, args).Scan(&c.Organisation, &c.Inputs, &c.queued, &c.Busy)
		})
		if err == nil {
			return c, nil
		}
		if !errors.Is(err, pgx.ErrNoRows) { // ErrNoRows means that another replica claimed the stack first
			return nil, err
		}
	}
}

// updateIndex runs fn in a transaction whose commit does not wait for the disk. If a crash loses the commit, the stack
// is still in the queue and is indexed again.
func (s *Store) updateIndex(ctx context.Context, fn func(*Update) error) error {
	_, err := s.updateWithRetry(ctx, pgx.ReadCommitted, nil, func(u *Update) error {
		u.tx.queueStatement(sqlSafeLater, nil)
		return fn(u)
	})
	return translateError(err)
}

const sqlHoldIndex = `
	SELECT contents FROM explorer_stacks WHERE stack = @stack AND lease = @lease FOR NO KEY UPDATE`

// underClaim runs fn in a transaction while the claim c still holds, and passes it the digest of the stack's indexed
// resources. It does nothing if the stack was deleted or another replica has taken over.
func (s *Store) underClaim(ctx context.Context, c *IndexClaim, fn func(u *Update, contents string) error) error {
	return s.updateIndex(ctx, func(u *Update) error {
		var contents string
		err := u.tx.QueryRow(ctx, sqlHoldIndex, pgx.NamedArgs{"stack": c.Stack, "lease": c.lease}).Scan(&contents)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		} else if err != nil {
			return err
		}
		return fn(u, contents)
	})
}

const sqlFinishIndex = `
	WITH answered AS (DELETE FROM explorer_queue WHERE id = ANY (@queued)),
		continued AS (INSERT INTO explorer_queue (stack, backlog) SELECT @stack, true WHERE @more)
	UPDATE explorer_stacks SET lease = NULL, leased_until = '-infinity', failures = 0 WHERE stack = @stack`

// FinishIndex ends a claim. If more is true, the stack has more to index and joins the end of the backlog.
func (s *Store) FinishIndex(ctx context.Context, c *IndexClaim, more bool) error {
	return s.underClaim(ctx, c, func(u *Update, _ string) error {
		u.tx.queueStatement(sqlFinishIndex, pgx.NamedArgs{"stack": c.Stack, "queued": c.queued, "more": more})
		return nil
	})
}

const sqlAbandonIndex = `
	UPDATE explorer_stacks SET lease = NULL, failures = failures + @failures,
		leased_until = now() + @failures * make_interval(secs => 5 * 2 ^ least(failures, 7))
	WHERE stack = @stack AND lease = @lease`

// AbandonIndex ends a claim and leaves the stack queued. After a failure, the stack cannot be claimed for a delay that
// doubles from five seconds up to about ten minutes.
func (s *Store) AbandonIndex(ctx context.Context, c *IndexClaim, failed bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
	defer cancel()
	failures := 0
	if failed {
		failures = 1
	}
	_, err := s.executeStatement(ctx, sqlAbandonIndex, pgx.NamedArgs{"stack": c.Stack, "lease": c.lease, "failures": failures})
	return err
}
