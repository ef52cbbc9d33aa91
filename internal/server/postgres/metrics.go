package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// Ready returns an error unless the database is reachable and has this build's schema.
func (s *Store) Ready(ctx context.Context) error {
	return translateError(checkSchemaVersion(ctx, s.pool))
}

// Metrics are the store's monitoring metrics.
type Metrics struct {
	Connections int // open connections
	Busy        int // of those, the active ones
	Most        int // connection limit
	Waited      int64
	Jobs        map[string]int // by their state, as the queue calls it
	Written     map[string]int // rows of some tables since the statistics of Postgres began, of all replicas
}

const sqlJobs = `
	SELECT state::text, count(*) FROM river_job GROUP BY state`

const sqlWritten = `
	SELECT relname::text, n_tup_ins FROM pg_stat_user_tables
	WHERE schemaname = 'public' AND relname IN ('state_versions', 'state_quarantine', 'audit_entries', 'tokens')`

// Metrics returns the current metrics. They identify no user or resource, so the operator may see
// them.
func (s *Store) Metrics(ctx context.Context) (Metrics, error) {
	pool := s.pool.Stat()
	f := Metrics{Connections: int(pool.TotalConns()), Busy: int(pool.AcquiredConns()), Most: int(pool.MaxConns()),
		Waited: pool.EmptyAcquireCount()}
	var err error
	if f.Jobs, err = s.queryCounts(ctx, sqlJobs); err != nil {
		return Metrics{}, translateError(err)
	}
	f.Written, err = s.queryCounts(ctx, sqlWritten)
	return f, translateError(err)
}

// queryCounts are rows of a name and a number.
func (s *Store) queryCounts(ctx context.Context, query string) (map[string]int, error) {
	rows, err := s.pool.Query(ctx, query)
	if err != nil {
		return nil, err
	}
	all := map[string]int{}
	var name string
	var n int
	_, err = pgx.ForEachRow(rows, []any{&name, &n}, func() error {
		all[name] = n
		return nil
	})
	return all, err
}
