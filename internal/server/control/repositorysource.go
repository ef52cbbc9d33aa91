package control

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/source"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RepositoryForges returns the forges of a repository's organisation and their URLs, the
// repository's own first.
func (c *Control) RepositoryForges(ctx context.Context, r forge.Repository) (forges []OpenForge, urls source.Forges, err error) {
	if forges, err = c.OpenForges(ctx, postgres.ConnectionFilter{Organisation: r.Organisation}); err != nil {
		return nil, nil, err
	}
	slices.SortFunc(forges, func(a, b OpenForge) int { return strings.Compare(a.Name, b.Name) })
	if i := slices.IndexFunc(forges, func(f OpenForge) bool { return f.ID == r.Connection }); i > 0 {
		forges[0], forges[i] = forges[i], forges[0]
	}
	for _, f := range forges {
		urls = append(urls, f.URL)
	}
	return forges, urls, nil
}

// ChangeRepositorySources changes the list of repositories that a repository's submodules
// and LFS files may come from, and returns the new list.
func (c *Control) ChangeRepositorySources(ctx context.Context, who identity.Principal, in v1.ChangeRepositorySources) (sources []string, _ error) {
	r, err := Read(ctx, c, who, (*postgres.View).Repository, in.Repository)
	if err != nil {
		return nil, err
	}
	if n := len(in.Allow) + len(in.Disallow); n == 0 || n > postgres.SourcesMax {
		return nil, problem.New(api.Invalid, "allow and disallow must together name between 1 and %d sources", postgres.SourcesMax)
	}
	_, urls, err := c.RepositoryForges(ctx, r)
	if err != nil {
		return nil, err
	}
	patterns := slices.Concat(in.Allow, in.Disallow)
	for i, text := range patterns {
		if patterns[i], err = urls.Pattern(text); err != nil {
			return nil, err
		}
	}
	err = c.Update(ctx, func(u *postgres.Update) (err error) {
		sources, err = u.ChangeRepositorySources(ctx, who, r.ID, patterns[:len(in.Allow)], patterns[len(in.Allow):])
		return err
	})
	if err != nil {
		return nil, err
	}
	return sources, c.QueueReconcile(ctx, r.ID, forge.Hint{})
}
