package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

const sqlListRuns = `
	WITH found AS NOT MATERIALIZED (
		SELECT r.id, r.position, r.status, r.changes, s.name FROM run_statuses r JOIN stacks s ON s.id = r.stack
		WHERE r.organisation = @organisation AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
			AND (@stack::text IS NULL OR r.stack = @stack) AND (@project::text IS NULL OR s.project = @project)
			AND (@repository::text IS NULL OR @repository = ANY (@repositories) AND s.id IN (
				SELECT stack FROM repository_stacks WHERE repository = @repository UNION ALL SELECT stack FROM vcs_links WHERE repository = @repository))
			AND (@selection::jsonb IS NULL OR s.id IN (SELECT id FROM selected_stacks(@selection)))
			AND (@status::text[] IS NULL OR r.status = ANY (@status) OR 'finished' = ANY (@status) AND r.stage = 'finished')
			AND (@from::timestamptz IS NULL OR r.created_at >= @from) AND (@to::timestamptz IS NULL OR r.created_at < @to)
			AND (@patterns::text[] IS NULL OR lower(concat_ws(' ', r.id, r.record #>> '{request,message}', r.record #>> '{request,commit}',
				r.record #>> '{creator,name}', r.record #>> '{rollout,key}', CASE WHEN @stack IS NULL THEN s.name END,
				(SELECT pull_request_title FROM rollouts WHERE id = r.rollout AND repository = ANY (@repositories)))) LIKE ALL (@patterns)))
	SELECT (SELECT count(*) FROM found), array(SELECT id FROM found
		ORDER BY CASE WHEN @sort::text = 'stack' AND @direction::int > 0 THEN lower(name) END, CASE WHEN @sort = 'stack' AND @direction < 0 THEN lower(name) END DESC,
			@direction * CASE @sort WHEN 'changes' THEN changes WHEN 'status' THEN array_position(@statuses::text[], status) END,
			CASE WHEN @sort = 'created' AND @direction > 0 THEN position END, position DESC OFFSET @offset LIMIT @limit)`

// RunList returns a page of the runs that the caller may read, and their total. It sorts by created,
// stack, status or changes, and then newest first.
func (v *View) RunList(ctx context.Context, who identity.Principal, q ListQuery) (runs []*Run, total int, err error) {
	if _, err := v.HomeOf(ctx, who, q.Organisation); err != nil {
		return nil, 0, err
	}
	args, err := v.listArgs(ctx, who, q)
	if err != nil {
		return nil, 0, err
	}
	var ids []string
	if err := v.tx.QueryRow(ctx, sqlListRuns, planned, args).Scan(&total, &ids); err != nil {
		return nil, 0, err
	}
	byID, err := v.loadListedRuns(ctx, who, args, ids)
	return pickRuns(byID, ids), total, err
}

const sqlPullRequestTitles = `
	SELECT coalesce(jsonb_object_agg(id, pull_request_title), '{}') FROM rollouts
	WHERE id = ANY (@rollouts) AND repository = ANY (@repositories) AND pull_request_title IS NOT NULL`

// loadListedRuns returns runs by ID, with the titles of their pull requests. args come from listArgs.
func (v *View) loadListedRuns(ctx context.Context, who identity.Principal, args pgx.NamedArgs, ids []string) (map[string]*Run, error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == "" })
	if len(ids) == 0 {
		return nil, nil
	}
	runs, err := v.loadRuns(ctx, who, ids...)
	if err != nil {
		return nil, err
	}
	var rollouts []string
	for _, r := range runs {
		if r.Rollout != nil {
			rollouts = append(rollouts, r.Rollout.ID)
		}
	}
	var titles map[string]string
	err = v.tx.QueryRow(ctx, sqlPullRequestTitles, pgx.NamedArgs{"rollouts": rollouts, "repositories": args["repositories"]}).Scan(&titles)
	byID := map[string]*Run{}
	for _, r := range runs {
		if r.Rollout != nil {
			r.PullRequestTitle = titles[r.Rollout.ID]
		}
		byID[r.ID] = r
	}
	return byID, err
}

func pickRuns(byID map[string]*Run, ids []string) (runs []*Run) {
	for _, id := range ids {
		if r := byID[id]; r != nil {
			runs = append(runs, r)
		}
	}
	return runs
}
