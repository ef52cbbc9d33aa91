package postgres

import (
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// conflictKey names a connection's last conflict in its custom data.
const conflictKey = "conflict"

// recordConflicts returns an error handler that stores serialization failures and deadlocks on the
// connection. Any statement can fail with one, including a read, and the update must be retried even
// if its function ignores that error or replaces it with another.
func recordConflicts(next pgconn.PgErrorHandler) pgconn.PgErrorHandler {
	return func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		if isRetryable(err) {
			conn.CustomData()[conflictKey] = err
		}
		return next(conn, err)
	}
}

// recordedConflict returns the connection's last conflict since [forgetConflict], or nil.
func recordedConflict(conn *pgxpool.Conn) error {
	err, _ := conn.Conn().PgConn().CustomData()[conflictKey].(error)
	return err
}

func forgetConflict(conn *pgxpool.Conn) {
	delete(conn.Conn().PgConn().CustomData(), conflictKey)
}
