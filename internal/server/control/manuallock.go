package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// LockStack locks a stack manually. The lock stays until it is explicitly released.
func (c *Control) LockStack(ctx context.Context, who identity.Principal, stack string, r postgres.LockRequest) error {
	return c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		_, err := u.LockStack(ctx, who, stack, r)
		return err
	})
}

// BreakLock removes a lock by its ID, so that a stale page cannot break a newer one.
func (c *Control) BreakLock(ctx context.Context, who identity.Principal, stack, id, reason string) error {
	return c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		broken, err := u.ForceUnlock(ctx, who, stack, reason)
		if err == nil && broken.ID != id {
			return problem.New(api.Stale, "the lock has changed since you loaded the page").WithHint("check who holds it now")
		}
		return err
	})
}

// A StateRestorer is [Control.RollbackState] or [Control.ImportQuarantined].
type StateRestorer func(ctx context.Context, who identity.Principal, id, key string) (postgres.StateVersion, error)

// RestoreState calls restore under a new lock, if current is still the ID of the stack's state. It never reuses a lock
// that the caller already holds, because that lock may belong to a running apply.
func (c *Control) RestoreState(ctx context.Context, who identity.Principal, stack, current, id string, restore StateRestorer) error {
	if err := c.View(ctx, func(v *postgres.View) error { return v.MayRecoverState(ctx, who, stack) }); err != nil {
		return err
	}
	ctx, key := context.WithoutCancel(ctx), rand.Text() // a closed tab must not leave the lock behind
	if err := c.LockStack(ctx, who, stack, postgres.LockRequest{Reason: "restoring state", Document: fmt.Appendf(nil, `{"ID":%q}`, key)}); err != nil {
		return err
	}
	s, err := Read(ctx, c, who, (*postgres.View).Stack, stack)
	if err == nil && s.State != nil && s.State.ID != current {
		err = problem.New(api.Stale, "the state has changed since you loaded the page").WithHint("review the current version and try again")
	}
	if err == nil {
		_, err = restore(ctx, who, id, key)
	}
	return cmp.Or(err, c.UnlockKey(ctx, who, stack, key))
}
