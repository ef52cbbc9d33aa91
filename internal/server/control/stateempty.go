package control

import (
	"context"

	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/run"
)

// StateIsEmpty reports whether a stack is known to have no resources, and whether the server has seen any state of the
// stack. If the stack keeps its state in its own backend, the server goes by the state that the last run saw.
func (c *Control) StateIsEmpty(ctx context.Context, stack string) (empty, seen bool, err error) {
	from, err := c.store.IndexSources(ctx, stack)
	if err != nil || from.State == nil && from.OwnBackend == nil && from.Applied == nil {
		return false, false, err
	}
	// An apply that has not succeeded may still be creating resources, or may have lost track of some.
	if last := from.Applied; last != nil && last.Stage != run.StageApplied {
		return false, true, nil
	}

	index, err := c.buildIndex(ctx, stack, from, inventory.Filter{})
	return err == nil && index.Observed.ID != "" && index.Gap == "" && len(index.Resources) == 0, true, err
}
