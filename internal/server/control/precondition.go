package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

type preconditionKey struct{}

// WithPrecondition returns a context whose updates commit only if check passes in the same
// transaction. It turns any use case that makes one update into a compare-and-swap.
func WithPrecondition(ctx context.Context, check func(*postgres.View) error) context.Context {
	return context.WithValue(ctx, preconditionKey{}, check)
}

// addPrecondition wraps fn so that it also checks the context's precondition, if there is one. A failed precondition is
// reported only after fn has run, so that a caller without permission is still refused and audited.
func addPrecondition(ctx context.Context, fn func(*postgres.Update) error) func(*postgres.Update) error {
	check, ok := ctx.Value(preconditionKey{}).(func(*postgres.View) error)
	if !ok {
		return fn
	}
	return func(u *postgres.Update) error {
		unmet := check(&u.View)
		if unmet != nil && problem.Code(unmet) != api.Conflict {
			return unmet
		}
		if err := fn(u); err != nil {
			return err
		}
		return unmet
	}
}
