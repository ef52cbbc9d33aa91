//go:build integration

package postgres_test

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestChainOfManyWriters checks that 32 concurrent writers on two pools produce one gapless chain,
// without failures (docs/operations/database.md#audit-chains).
func TestChainOfManyWriters(t *testing.T) {
	t.Parallel()
	const writers, each = 32, 2
	url := postgrestest.URL(t) + "&pool_max_conns=16" // so that the writers really run concurrently
	var stores [2]*postgres.Store
	for i := range stores {
		var err error
		if stores[i], err = postgres.Open(t.Context(), url); err != nil {
			t.Fatal(err)
		}
		defer stores[i].Close()
	}
	store := stores[0]
	owner, org := createOrganisation(t, store, "acme")
	_, neighbour := createOrganisation(t, store, "neighbour")
	stranger := registerUser(t, store, "stranger")
	var all sync.WaitGroup
	var runs atomic.Int64
	for w := range writers {
		all.Go(func() {
			from := stores[w%2]
			for n := range each {
				err := from.Update(t.Context(), func(u *postgres.Update) error {
					runs.Add(1)
					_, err := u.CreateProject(t.Context(), owner, org.Organisation, fmt.Sprintf("p-%d-%d", w, n))
					return err
				})
				if err != nil {
					t.Errorf("writer %d: %v", w, err)
				}
			}
			err := from.View(t.Context(), func(v *postgres.View) error {
				_, err := v.Teams(t.Context(), stranger, org.Organisation)
				return err
			})
			if err == nil {
				t.Errorf("writer %d: a stranger sees the teams", w)
			}
		})
	}
	all.Wait()
	// Each write takes one attempt to find its chain and one with the chain's lock, plus a few for
	// false conflicts on index pages.
	if n := runs.Load(); n > writers*each*9/4 {
		t.Errorf("%d updates took %d tries", writers*each, n)
	}
	log := auditEntries(t, store, owner, org.Organisation)
	if want := 1 + writers*each + writers; len(log) != want {
		t.Errorf("%d entries, want %d", len(log), want)
	}
	if err := identity.Verify(slices.Values(log)); err != nil {
		t.Error(err)
	}
	for _, e := range log {
		if e.Scope.Organisation == neighbour.Organisation {
			t.Errorf("entry %d belongs to another organisation", e.Sequence)
		}
	}
}

// TestAppendOnly checks that the tables themselves reject changes to history.
func TestAppendOnly(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	_, org := createOrganisation(t, store, "acme")
	chain := "'" + org.Organisation + "'"
	const columns = "at, principal_kind, principal_id, principal_name, principal_organisation, scope_organisation, scope_project, scope_stack, action, object, outcome, detail"
	for what, sql := range map[string]string{
		"change":   "UPDATE audit_entries SET outcome = 'forbidden'",
		"delete":   "DELETE FROM audit_entries",
		"truncate": "TRUNCATE audit_entries CASCADE",
		"gap": "INSERT INTO audit_entries (chain, sequence, previous, digest, " + columns + ") SELECT chain, 3, digest, 'sha256:' || repeat('0', 64), " +
			columns + " FROM audit_entries WHERE chain = " + chain,
		"wrong previous": "INSERT INTO audit_entries (chain, sequence, previous, digest, " + columns + ") SELECT chain, 2, 'sha256:' || repeat('1', 64), 'sha256:' || repeat('0', 64), " +
			columns + " FROM audit_entries WHERE chain = " + chain,
		"head of nothing": "UPDATE audit_heads SET sequence = 2 WHERE chain = " + chain,
		"head taken back": "UPDATE audit_heads SET sequence = NULL WHERE chain = " + chain,
	} {
		if _, err := conn.Exec(t.Context(), sql); err == nil {
			t.Errorf("%s: it was done", what)
		}
	}
}
