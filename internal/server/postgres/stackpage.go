package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

// A StackPage selects a page of an organisation's stacks.
type StackPage struct {
	Organisation string // id
	Search       string // a part of the name, in any case
	After        string // name of the last stack of the page before; "" for the first page
	Limit        int
	v1.StackSelection
}

// sqlStackPage selects a page of stacks. Its inner query reads only columns of the index on names.
const sqlStackPage = `
	SELECT id, s.organisation, s.project, s.name, s.settings, s.created_at, s.updated_at FROM (SELECT id FROM stacks
	WHERE organisation = @organisation AND lower(name) > lower(@after)
		AND (@whole OR project = ANY(@projects) OR id = ANY(@stacks))
		AND (@project::text IS NULL OR project = @project)
		AND (@selection::jsonb IS NULL OR id IN (SELECT id FROM selected_stacks(@selection)))
		AND (trigrams(@search) IS NULL OR trigrams(name) @> trigrams(@search))
		AND (@search::text IS NULL OR strpos(lower(name), lower(@search)) > 0)
	ORDER BY lower(name) LIMIT @limit) AS page JOIN stacks s USING (id)
	ORDER BY lower(s.name)`

// StacksAfter returns a page of the stacks that the principal may see, by name. An empty result is
// not a denial. A stack that exists throughout appears on exactly one page, despite concurrent
// changes.
func (v *View) StacksAfter(ctx context.Context, who identity.Principal, p StackPage) ([]Stack, error) {
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	args := pgx.NamedArgs{"organisation": p.Organisation, "project": nullIfEmpty(p.Project), "search": nullIfEmpty(p.Search), "after": p.After, "limit": p.Limit}
	if args["selection"], err = encodeSelection(p.Organisation, p.StackSelection); err != nil {
		return nil, err
	}
	addVisibilityArgs(grants, p.Organisation, args)
	rows, err := v.tx.Query(ctx, sqlStackPage, planned, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (Stack, error) { return scanStack(row) })
}
