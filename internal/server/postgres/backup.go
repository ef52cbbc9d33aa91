package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Dump describes a logical copy of the database. Tables are found in the catalog, so new
// ones need no code here. The JSON form is part of the backup format.
type Dump struct {
	Installation string           `json:"installation"`
	Schema       uint             `json:"schema"`
	QueueSchema  int              `json:"queue_schema"`
	Tables       []Table          `json:"tables"`
	Sequences    map[string]int64 `json:"sequences"`
}

// A Table identifies one table's rows, stored in the text format of COPY.
type Table struct {
	Name    string   `json:"name"`
	Columns []string `json:"columns"`
	Digest  string   `json:"digest"`
}

func quoteName(name string) string { return pgx.Identifier{name}.Sanitize() }

func (t Table) copyStatement(direction string) string {
	var columns []string
	for _, column := range t.Columns {
		columns = append(columns, quoteName(column))
	}
	return fmt.Sprintf("COPY %s (%s) %s", quoteName(t.Name), strings.Join(columns, ", "), direction)
}

const sqlBulkSettings = `
	SELECT set_config(name, value, true) FROM (VALUES ('statement_timeout', '0'), ('idle_in_transaction_session_timeout', '0'),
		('client_encoding', 'UTF8'), ('DateStyle', 'ISO'), ('IntervalStyle', 'postgres'), ('extra_float_digits', '3')) s (name, value)`

// runBulk runs a long transaction on its own connection, whatever the schema version.
func runBulk(ctx context.Context, url string, options pgx.TxOptions, fn func(pgx.Tx) error) error {
	config, _, err := parseConfig(ctx, url)
	if err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, config.ConnConfig)
	if err != nil {
		return translateError(err)
	}
	defer conn.Close(ctx)
	err = pgx.BeginTxFunc(ctx, conn, options, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, sqlBulkSettings); err != nil {
			return err
		}
		return fn(tx)
	})
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok {
		return problem.New(api.Unavailable, "database error: %w", refused).
			WithHint("check that DATABASE_URL names the server's database and the role that owns its tables")
	}
	return err
}

// sqlTables lists the tables to back up. It omits migration versions, which the Dump records itself, and leases, which
// belong to running processes.
const sqlTables = `
	SELECT c.relname::text, array_agg(a.attname::text ORDER BY a.attnum), ''
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid
	WHERE n.nspname = current_schema() AND c.relkind = 'r' AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
		AND c.relname NOT IN ('schema_migrations', 'river_migration', 'river_leader', 'maintenance_lease')
		AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
	GROUP BY 1 ORDER BY 1`

func listTables(ctx context.Context, tx pgx.Tx) ([]Table, error) {
	rows, err := tx.Query(ctx, sqlTables)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Table])
}

const sqlDescribeDump = `
	SELECT administrator, (SELECT version - dirty::int FROM schema_migrations), (SELECT max(version) FROM river_migration),
		(SELECT jsonb_object_agg(sequencename, last_value) FROM pg_sequences WHERE schemaname = current_schema() AND last_value IS NOT NULL)
	FROM installation`

// A Snapshot is a consistent, read-only view of the whole database. It blocks no writer.
type Snapshot struct {
	Dump
	Outdated bool // the schema is older than this build's, so References cannot be used
	tx       pgx.Tx
}

// WithSnapshot calls fn with a snapshot. It does not migrate, so it can precede an upgrade.
func WithSnapshot(ctx context.Context, url string, fn func(*Snapshot) error) error {
	supported, err := latestMigration(migrations)
	if err != nil {
		return err
	}
	return runBulk(ctx, url, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		s := &Snapshot{tx: tx}
		err := tx.QueryRow(ctx, sqlDescribeDump).Scan(&s.Installation, &s.Schema, &s.QueueSchema, &s.Sequences)
		switch {
		case errors.Is(err, pgx.ErrNoRows):
			return problem.New(api.NotFound, "no server has used this database").WithHint("use the server's DATABASE_URL or --data")
		case err != nil:
			return err
		case s.Schema > supported:
			return newerSchemaError(s.Schema, supported)
		}
		s.Outdated = s.Schema < supported
		if s.Tables, err = listTables(ctx, tx); err != nil {
			return err
		}
		return fn(s)
	})
}

// Copy writes the rows of a table to w.
func (s *Snapshot) Copy(ctx context.Context, table Table, w io.Writer) error {
	_, err := s.tx.Conn().PgConn().CopyTo(ctx, w, table.copyStatement("TO STDOUT"))
	return err
}

// References is [Store.References] as of the snapshot.
func (s *Snapshot) References(ctx context.Context, since time.Time) ([]Reference, error) {
	return listReferences(ctx, s.tx, since)
}
