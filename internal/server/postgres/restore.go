package postgres

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckRestore returns an error unless the dump can be restored into the database: an empty
// one, or one left by a failed restore or first start.
func CheckRestore(ctx context.Context, url string, dump Dump) error {
	supported, err := latestMigration(migrations)
	if err != nil {
		return err
	}
	if dump.Schema > supported {
		return problem.New(api.Refused, "the backup has schema %d, but this version of Assize supports at most %d", dump.Schema, supported).
			WithHint("restore it with the version that created it, or a later one")
	}
	return runBulk(ctx, url, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		tables, err := listTables(ctx, tx)
		if err != nil || len(tables) == 0 {
			return err
		}
		if !hasTable(tables, "installation") {
			return databaseNotEmpty()
		}
		return checkUnused(ctx, tx, dump)
	})
}

func hasTable(tables []Table, name string) bool {
	return slices.ContainsFunc(tables, func(t Table) bool { return t.Name == name })
}

func databaseNotEmpty() error {
	return problem.New(api.Refused, "the database is not empty; a restore never overwrites data").
		WithHint("point DATABASE_URL at a new database, or --data at a new directory")
}

func checkUnused(ctx context.Context, tx pgx.Tx, dump Dump) error {
	var used bool
	var schema uint
	err := tx.QueryRow(ctx, sqlInitialised).Scan(&used)
	if err == nil {
		err = tx.QueryRow(ctx, sqlSchemaVersion).Scan(&schema)
	}
	if err == nil && (used || schema > dump.Schema) {
		return databaseNotEmpty()
	}
	return err
}

const sqlLockInstallation = `
	LOCK TABLE installation`

// sqlLoadStatements returns the statements to run before and after a dump's tables are loaded. Dropping and re-adding
// the foreign keys allows any table order and validates the result. Unlike session_replication_role, it needs no
// superuser. They are re-added in their original order, which is the order of cascades.
const sqlLoadStatements = `
	WITH tables AS (SELECT quote_ident(name)::regclass AS t FROM unnest(@tables::text[]) name)
	SELECT string_agg(before, ';' ORDER BY step, id), string_agg(after, ';' ORDER BY step, id) FROM (
		SELECT 1, oid, format('ALTER TABLE %s DROP CONSTRAINT %I', t, conname),
			format('ALTER TABLE %s ADD CONSTRAINT %I %s', t, conname, pg_get_constraintdef(oid))
		FROM tables JOIN pg_constraint ON conrelid = t AND contype = 'f'
		UNION ALL SELECT 2, t::oid, format('ALTER TABLE %s DISABLE TRIGGER USER; TRUNCATE %s', t, t),
			format('ALTER TABLE %s ENABLE TRIGGER USER; ANALYZE %s', t, t) FROM tables
	) s (step, id, before, after)`

const sqlSetSequence = `
	SELECT setval(to_regclass(@name), @value)`

// Restore creates the dump's schema, and then loads, migrates and pauses the data in one transaction,
// so that no replica can start on it unpaused. Call [CheckRestore] first. It returns warnings for the operator.
func Restore(ctx context.Context, url string, dump Dump, taken time.Time, open func(Table) (io.ReadCloser, error)) (warnings []string, err error) {
	if err := migrateTo(ctx, url, dump.Schema, dump.QueueSchema); err != nil {
		return nil, err
	}
	err = runBulk(ctx, url, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		// Check again that the database is unused, because a server may have started on it since CheckRestore.
		if _, err := tx.Exec(ctx, sqlLockInstallation); err != nil {
			return err
		}
		if err := checkUnused(ctx, tx, dump); err != nil {
			return err
		}
		existing, err := listTables(ctx, tx)
		if err != nil {
			return err
		}
		all := dump.Tables
		dump.Tables = nil
		for _, table := range all {
			if hasTable(existing, table.Name) {
				dump.Tables = append(dump.Tables, table)
			} else {
				warnings = append(warnings, fmt.Sprintf("table %q is not part of Assize and was not restored", table.Name))
			}
		}
		if err := loadDump(ctx, tx, dump, open); err != nil {
			return err
		}
		if err := applyMigrations(ctx, tx, migrations, 0); err != nil {
			return err
		}
		return pauseRestored(ctx, tx, "", &taken)
	})
	if err != nil {
		return nil, err
	}
	return append(warnings, RestoredNotice), Migrate(ctx, url)
}

func loadDump(ctx context.Context, tx pgx.Tx, dump Dump, open func(Table) (io.ReadCloser, error)) error {
	var names []string
	for _, table := range dump.Tables {
		names = append(names, table.Name)
	}
	var query, after string
	if err := tx.QueryRow(ctx, sqlLoadStatements, pgx.NamedArgs{"tables": names}).Scan(&query, &after); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, query); err != nil {
		return err
	}
	for _, table := range dump.Tables {
		rows, err := open(table)
		if err != nil {
			return err
		}
		_, err = tx.Conn().PgConn().CopyFrom(ctx, rows, table.copyStatement("FROM STDIN"))
		if err := cmp.Or(err, rows.Close()); err != nil {
			return err
		}
	}
	for name, value := range dump.Sequences {
		if _, err := tx.Exec(ctx, sqlSetSequence, pgx.NamedArgs{"name": quoteName(name), "value": value}); err != nil {
			return err
		}
	}
	query = after
	_, err := tx.Exec(ctx, query)
	return err
}
