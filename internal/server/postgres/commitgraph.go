package postgres

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlSaveCommitGraph = `
	WITH old AS (DELETE FROM commit_graphs WHERE repository = @repository AND commit IN (
		SELECT commit FROM commit_graphs WHERE repository = @repository AND commit <> @commit ORDER BY created_at DESC OFFSET 99))
	INSERT INTO commit_graphs (repository, commit, graph) VALUES (@repository, @commit, @graph) ON CONFLICT DO NOTHING`

// SaveCommitGraph stores the graph of a planned commit. A repository keeps the last 100.
func (s *Store) SaveCommitGraph(ctx context.Context, repository, commit string, g api.Graph) error {
	text, err := json.Marshal(g)
	if err == nil {
		_, err = s.pool.Exec(ctx, sqlSaveCommitGraph, pgx.NamedArgs{"repository": repository, "commit": commit, "graph": withoutNUL(text)})
	}
	return translateError(err)
}

const sqlCommitGraph = `
	SELECT commit, graph, count(*) OVER () FROM commit_graphs WHERE repository = @repository AND starts_with(commit, @ref) LIMIT 1`

// RepositoryGraphAt is [View.RepositoryGraph] for the commit that starts with ref, if ref is set.
func (v *View) RepositoryGraphAt(ctx context.Context, who identity.Principal, repository, ref string) (v1.RepositoryGraph, error) {
	g, err := v.RepositoryGraph(ctx, who, repository)
	if err != nil || ref == "" || len(ref) >= 7 && strings.HasPrefix(g.Commit, ref) {
		return g, err
	}
	g = v1.RepositoryGraph{Stacks: g.Stacks}
	var matches int
	err = v.tx.QueryRow(ctx, sqlCommitGraph, pgx.NamedArgs{"repository": repository, "ref": ref}).Scan(&g.Commit, &g.Graph, &matches)
	if len(ref) < 7 || matches > 1 {
		err = problem.New(api.Invalid, "invalid ref %q: must identify one commit by at least 7 digits", ref)
	}
	return g, err
}
