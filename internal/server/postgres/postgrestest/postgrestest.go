// Package postgrestest gives each test its own PostgreSQL database, copied from a
// migrated template in a private cluster that stops with the test process.
package postgrestest

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// A shared cluster serves the tests of one process.
type shared struct {
	*cluster.Cluster
	count atomic.Int64 // databases created so far
}

// start runs once per process. The cluster needs no explicit stop: see package cluster.
var start = sync.OnceValues(func() (*shared, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	bin, err := tooltest.Dir()
	if err != nil {
		return nil, err
	}
	programs, err := cluster.Find(filepath.Join(bin, "postgres"))
	if err != nil {
		return nil, err
	}
	c, err := cluster.Scratch(ctx, programs)
	if err != nil {
		return nil, err
	}
	s := &shared{Cluster: c}
	if err := s.executeSQL(ctx, "CREATE DATABASE migrated"); err != nil {
		return nil, err
	}
	return s, postgres.Migrate(ctx, s.URL("migrated"))
})

func (s *shared) executeSQL(ctx context.Context, sql string) error {
	conn, err := pgx.Connect(ctx, s.URL("postgres"))
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, sql)
	return err
}

// URL returns the URL of a new, empty database with this build's schema.
func URL(t testing.TB) string {
	t.Helper()
	return cloneDatabase(t, "migrated")
}

// Empty returns the URL of a new database without any schema.
func Empty(t testing.TB) string {
	t.Helper()
	return cloneDatabase(t, "template1")
}

// Copy returns the URL of a copy of a database from [URL], which must have no connections.
func Copy(t testing.TB, address string) string {
	t.Helper()
	config, err := pgx.ParseConfig(address)
	if err != nil {
		t.Fatal(err)
	}
	return cloneDatabase(t, config.Database)
}

// cloneDatabase copies a template database, and drops the copy when the test ends.
func cloneDatabase(t testing.TB, template string) string {
	t.Helper()
	tooltest.Require(t, "PostgreSQL")
	s, err := start()
	if err != nil {
		t.Fatalf("no Postgres for this test: %v", err)
	}
	name := fmt.Sprintf("test_%d", s.count.Add(1))
	if err := s.executeSQL(t.Context(), "CREATE DATABASE "+name+" TEMPLATE "+template+" STRATEGY FILE_COPY"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.executeSQL(context.Background(), "DROP DATABASE "+name+" WITH (FORCE)"); err != nil {
			t.Error(err)
		}
	})
	return s.URL(name)
}

// Open returns a store with its own new database.
func Open(t testing.TB) *postgres.Store {
	t.Helper()
	store, err := postgres.Open(t.Context(), URL(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	return store
}
