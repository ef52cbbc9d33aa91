package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A Deployment is a stack of a default branch whose assize.yaml lists environments.
type Deployment struct {
	Repository       string // name
	Key, Component   string
	Environment      string
	Position         int // of the environment in that list
	Stack, StackName string

	Behind  bool // a merged change is not applied yet
	Failed  bool
	Drifted bool
	Locked  bool
}

const sqlDeployments = `
	WITH behind AS MATERIALIZED (
		SELECT DISTINCT repository, jsonb_object_keys(record #> '{push,pending}') AS key FROM rollout_subjects
		WHERE repository = ANY (@repositories) AND split_part(name, '/', 1) = 'push')
	SELECT p.name, e.key, e.component, e.environment, e.position, s.id, s.name,
		(e.repository, e.key) IN (SELECT repository, key FROM behind), t.failure IS NOT NULL, coalesce(t.drift = 'drifted', false),
		l.locked_by <> 0 OR EXISTS (SELECT FROM state_locks WHERE stack = s.id AND holder_kind <> 'runner')
			OR EXISTS (SELECT FROM stack_reservations WHERE stack = s.id AND expires_at > now())
	FROM stack_environments e JOIN repository_stacks l USING (repository, key) JOIN repositories p ON p.id = e.repository
		JOIN stacks s ON s.id = l.stack JOIN stack_statuses t ON t.stack = s.id
	WHERE e.repository = ANY (@repositories) AND e.position > 0 AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
	ORDER BY p.name, e.component, e.position, e.key`

// Deployments returns the deployments whose runs who may read, sorted by repository, component and environment.
func (v *View) Deployments(ctx context.Context, who identity.Principal, organisation string) ([]Deployment, error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return nil, err
	}
	args, err := v.listArgs(ctx, who, ListQuery{Organisation: organisation})
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlDeployments, planned, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Deployment])
}

const sqlAppliedCommits = `
	SELECT coalesce(jsonb_object_agg(s.id, r.commit), '{}') FROM stacks s, LATERAL (
		SELECT coalesce(record #>> '{request,commit}', '') AS commit FROM runs WHERE stack = s.id AND stage = 'applied' ORDER BY position DESC LIMIT 1) r
	WHERE s.id = ANY (@ids) AND s.organisation = @organisation AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))`

// AppliedCommits returns the commit of each stack's last applied run, by the stack's ID. It is "" for a run without a commit.
func (v *View) AppliedCommits(ctx context.Context, who identity.Principal, organisation string, stacks []string) (commits map[string]string, _ error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return nil, err
	}
	args, err := v.listArgs(ctx, who, ListQuery{Organisation: organisation})
	if err != nil {
		return nil, err
	}
	args["ids"] = stacks
	err = v.tx.QueryRow(ctx, sqlAppliedCommits, planned, args).Scan(&commits)
	return commits, err
}
