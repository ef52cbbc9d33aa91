//go:build integration

package postgres_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func allowTakeover(t *testing.T, store *postgres.Store, w world, r forge.Repository) {
	t.Helper()
	mustUpdate(t, store, func(u *postgres.Update) error { return u.AllowTakeover(t.Context(), w.owner, w.stack.ID, r.Name) })
}

func TestTakeoverNeedsPermission(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w, ctx := newWorld(t, store), t.Context()
	_, repository, _ := newRollout(t, store, w)

	expect := func(step, key, name string, want bool) {
		t.Helper()
		wanted := map[string]string{key: name}
		if err := store.UnlinkRepositoryStacks(ctx, repository.ID, wanted); err != nil {
			t.Fatal(err)
		}
		linked, err := store.EnsureRepositoryStacks(ctx, repository, wanted)
		if err != nil || (linked[key].Stack != "") != want {
			t.Fatalf("%s: linked %v, %v", step, linked, err)
		}
		if withheld, err := store.WithheldStacks(ctx, repository, wanted); err != nil || (withheld[key] == "") != want {
			t.Fatalf("%s: withheld %v, %v", step, withheld, err)
		}
	}
	reconnect := func(remoteID int64) {
		mustUpdate(t, store, func(u *postgres.Update) error { return u.DisconnectRepository(ctx, w.owner, repository.ID) })
		repository.ID, repository.RemoteID = "", remoteID
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			repository, err = u.ConnectRepository(ctx, w.owner, repository)
			return err
		})
	}

	expect("a new stack", "own", "", true)
	expect("a new named stack", "named", "fresh", true)
	expect("its directory is renamed", "renamed", "fresh", true)
	expect("an existing stack", "live", w.stack.Name, false)
	expect("asking again", "live", w.stack.Name, false)
	expect("a known key names it", "renamed", w.stack.Name, false)

	allowTakeover(t, store, w, repository)
	expect("allowed", "live", w.stack.Name, true)
	expect("allowed and renamed", "moved", w.stack.Name, true)

	mustUpdate(t, store, func(u *postgres.Update) error { return u.DenyTakeover(ctx, w.owner, w.stack.ID, repository.Name) })
	expect("taken back", "moved", w.stack.Name, false)

	allowTakeover(t, store, w, repository)
	reconnect(repository.RemoteID)
	expect("its own stack after a reconnection", "own", "", true)
	expect("a named stack after a reconnection", "moved", w.stack.Name, false)

	reconnect(repository.RemoteID + 1)
	expect("another repository of the same name", "own", "", false)
}
