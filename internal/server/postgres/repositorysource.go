package postgres

import (
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// SourcesMax limits a repository's allow list.
const SourcesMax = 200

const sqlRepositorySources = `
	SELECT sources FROM repositories WHERE id = @id`

// RepositorySources returns the sorted URLs that a repository's submodules and LFS files may come from.
func (v *View) RepositorySources(ctx context.Context, who identity.Principal, id string) ([]string, error) {
	if _, err := v.Repository(ctx, who, id); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlRepositorySources, pgx.NamedArgs{"id": id})
	if err != nil {
		return nil, err
	}
	return pgx.CollectOneRow(rows, pgx.RowTo[[]string])
}

const sqlLockRepositorySources = `
	SELECT sources FROM repositories WHERE id = @id FOR NO KEY UPDATE`

const sqlSetRepositorySources = `
	UPDATE repositories SET sources = @sources WHERE id = @id`

// ChangeRepositorySources adds and removes entries of a repository's allow list, and returns the list.
func (u *Update) ChangeRepositorySources(ctx context.Context, who identity.Principal, id string, allow, disallow []string) (sources []string, _ error) {
	r, err := u.Repository(ctx, who, id)
	if err != nil {
		return nil, err
	}
	c := connectedCall(who, "sources", identity.OrganisationAdmin, r)
	c.detail["allow"], c.detail["disallow"] = strings.Join(allow, " "), strings.Join(disallow, " ")
	err = u.guardChange(ctx, c, func() error {
		rows, err := u.tx.Query(ctx, sqlLockRepositorySources, pgx.NamedArgs{"id": id})
		if err != nil {
			return err
		}
		if sources, err = pgx.CollectOneRow(rows, pgx.RowTo[[]string]); err != nil {
			return err
		}
		for _, source := range disallow {
			if !slices.Contains(sources, source) {
				return problem.New(api.NotFound, "%s is not in the allow list of %s", source, r.Name).WithHint("run: assize repo allowed %s", r.Name)
			}
		}
		sources = slices.DeleteFunc(append(sources, allow...), func(source string) bool { return slices.Contains(disallow, source) })
		slices.Sort(sources)
		if sources = slices.Compact(sources); len(sources) > SourcesMax {
			return problem.New(api.TooLarge, "a repository may have %d allowed sources", SourcesMax).WithHint("allow OWNER/* instead")
		}
		_, err = u.tx.Exec(ctx, sqlSetRepositorySources, pgx.NamedArgs{"id": id, "sources": sources})
		return err
	})
	return sources, err
}
