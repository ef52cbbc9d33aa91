package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	defaultPoolSize       = 16
	defaultConnectTimeout = 15 * time.Second
)

const sqlBackendPID = `
	SELECT pg_backend_pid()`

// parseConfig parses a database URL and connects once, to report the cause of a failure,
// check the version and detect a pooler. It sets only start-up parameters that PgBouncer accepts.
func parseConfig(ctx context.Context, url string) (config *pgxpool.Config, pooled bool, err error) {
	given, err := pgconn.ParseConfig(url) // unlike pgxpool's parser, this one retains the options that pgx consumes
	if err == nil {
		config, err = pgxpool.ParseConfig(url)
	}
	if err != nil {
		return nil, false, badURL()
	}
	if given.RuntimeParams["pool_max_conns"] == "" {
		config.MaxConns = max(config.MaxConns, defaultPoolSize)
	}
	c := config.ConnConfig
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, defaultConnectTimeout)
	c.RuntimeParams["application_name"] = cmp.Or(c.RuntimeParams["application_name"], "assize")
	c.RuntimeParams["timezone"] = "UTC"
	c.OnPgError = recordConflicts(c.OnPgError)
	conn, err := pgx.ConnectConfig(ctx, c)
	if err != nil {
		return nil, false, connectFailure(c, err)
	}
	defer conn.Close(ctx)
	if err := checkServerVersion(conn.PgConn().ParameterStatus("server_version")); err != nil {
		return nil, false, err
	}
	if pooled, err = detectPooler(ctx, conn); err != nil {
		return nil, false, connectFailure(c, err)
	}
	if pooled && given.RuntimeParams["default_query_exec_mode"] == "" {
		c.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe // no named prepared statements
	}
	return config, pooled, nil
}

// checkServerVersion refuses a server on which the migrations would stop with a syntax error.
// A pooler may report no version.
func checkServerVersion(version string) error {
	var major int
	if _, err := fmt.Sscanf(version, "%d", &major); err != nil || major >= cluster.MinMajorVersion {
		return nil
	}
	return problem.New(api.Invalid, "the database runs PostgreSQL %d: must be %d or later", major, cluster.MinMajorVersion).
		WithHint("upgrade it, or set DATABASE_URL to a newer server")
}

// detectPooler reports whether the connection goes through a pooler. Poolers invent the process ID in their
// cancellation key, so it differs from the backend's.
func detectPooler(ctx context.Context, conn *pgx.Conn) (bool, error) {
	// Limit the wait, because a pooler accepts clients even when it has no server connection for them.
	ctx, cancel := context.WithTimeout(ctx, conn.Config().ConnectTimeout)
	defer cancel()
	var pid uint32
	err := conn.QueryRow(ctx, sqlBackendPID, pgx.QueryExecModeExec).Scan(&pid)
	return pid != conn.PgConn().PID(), err
}

// connectFailure explains a failed start-up connection to the operator.
func connectFailure(config *pgx.ConnConfig, err error) error {
	var connect *pgconn.ConnectError
	if errors.As(err, &connect) {
		err = connect.Unwrap()
	}
	// pgx reports one line per address and TLS mode, so drop the repetitions and join the rest.
	cause := strings.Join(slices.Compact(strings.Split(err.Error(), "\n")), "; ")
	hint := "check the host and port in DATABASE_URL, and that Postgres and any pooler are running"
	var refused *pgconn.PgError
	switch {
	case errors.As(err, &refused):
		cause = fmt.Sprintf("%s (SQLSTATE %s)", refused.Message, refused.Code)
		hint = "check the user, password, database name and sslmode in DATABASE_URL, and the log of Postgres or its pooler"
	case strings.Contains(strings.ToLower(cause), "tls"):
		hint = "check sslmode and sslrootcert in DATABASE_URL, and the database server's certificate"
	}
	if config.Password != "" {
		cause = strings.ReplaceAll(cause, config.Password, "***")
	}
	return withCause(problem.New(api.Unavailable, "the database cannot be reached: %s", cause).WithHint("%s", hint), err)
}
