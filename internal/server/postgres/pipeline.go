package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// A pipeline is a transaction that minimises round trips, which on a busy machine cost more than
// the statements. It begins with the first query, and statements whose results are not needed are
// sent with the next query.
type pipeline struct {
	conn    *pgxpool.Conn
	options pgx.TxOptions
	tx      pgx.Tx             // nil until it has begun
	later   []*pgx.QueuedQuery // sent with the next query
	ended   bool               // it was committed

	autocommit bool // never begins a transaction; for reads only
}

// queueStatement queues a statement until the next query or the commit, which fails if the statement does.
func (p *pipeline) queueStatement(query string, args pgx.NamedArgs) {
	var b pgx.Batch
	p.later = append(p.later, b.Queue(query, args))
}

// lastUnsent returns the last statement that waits to be sent, or nil.
func (p *pipeline) lastUnsent() *pgx.QueuedQuery {
	if len(p.later) == 0 {
		return nil
	}
	return p.later[len(p.later)-1]
}

func (p *pipeline) mustBegin() bool { return p.tx == nil && !p.autocommit }

// sendBatch sends the queued statements and then the batch, and reads all results.
func (p *pipeline) sendBatch(ctx context.Context, queries *pgx.Batch) error {
	var b pgx.Batch
	if p.mustBegin() {
		b.BeginTx(p.options)
	}
	b.QueuedQueries = append(append(b.QueuedQueries, p.later...), queries.QueuedQueries...)
	p.later = nil
	for _, q := range b.QueuedQueries {
		q.Arguments = cacheNames(q.Arguments)
	}
	results := p.conn.SendBatch(ctx, &b)
	if p.mustBegin() {
		p.tx = results.Tx()
	}
	return results.Close()
}

// flush begins the transaction if necessary and sends the queued statements.
func (p *pipeline) flush(ctx context.Context) error {
	if !p.mustBegin() && len(p.later) == 0 {
		return nil
	}
	return p.sendBatch(ctx, &pgx.Batch{})
}

func (p *pipeline) Query(ctx context.Context, query string, args ...any) (pgx.Rows, error) {
	if err := p.flush(ctx); err != nil {
		return nil, err
	}
	if p.autocommit {
		return p.conn.Query(ctx, query, cacheNames(args)...)
	}
	return p.tx.Query(ctx, query, cacheNames(args)...)
}

func (p *pipeline) QueryRow(ctx context.Context, query string, args ...any) pgx.Row {
	if err := p.flush(ctx); err != nil {
		return failedRow{err}
	}
	if p.autocommit {
		return p.conn.QueryRow(ctx, query, cacheNames(args)...)
	}
	return p.tx.QueryRow(ctx, query, cacheNames(args)...)
}

func (p *pipeline) Exec(ctx context.Context, query string, args ...any) (pgconn.CommandTag, error) {
	if err := p.flush(ctx); err != nil {
		return pgconn.CommandTag{}, err
	}
	return p.tx.Exec(ctx, query, cacheNames(args)...)
}

const sqlCommit = `
	COMMIT`

// commit sends the queued statements and commits, if the transaction has begun. An error reported
// by the server means that nothing was committed.
func (p *pipeline) commit(ctx context.Context) error {
	if p.tx == nil && len(p.later) == 0 {
		return nil
	}
	var b pgx.Batch
	b.Queue(sqlCommit).Exec(func(done pgconn.CommandTag) error {
		if p.ended = done.String() == "COMMIT"; !p.ended {
			return pgx.ErrTxCommitRollback
		}
		return nil
	})
	return p.sendBatch(ctx, &b)
}

// rollback aborts the transaction. It does nothing after a commit. If the connection is lost, Postgres has already
// rolled back.
func (p *pipeline) rollback(ctx context.Context) {
	if p.tx != nil && !p.ended {
		_ = p.tx.Rollback(context.WithoutCancel(ctx))
	}
}

// A failedRow is the result of a query that could not be sent.
type failedRow struct{ err error }

func (r failedRow) Scan(...any) error { return r.err }
