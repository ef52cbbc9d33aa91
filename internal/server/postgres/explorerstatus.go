package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

const sqlListDuplicates = `
	SELECT d.object, m.stacks, m.resources FROM explorer_duplicates d, LATERAL (
		SELECT count(DISTINCT s.id) AS stacks, (array_agg(r.resource::jsonb || jsonb_build_object('observed', x.observed, 'stack',
				jsonb_build_object('id', s.id, 'name', s.name, 'key', (SELECT key FROM repository_stacks WHERE stack = s.id))) ORDER BY lower(s.name), r.position)
			FILTER (WHERE @state_whole OR s.project = ANY (@state_projects) OR s.id = ANY (@state_stacks)))[:20] AS resources,
			bool_or((@state_whole OR s.project = ANY (@state_projects) OR s.id = ANY (@state_stacks))
				AND (@selection::jsonb IS NULL OR s.id IN (SELECT id FROM selected_stacks(@selection)))) AS selected
		FROM explorer_resources r JOIN stacks s ON s.id = r.stack JOIN explorer_stacks x ON x.stack = r.stack
		WHERE r.object = d.object AND s.organisation = d.organisation) m
	WHERE d.organisation = @organisation AND d.object > @after AND m.stacks > 1 AND m.selected
	ORDER BY d.object LIMIT @limit`

// Duplicates lists the cloud objects that several stacks manage. An object is listed only if one of those stacks is
// selected by q and has a state that the caller may read.
func (v *View) Duplicates(ctx context.Context, who identity.Principal, q ExplorerQuery) ([]Found[v1.Duplicate], error) {
	args, err := v.permitExplorer(ctx, who, q)
	if err != nil {
		return nil, err
	}
	args["after"] = q.After
	return collectPlanned(ctx, v, sqlListDuplicates, args, func(row pgx.CollectableRow) (f Found[v1.Duplicate], err error) {
		d := &f.Item
		if err := row.Scan(&f.Cursor, &d.OtherStacks, &d.Resources); err != nil {
			return f, err
		}
		listed := map[string]bool{}
		for _, r := range d.Resources {
			listed[r.Stack.ID] = true
		}
		d.Type, d.ID = d.Resources[0].Type, d.Resources[0].ID
		d.OtherStacks -= len(listed)
		return f, nil
	})
}

const sqlIndexStatus = `
	WITH visible AS NOT MATERIALIZED (
		SELECT id, name, project FROM stacks WHERE organisation = @organisation AND (@whole OR project = ANY (@projects) OR id = ANY (@stacks))
	), gaps AS (
		SELECT s.id, s.name, CASE WHEN failures > 0 THEN 'indexing failed and will be retried; see the server log' ELSE gap END AS reason
		FROM explorer_stacks x JOIN visible s ON s.id = x.stack WHERE x.organisation = @organisation AND (gap <> '' OR failures > 0))
	SELECT count(*), count(*) FILTER (WHERE NOT (@state_whole OR project = ANY (@state_projects) OR id = ANY (@state_stacks))),
		(SELECT count(*) FROM visible WHERE id IN (SELECT stack FROM explorer_queue)), (SELECT count(*) FROM gaps),
		array(SELECT jsonb_build_object('reason', reason, 'stack',
			jsonb_build_object('id', id, 'name', name, 'key', (SELECT key FROM repository_stacks WHERE stack = gaps.id))) FROM gaps ORDER BY lower(name) LIMIT 20)
	FROM visible`

// IndexStatus reports which of the caller's stacks may be missing from Explorer results.
func (v *View) IndexStatus(ctx context.Context, who identity.Principal, organisation string) (s v1.IndexStatus, err error) {
	args, err := v.permitExplorer(ctx, who, ExplorerQuery{Organisation: organisation})
	if err != nil {
		return s, err
	}
	err = v.tx.QueryRow(ctx, sqlIndexStatus, planned, args).Scan(&s.Stacks, &s.Restricted, &s.Pending, &s.Incomplete, &s.Gaps)
	return s, err
}

const sqlVisibleStacks = `
	SELECT id, name, coalesce((SELECT key FROM repository_stacks WHERE stack = id), ''), false FROM stacks
	WHERE id = ANY (@ids) AND organisation = @organisation AND (@whole OR project = ANY (@projects) OR id = ANY (@stacks)) ORDER BY lower(name)`

// VisibleStacks returns the names of the given stacks that the caller can see.
func (v *View) VisibleStacks(ctx context.Context, who identity.Principal, organisation string, ids []string) ([]v1.StackRef, error) {
	args, err := v.permitExplorer(ctx, who, ExplorerQuery{Organisation: organisation})
	if err != nil {
		return nil, err
	}
	args["ids"] = ids
	return collectPlanned(ctx, v, sqlVisibleStacks, args, pgx.RowToStructByPos[v1.StackRef])
}
