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
	Busy        int // open connections that are in use
	Most        int // connection limit
	Waited      int64
	Jobs        map[string]int // by their state, as the queue calls it
	Written     map[string]int // rows that all replicas have inserted since Postgres's statistics began, by table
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

// queryCounts runs a query whose rows hold a name and a number, and returns the numbers by name.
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

// A PoolLoad counts the agents that take a pool's runs, and the attempts that wait for them.
type PoolLoad struct {
	Organisation, Name string
	Online, Queued     int
}

const sqlPoolLoads = `
	SELECT o.name, p.name,
		(SELECT count(*) FROM agents WHERE pool = p.id AND status = 'active' AND seen_at > now() - interval '1 minute'),
		(SELECT count(*) FROM run_attempts WHERE status = 'queued' AND queue = p.id AND run IS NOT NULL)
	FROM agent_pools p JOIN organisations o ON o.id = p.organisation`

// PoolLoads returns the load of every agent pool.
func (s *Store) PoolLoads(ctx context.Context) ([]PoolLoad, error) {
	return queryRows(ctx, s, sqlPoolLoads, nil, pgx.RowToStructByPos[PoolLoad])
}

const sqlRecentFailedApplies = `
	SELECT count(*) FROM runs WHERE NOT expired AND ended_at > now() - interval '1 hour' AND stage = 'failed' AND record->>'granted' IS NOT NULL`

// RecentFailedApplies returns the number of applies that failed in the last hour.
func (s *Store) RecentFailedApplies(ctx context.Context) (n int, err error) {
	err = s.pool.QueryRow(ctx, sqlRecentFailedApplies).Scan(&n)
	return n, translateError(err)
}

const sqlUndecidedStacks = `
	SELECT count(DISTINCT owner) FROM undecided_states`

// UndecidedStacks returns the number of stacks whose surviving state awaits a decision.
func (s *Store) UndecidedStacks(ctx context.Context) (n int, err error) {
	err = s.pool.QueryRow(ctx, sqlUndecidedStacks).Scan(&n)
	return n, translateError(err)
}
