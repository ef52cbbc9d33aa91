//go:build integration

package postgres_test

import (
	"errors"
	"testing"

	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestMoveDetachesProjectSets(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	ctx := t.Context()
	shared := postgres.VariableSet{Organisation: w.org.Organisation, Name: "shared", Stacks: []string{w.stack.ID}}
	owned := postgres.VariableSet{Project: w.stack.Project, Name: "owned", Stacks: []string{w.stack.ID}}
	moved := w.stack
	moved.Project = w.project.Project
	mustUpdate(t, store, func(u *postgres.Update) error {
		var sharedErr, ownedErr error
		shared, sharedErr = u.CreateVariableSet(ctx, w.owner, shared)
		owned, ownedErr = u.CreateVariableSet(ctx, w.owner, owned)
		_, awayErr := u.ChangeStack(ctx, w.owner, moved)
		_, backErr := u.ChangeStack(ctx, w.owner, w.stack)
		return errors.Join(sharedErr, ownedErr, awayErr, backErr)
	})
	mustView(t, store, func(v *postgres.View) error {
		sets, err := v.VariableSetsOf(ctx, w.owner, w.stack.ID)
		if len(sets) != 1 || sets[0].ID != shared.ID {
			t.Errorf("after a move and back, the stack has the sets %v, want only %s", sets, shared.Name)
		}
		return err
	})
}
