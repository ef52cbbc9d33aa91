package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

const sqlReleases = `
	SELECT x.release || jsonb_build_object('repository', p.id, 'repository_name', p.name, 'rollout', r.id)
	FROM repositories p JOIN rollout_subjects s ON s.repository = p.id AND split_part(s.name, '/', 1) = 'push' JOIN rollouts r ON r.id = s.rollout,
		jsonb_array_elements(r.record->'releases') WITH ORDINALITY x (release, n)
	WHERE p.id = ANY (@repositories) ORDER BY p.name, s.name, x.n LIMIT @limit`

const releasesMax = 1000

// Releases returns the releases that wait in the repositories that who may read, by repository and environment.
func (v *View) Releases(ctx context.Context, who identity.Principal, organisation string) ([]v1.WaitingRelease, error) {
	repositories, err := v.Repositories(ctx, who, organisation)
	if err != nil {
		return nil, err
	}
	ids := []string{}
	for _, r := range repositories {
		ids = append(ids, r.ID)
	}
	return v.readReleases(ctx, ids, releasesMax)
}

// readReleases takes a limit of nil for all releases.
func (v *View) readReleases(ctx context.Context, repositories []string, limit any) ([]v1.WaitingRelease, error) {
	rows, err := v.tx.Query(ctx, sqlReleases, pgx.NamedArgs{"repositories": repositories, "limit": limit})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[v1.WaitingRelease])
}
