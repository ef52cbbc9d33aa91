package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlStacksByKey = `
	SELECT s.id, s.name, r.name || '//' || l.key FROM repositories r JOIN repository_stacks l ON l.repository = r.id JOIN stacks s ON s.id = l.stack
	WHERE r.organisation = @organisation AND l.key = @key AND (@repository = '' OR lower(r.name) = lower(@repository))
		AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
	ORDER BY 3, 2`

// FindStack returns the stack with a name or, failing that, with a key such as network:prod
// or acme/infra//network:prod. It considers only stacks that the caller can see.
func (v *View) FindStack(ctx context.Context, who identity.Principal, organisation, text string) (Stack, error) {
	s, err := v.StackByName(ctx, who, organisation, text)
	if errors.Is(err, pgx.ErrNoRows) || err != nil && problem.Code(err) == api.NotFound {
		return v.stackByKey(ctx, who, organisation, text)
	}
	return s, err
}

func (v *View) stackByKey(ctx context.Context, who identity.Principal, organisation, text string) (Stack, error) {
	key, err := stack.ParseKey(text)
	if err != nil {
		return Stack{}, notFound()
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return Stack{}, err
	}
	args := pgx.NamedArgs{"organisation": organisation, "repository": key.Repo, "key": stack.Key{Path: key.Path, Instance: key.Instance}.String()}
	addVisibilityArgs(grants, organisation, args)
	rows, err := v.tx.Query(ctx, sqlStacksByKey, args)
	if err != nil {
		return Stack{}, err
	}
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ ID, Name, Key string }])
	switch {
	case err != nil:
		return Stack{}, err
	case len(found) == 0:
		return Stack{}, notFound()
	case len(found) == 1:
		return v.Stack(ctx, who, found[0].ID)
	}
	var choices []string
	for _, s := range found {
		choices = append(choices, s.Key+" ("+s.Name+")")
	}
	return Stack{}, problem.New(api.Conflict, "%d stacks have the key %s: %s", len(found), text, stack.Abbreviate(choices, 20)).
		WithHint("use one of these keys or names")
}
