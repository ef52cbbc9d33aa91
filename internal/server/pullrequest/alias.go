package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/stack"
)

// findAlias returns the key of the stack that has an alias on the default branch, or "". A pull
// request's own aliases do not count: they could point a reviewer's command at another stack.
func (p *pass) findAlias(ctx context.Context, alias string) (string, error) {
	if _, err := p.fetchRefs(ctx); err != nil {
		return "", err
	}
	found, err := p.source.FindAlias(ctx, p.tip, alias, p.knownKeys())
	switch {
	case err != nil && (ctx.Err() != nil || control.Retryable(err)):
		return "", err
	case len(found) > 1:
		return "", problem.New(api.Invalid, "-p %s matches several stacks: %s", alias, stack.Abbreviate(found, 10)).WithHint("name them by key instead")
	case len(found) == 1:
		return found[0], nil
	}
	return "", nil
}
