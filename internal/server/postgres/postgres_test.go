//go:build integration

package postgres_test

import (
	"context"
	"math"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// openStore returns a store, and a direct connection to its database.
func openStore(t *testing.T) (*postgres.Store, *pgx.Conn) {
	t.Helper()
	url := postgrestest.URL(t)
	store, err := postgres.Open(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	return store, connectDatabase(t, url)
}

func connectDatabase(t *testing.T, url string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// queryCount returns the one number that a query gives.
func queryCount(t *testing.T, conn *pgx.Conn, sql string, args ...any) int {
	t.Helper()
	var n int
	if err := conn.QueryRow(t.Context(), sql, args...).Scan(&n); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return n
}

func executeSQL(t *testing.T, conn *pgx.Conn, sql string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), sql); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
}

func mustUpdate(t *testing.T, store *postgres.Store, fn func(*postgres.Update) error) {
	t.Helper()
	if err := store.Update(t.Context(), fn); err != nil {
		t.Fatal(err)
	}
}

func mustView(t *testing.T, store *postgres.Store, fn func(*postgres.View) error) {
	t.Helper()
	if err := store.View(t.Context(), fn); err != nil {
		t.Fatal(err)
	}
}

// registerUser creates a user without permissions.
func registerUser(t *testing.T, store *postgres.Store, name string) identity.Principal {
	t.Helper()
	who := postgres.NewUser(name)
	mustUpdate(t, store, func(u *postgres.Update) error { return u.Register(t.Context(), who) })
	return who
}

// createOrganisation creates a site administrator and an organisation that they own.
func createOrganisation(t *testing.T, store *postgres.Store, name string) (identity.Principal, identity.Scope) {
	t.Helper()
	owner := registerUser(t, store, name+"-owner")
	var o postgres.Organisation
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		if err = u.SetSiteAdmin(t.Context(), postgres.Server(), owner.ID, true); err != nil {
			return err
		}
		o, err = u.CreateOrganisation(t.Context(), owner, name)
		return err
	})
	return owner, identity.Scope{Organisation: o.ID}
}

func createProject(t *testing.T, store *postgres.Store, who identity.Principal, organisation, name string) identity.Scope {
	t.Helper()
	var p postgres.Project
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		p, err = u.CreateProject(t.Context(), who, organisation, name)
		return err
	})
	return identity.Scope{Organisation: organisation, Project: p.ID}
}

// auditEntries returns the audit log of an organisation, as its owner reads it.
func auditEntries(t *testing.T, store *postgres.Store, who identity.Principal, organisation string) []identity.Entry {
	t.Helper()
	var all []identity.Entry
	mustView(t, store, func(v *postgres.View) (err error) {
		all, err = v.AuditAfter(t.Context(), who, organisation, 0, math.MaxInt32)
		return err
	})
	return all
}
