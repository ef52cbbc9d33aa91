package postgres

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

//go:embed migrations/*.sql
var migrations embed.FS

const sqlLockSchema = `
	SELECT pg_try_advisory_xact_lock(hashtextextended('assize schema', 0))`

// Migrate applies pending migrations in order; it never downgrades. If several processes call it, one migrates and
// the others wait. It rejects a newer, incompatible schema (docs/operations/database.md#migrations).
func Migrate(ctx context.Context, url string) error { return migrateTo(ctx, url, 0, 0) }

// migrateTo stops at these versions of the schema and the job queue; 0 means the latest.
func migrateTo(ctx context.Context, url string, schema uint, queue int) error {
	return migrateWith(ctx, url, migrations, schema, queue)
}

func migrateWith(ctx context.Context, url string, files fs.FS, schema uint, queue int) error {
	config, _, err := parseConfig(ctx, url)
	if err != nil {
		return err
	}
	config.MaxConns = 4 // the lock needs its own connection, whatever the URL sets
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return translateError(err)
	}
	defer pool.Close()
	lock, err := lockSchema(ctx, pool)
	if err != nil {
		return translateError(err)
	}
	defer func() { _ = lock.Rollback(context.WithoutCancel(ctx)) }()
	if err := checkSecondConnection(ctx, pool); err != nil {
		return err
	}
	if err := applyMigrations(ctx, pool, files, schema); err != nil {
		return err
	}
	river, err := rivermigrate.New(riverpgxv5.New(pool), nil)
	if err != nil {
		return translateError(err)
	}
	if _, err := river.Migrate(ctx, rivermigrate.DirectionUp, &rivermigrate.MigrateOpts{TargetVersion: queue}); err != nil {
		return migrationError("for the job queue", err)
	}
	return nil
}

const sqlNoIdleTimeout = `
	SET LOCAL idle_in_transaction_session_timeout = 0`

// lockSchema returns a transaction that holds the migration lock. It polls, because blocked
// replicas could occupy all of a transaction pooler's connections.
func lockSchema(ctx context.Context, pool *pgxpool.Pool) (pgx.Tx, error) {
	for {
		tx, err := pool.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.ReadCommitted})
		if err != nil {
			return nil, err
		}
		var locked bool
		err = tx.QueryRow(ctx, sqlLockSchema).Scan(&locked)
		if locked {
			if _, err = tx.Exec(ctx, sqlNoIdleTimeout); err == nil {
				return tx, nil
			}
		}
		err = cmp.Or(err, tx.Rollback(ctx))
		if err == nil {
			err = sleep(ctx, 100*time.Millisecond)
		}
		if err != nil {
			return nil, err
		}
	}
}

// checkSecondConnection turns a hang behind an exhausted pooler into an error.
func checkSecondConnection(ctx context.Context, pool *pgxpool.Pool) error {
	limited, cancel := context.WithTimeout(ctx, pool.Config().ConnConfig.ConnectTimeout)
	defer cancel()
	err := pool.Ping(limited)
	if err != nil && ctx.Err() == nil {
		return withCause(problem.New(api.Unavailable, "cannot open a second database connection, which migrations need").
			WithHint("raise the pooler's pool size or the database's connection limit"), err)
	}
	return translateError(err)
}

const sqlCreateVersionTable = `
	CREATE TABLE IF NOT EXISTS schema_migrations (version bigint NOT NULL PRIMARY KEY, dirty boolean NOT NULL)`

// sqlLockVersionTable also makes the caller wait for a migration that a killed replica's session is still committing.
const sqlLockVersionTable = `
	LOCK TABLE schema_migrations IN EXCLUSIVE MODE`

const sqlClearVersion = `
	DELETE FROM schema_migrations`

const sqlSetVersion = `
	INSERT INTO schema_migrations (version, dirty) VALUES (@version, false)`

// A migrationTarget is a pool, or a transaction within which each migration gets a savepoint.
type migrationTarget interface {
	Begin(context.Context) (pgx.Tx, error)
	QueryRow(context.Context, string, ...any) pgx.Row
}

// applyMigrations applies the missing migrations, each in one transaction with its version number.
func applyMigrations(ctx context.Context, db migrationTarget, files fs.FS, target uint) error {
	all, err := migrationNumbers(files)
	if err != nil {
		return err
	}
	entries, err := fs.ReadDir(files, "migrations")
	if err != nil {
		return err
	}
	have, err := schemaVersion(ctx, db)
	if err != nil {
		return migrationError("check", err)
	}
	if latest := all[len(all)-1]; target > latest {
		return newerSchemaError(target, latest)
	} else if have > latest {
		return checkCompatible(ctx, db, have, latest)
	}
	for i, version := range all {
		if version <= have || target != 0 && version > target {
			continue
		}
		text, err := fs.ReadFile(files, "migrations/"+entries[i].Name())
		if err != nil {
			return err
		}
		if err := pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error { return applyMigration(ctx, tx, version, string(text)) }); err != nil {
			return migrationError(fmt.Sprint(version), err)
		}
	}
	return nil
}

func applyMigration(ctx context.Context, tx pgx.Tx, version uint, text string) error {
	for _, query := range []string{sqlCreateVersionTable, sqlLockVersionTable} {
		if _, err := tx.Exec(ctx, query); err != nil {
			return err
		}
	}
	if have, err := schemaVersion(ctx, tx); err != nil || have >= version {
		return err
	}
	for _, query := range []string{text, sqlClearVersion} {
		if _, err := tx.Exec(ctx, query); err != nil {
			return err
		}
	}
	_, err := tx.Exec(ctx, sqlSetVersion, pgx.NamedArgs{"version": version})
	return err
}

// migrationError returns the error for a failed migration, with a hint.
func migrationError(which string, err error) error {
	why := "the database could not be reached"
	var refused *pgconn.PgError
	if errors.As(err, &refused) {
		why = fmt.Sprintf("%s (SQLSTATE %s)", refused.Message, refused.Code)
	}
	return withCause(problem.New(api.Unavailable, "database migration %s failed and was rolled back: %s", which, why).
		WithHint("fix the cause and restart; the previous Assize version still works with this database"), err)
}

const sqlCompatibleSchemas = `
	SELECT compatible_schemas() @> int8range(@own, @have, '[]')`

// checkCompatible accepts a newer schema that declares this build's to be compatible, so that
// replicas can be upgraded one at a time.
func checkCompatible(ctx context.Context, db migrationTarget, have, own uint) error {
	var compatible bool
	err := db.QueryRow(ctx, sqlCompatibleSchemas, pgx.NamedArgs{"own": own, "have": have}).Scan(&compatible)
	if err == nil && !compatible {
		return newerSchemaError(have, own)
	}
	return translateError(err)
}

func newerSchemaError(have, latest uint) error {
	return problem.New(api.Refused, "the database has schema %d, but this version of Assize supports at most %d", have, latest).
		WithHint("run the Assize version that last used this database, or a later one; downgrades are not supported")
}

// latestMigration returns the number of the last migration.
func latestMigration(files fs.FS) (uint, error) {
	all, err := migrationNumbers(files)
	if err != nil {
		return 0, err
	}
	return all[len(all)-1], nil
}

// migrationNumbers returns all migration numbers in ascending order.
func migrationNumbers(files fs.FS) ([]uint, error) {
	entries, err := fs.ReadDir(files, "migrations")
	if err != nil {
		return nil, err
	}
	var all []uint
	for _, entry := range entries {
		var n uint
		if _, err := fmt.Sscanf(entry.Name(), "%06d_", &n); err != nil || len(all) > 0 && n <= all[len(all)-1] {
			return nil, fmt.Errorf("migration %s has a missing or duplicate number", entry.Name())
		}
		all = append(all, n)
	}
	return all, nil
}

// Earlier releases left a version marked dirty when its migration was rolled back.
const sqlSchemaVersion = `
	SELECT version - dirty::int FROM schema_migrations`

// schemaVersion returns the last applied migration, or 0 for an empty database.
func schemaVersion(ctx context.Context, db interface {
	QueryRow(context.Context, string, ...any) pgx.Row
}) (version uint, err error) {
	err = db.QueryRow(ctx, sqlSchemaVersion).Scan(&version)
	var refused *pgconn.PgError
	if errors.Is(err, pgx.ErrNoRows) || errors.As(err, &refused) && refused.Code == codeUndefinedTable {
		return 0, nil
	}
	return version, err
}

// checkSchemaVersion returns an error unless the database has this build's schema, or a compatible one.
func checkSchemaVersion(ctx context.Context, pool *pgxpool.Pool) error {
	latest, err := latestMigration(migrations)
	if err != nil {
		return err
	}
	have, err := schemaVersion(ctx, pool)
	if err != nil {
		return translateError(err)
	}
	if have > latest {
		return checkCompatible(ctx, pool, have, latest)
	}
	if have < latest {
		return problem.New(api.Conflict, "the database has schema %d, and this version of Assize needs %d", have, latest).
			WithHint("migrate the database first")
	}
	return nil
}
