package control

import (
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// lastIndexTime is how long a deletion waits for the stack's last changes to be indexed.
const lastIndexTime = 15 * time.Second

// DeleteStack deletes a stack. Its changes stay in the Explorer, so it first indexes those that
// still wait: a script deletes a stack sooner after its destroy than the indexer reads that run.
func (c *Control) DeleteStack(ctx context.Context, who identity.Principal, stack string, force bool) error {
	if err := c.View(ctx, func(v *postgres.View) error { return v.MayDeleteStack(ctx, who, stack, force) }); err != nil {
		return err
	}
	_ = c.indexLastEvents(ctx, stack) // a lost artifact must not make a stack impossible to delete
	return Change(ctx, c, who, (*postgres.Update).DeleteStack, stack, force)
}

func (c *Control) indexLastEvents(ctx context.Context, stack string) error {
	if pending, err := c.store.UnindexedEvents(ctx, stack, 1); err != nil || len(pending) == 0 {
		return err
	}
	from, err := c.store.IndexSources(ctx, stack)
	if err != nil {
		return err
	}
	filter, err := c.variableFilter(ctx, from.Secrets)
	if err != nil {
		return err
	}
	claim, err := c.store.TakeOverIndex(ctx, stack)
	if err != nil {
		return err
	}
	more := true
	for started := time.Now(); more && err == nil && time.Since(started) < lastIndexTime; {
		more, err = c.indexEvents(ctx, claim, filter)
	}
	return errors.Join(err, c.store.AbandonIndex(ctx, claim, false))
}
