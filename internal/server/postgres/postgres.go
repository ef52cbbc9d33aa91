// Package postgres is the server's store and contains all its SQL. Requests go
// through [View] and [Update], whose methods check permissions with package identity
// and write the audit log. The other methods of [Store] are for the server's own work,
// and most check no permission. See docs/operations/database.md.
package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Store is one database, which any number of processes may use at once.
type Store struct {
	pool      *pgxpool.Pool
	pooled    bool // behind a pooler such as PgBouncer, so session state is unavailable
	log       *slog.Logger
	jobs      *river.Client[pgx.Tx] // inserts only
	handlers  sync.Map              // job kind to func(*river.Workers)
	queues    waitQueues
	listeners listeners
	replica   replicaFacts
}

// Open connects to a database that [Migrate] has brought to this build's schema. The url
// is a Postgres URL or keyword string, and may lead to a session or transaction pooler.
func Open(ctx context.Context, url string) (*Store, error) {
	config, pooled, err := parseConfig(ctx, url)
	if err != nil {
		return nil, err
	}
	if !pooled {
		config.AfterConnect = func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, sqlUpdateSettings, pgx.NamedArgs{"local": false})
			return err
		}
	}
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, translateError(err)
	}
	if err := checkSchemaVersion(ctx, pool); err != nil {
		pool.Close()
		return nil, err
	}
	s := &Store{pool: pool, pooled: pooled, log: slog.New(slog.DiscardHandler)}
	s.queues.byKey, s.listeners.byTopic = map[string]*waitQueue{}, map[string]map[chan struct{}]bool{}
	s.listeners.sender = newID("")
	if s.jobs, err = s.riverClient(nil, nil); err != nil {
		pool.Close()
		return nil, err
	}
	Handle(s, func(ctx context.Context, job expire) error {
		return s.Update(ctx, func(u *Update) error { return u.expireToken(ctx, job.Token) })
	})
	return s, nil
}

// SetLogger sets the log for job and notification failures. Call it before using the store.
func (s *Store) SetLogger(log *slog.Logger) { s.log = log }

// Close waits for running transactions and closes all connections.
func (s *Store) Close() {
	s.listeners.close()
	s.pool.Close()
}

// badURL returns the error for an invalid database URL. It gives no details, because the parser's error would quote the
// password.
func badURL() error {
	return problem.New(api.Invalid, "invalid database URL").
		WithHint("use the form postgres://user:password@host:5432/database?sslmode=verify-full")
}

// translateError converts a database error for callers. The Postgres message may quote values, so it
// becomes the cause, which is not shown. Problems and non-database errors are returned unchanged.
func translateError(err error) error {
	var known *problem.Error
	var connect *pgconn.ConnectError
	var refused *pgconn.PgError
	switch {
	case err == nil || errors.As(err, &known):
		return err
	case errors.Is(err, pgx.ErrNoRows):
		return withCause(notFound(), err)
	case errors.Is(err, errOrganisationBusy):
		return contentionError(err)
	case errors.As(err, &connect):
		return unreachableError(err)
	case errors.As(err, &refused):
		return translateServerError(refused)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return withCause(problem.New(api.Limited, "request timed out or was cancelled; this request had no effect"), err)
	}
	return err
}

// duplicates are the messages of the unique constraints that are not about a name.
var duplicates = map[string]string{
	"run_triggers_once":       "the stack already has a run trigger after this source",
	"memberships_once":        "the user is already a member of the organisation",
	"memberships_invited":     "the email address has already been invited",
	"policy_attachments_once": "the policy set is already attached there",
	"repositories_on_forge":   "the repository is already connected",
}

// translateServerError converts a Postgres error for callers.
func translateServerError(serverErr *pgconn.PgError) error {
	var p *problem.Error
	switch {
	case serverErr.Severity != "ERROR":
		return unreachableError(serverErr)
	case isRetryable(serverErr):
		return contentionError(serverErr)
	case serverErr.Code == codeDiskFull:
		p = problem.New(api.Unavailable, "the database's disk is full; this request had no effect").
			WithHint("ask the operator to free space, then try again")
	case serverErr.Code == codeUnique && serverErr.ConstraintName == "variables_key":
		p = problem.New(api.Conflict, "the name is already taken").WithHint("edit the variable that has this key, or choose another key")
	case serverErr.Code == codeUnique && duplicates[serverErr.ConstraintName] != "":
		p = problem.New(api.Conflict, "%s", duplicates[serverErr.ConstraintName])
	case serverErr.Code == codeUnique:
		p = problem.New(api.Conflict, "the name is already taken").
			WithHint("choose another name; names are case-insensitive")
	case serverErr.Code == codeForeignKey:
		p = problem.New(api.Conflict, "the resource is still in use, or refers to a deleted resource").
			WithHint("reload it, and remove any references to it first")
	case serverErr.Code == codeCheck || strings.HasPrefix(serverErr.Code, classData):
		p = problem.New(api.Invalid, "invalid value for the database (SQLSTATE %s); this request had no effect", strings.TrimSpace(serverErr.Code+" "+serverErr.ConstraintName))
	default:
		p = problem.New(api.Internal, "the database refused a statement (SQLSTATE %s); this request had no effect", serverErr.Code)
	}
	return withCause(p, serverErr)
}

// contentionError deliberately does not return a conflict: clients do not retry those, and on a lock
// request they would take one to mean that the lock is held.
func contentionError(err error) error {
	return withCause(problem.New(api.Limited, "too many concurrent updates; this request had no effect").
		WithHint("try again a little later"), err)
}

// ErrUnreachable is the cause of the errors of a database outage.
var ErrUnreachable = errors.New("no connection to the database")

// unreachableError returns the error for a connection that failed, or broke before anything was
// committed.
func unreachableError(err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err // cancelled by the caller, not a database failure
	}
	return withCause(problem.New(api.Unavailable, "the database cannot be reached; this request had no effect").
		WithHint("runs in progress continue; try again, and if the error persists, check the Postgres log"), errors.Join(ErrUnreachable, err))
}

func withCause(p *problem.Error, cause error) *problem.Error {
	p.Cause = cause
	return p
}

// The Postgres error codes and classes that are handled.
const (
	codeSerialization  = "40001"
	codeDeadlock       = "40P01"
	codeUnique         = "23505"
	codeForeignKey     = "23503"
	codeCheck          = "23514"
	codeDiskFull       = "53100"
	codeUndefinedTable = "42P01"
	classData          = "22" // invalid text, numeric overflow
)

// newID generates an ID with this prefix.
func newID(prefix string) string {
	var random [16]byte
	_, _ = rand.Read(random[:]) // never fails
	return identity.NewObjectID(prefix, random)
}

// databaseNow returns the moment of a change, as exact as the database keeps it.
func databaseNow() time.Time { return time.Now().UTC().Truncate(time.Microsecond) }
