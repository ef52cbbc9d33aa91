package control

import (
	"context"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// Read calls one method of [postgres.View], such as (*postgres.View).Teams, in its own transaction.
func Read[A, T any](ctx context.Context, c *Control, who identity.Principal, method func(*postgres.View, context.Context, identity.Principal, A) (T, error), arg A) (T, error) {
	return viewResult(ctx, c, func(v *postgres.View) (T, error) { return method(v, ctx, who, arg) })
}

// Delete calls one method of [postgres.Update] that removes an object by ID, in its own transaction.
func Delete(ctx context.Context, c *Control, who identity.Principal, method func(*postgres.Update, context.Context, identity.Principal, string) error, id string) error {
	return c.Update(ctx, func(u *postgres.Update) error { return method(u, ctx, who, id) })
}

// Change calls one two-argument method of [postgres.Update] in its own transaction.
func Change[A, B any](ctx context.Context, c *Control, who identity.Principal, method func(*postgres.Update, context.Context, identity.Principal, A, B) error, a A, b B) error {
	return c.Update(ctx, func(u *postgres.Update) error { return method(u, ctx, who, a, b) })
}

func viewResult[T any](ctx context.Context, c *Control, fn func(*postgres.View) (T, error)) (out T, err error) {
	err = c.View(ctx, func(v *postgres.View) (err error) {
		out, err = fn(v)
		return err
	})
	return out, err
}

func updateResult[T any](ctx context.Context, c *Control, fn func(*postgres.Update) (T, error)) (out T, err error) {
	err = c.Update(ctx, func(u *postgres.Update) (err error) {
		out, err = fn(u)
		return err
	})
	return out, err
}
