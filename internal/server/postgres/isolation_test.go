//go:build integration

package postgres_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
)

func openURL(t *testing.T, url string) *postgres.Store {
	t.Helper()
	store, err := postgres.Open(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	return store
}

func createStacks(t *testing.T, store *postgres.Store, n int) (owner identity.Principal, stacks []postgres.Stack) {
	t.Helper()
	owner, org := createOrganisation(t, store, "acme")
	p := createProject(t, store, owner, org.Organisation, "one")
	stacks = make([]postgres.Stack, n)
	for i := range stacks {
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			stacks[i], err = u.CreateStack(t.Context(), owner, postgres.Stack{Project: p.Project, Name: fmt.Sprint("s", i)})
			return err
		})
	}
	return owner, stacks
}

func TestMixedUpdates(t *testing.T) {
	t.Parallel()
	url := postgrestest.URL(t)
	checkMixedUpdates(t, url, connectDatabase(t, url))
}

// checkMixedUpdates increments counters from two replicas with both kinds of update.
func checkMixedUpdates(t *testing.T, url string, direct *pgx.Conn) {
	ctx, stores := t.Context(), []*postgres.Store{openURL(t, url), openURL(t, url)}
	owner, stacks := createStacks(t, stores[0], 2)
	before := len(auditEntries(t, stores[0], owner, stacks[0].Organisation))
	const writers, each = 12, 8
	var all sync.WaitGroup
	for w := range writers {
		store, id := stores[w%2], stacks[w/2%2].ID
		increment := func(u *postgres.Update) error {
			s, err := u.Stack(ctx, owner, id)
			var counter struct{ N int }
			if err != nil {
				return err
			}
			if err := json.Unmarshal(s.Settings, &counter); err != nil {
				return err
			}
			s.Settings = fmt.Appendf(nil, `{"N":%d}`, counter.N+1)
			_, err = u.ChangeStack(ctx, owner, s)
			return err
		}
		all.Go(func() {
			for range each / 2 {
				if err := errors.Join(store.UpdateStack(ctx, id, increment), store.Update(ctx, increment)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	log := auditEntries(t, stores[1], owner, stacks[0].Organisation)
	sum := queryCount(t, direct, "SELECT sum((settings->>'N')::int) FROM stacks")
	if err := identity.Verify(slices.Values(log)); err != nil || sum != writers*each || len(log)-before != sum {
		t.Errorf("sum %d and %d audit entries, want %d: %v", sum, len(log)-before, writers*each, err)
	}
	if n := queryCount(t, direct, "SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database WHERE locktype = 'advisory' AND datname = current_database()"); n != 0 {
		t.Errorf("%d advisory locks leaked", n)
	}
}

// TestStackUpdatesOverlap commits one stack's update inside another's, and both inside a
// deletion that has already taken its snapshot.
func TestStackUpdatesOverlap(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	ctx := t.Context()
	owner, stacks := createStacks(t, store, 2)
	lock := func(s postgres.Stack, then func() error) error {
		return store.UpdateStack(ctx, s.ID, func(u *postgres.Update) error {
			_, err := u.LockStack(ctx, owner, s.ID, postgres.LockRequest{})
			u.Tx() // sends the queued statements
			return errors.Join(err, then())
		})
	}
	lockBoth := sync.OnceValue(func() error {
		return lock(stacks[0], func() error { return lock(stacks[1], func() error { return nil }) })
	})
	err := store.Update(ctx, func(u *postgres.Update) error {
		_, err := u.Stack(ctx, owner, stacks[0].ID)
		if err := errors.Join(err, lockBoth()); err != nil {
			t.Fatal(err)
		}
		return u.DeleteStack(ctx, owner, stacks[0].ID, false)
	})
	if problem.Code(err) != api.Locked {
		t.Errorf("deleting a stack that was locked meanwhile: %v", err)
	}
}
