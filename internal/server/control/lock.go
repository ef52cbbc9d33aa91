package control

import (
	"context"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// UnlockKey releases the lock with this key. The http backend sends a force-unlock like any other unlock, so releasing
// another principal's lock counts as a force-unlock (docs/reference/state.md#http-backend).
func (c *Control) UnlockKey(ctx context.Context, who identity.Principal, stack, key string) error {
	return c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		l, err := u.StackLock(ctx, who, stack)
		if err != nil {
			return err
		}
		own := l != nil && l.Holder.Kind == who.Kind && l.Holder.ID == who.ID
		if l == nil || own && l.Key() == key || key != l.ShownKey() {
			return u.UnlockStack(ctx, who, stack, key)
		}
		_, err = u.ForceUnlock(ctx, who, stack, "")
		return err
	})
}

// UnlockSession releases a stack's lock if the requesting process took it.
func (c *Control) UnlockSession(ctx context.Context, who identity.Principal, stack string) error {
	session := postgres.ClientSession(ctx)
	if session == "" {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	return c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		l, err := u.StackLock(ctx, who, stack)
		if err != nil || l == nil || l.Session != session {
			return err
		}
		return u.UnlockStack(ctx, who, stack, "")
	})
}
