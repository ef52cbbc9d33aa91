package postgres

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

func rolloutCall(who identity.Principal, action string, needs identity.Permission, repository forge.Repository, object string) call {
	return call{who: who, action: action, needs: needs, object: object, detail: map[string]string{"repository": repository.Name},
		at: identity.Scope{Organisation: repository.Organisation, Project: repository.Project}}
}

const sqlRollout = `
	SELECT record, members, number FROM rollouts WHERE id = @id`

func scanRollout(row pgx.Row) (*hosted.Rollout, error) {
	r := &hosted.Rollout{}
	var members hosted.Members
	var number int64
	if err := row.Scan(r, &members, &number); err != nil {
		return nil, err
	}
	r.CompleteDecoding(members, number)
	return r, nil
}

// StoredRollout returns a rollout for the server's own use.
func (s *Store) StoredRollout(ctx context.Context, id string) (*hosted.Rollout, error) {
	r, err := scanRollout(s.pool.QueryRow(ctx, sqlRollout, pgx.NamedArgs{"id": id}))
	return r, translateError(err)
}

// ConnectedRepository returns a repository for the server's own use.
func (s *Store) ConnectedRepository(ctx context.Context, id string) (repository forge.Repository, err error) {
	err = s.Lookup(ctx, func(v *View) (err error) {
		repository, err = v.Repository(ctx, Server(), id)
		return err
	})
	return repository, err
}

// Rollout returns a rollout and its repository.
func (v *View) Rollout(ctx context.Context, who identity.Principal, id string) (*hosted.Rollout, forge.Repository, error) {
	r, err := scanRollout(v.tx.QueryRow(ctx, sqlRollout, pgx.NamedArgs{"id": id}))
	if err != nil {
		return nil, forge.Repository{}, err
	}
	repository, err := v.Repository(ctx, who, r.Repository)
	if err != nil {
		return nil, forge.Repository{}, err
	}
	return r, repository, nil
}

// A RolloutQuery selects rollouts of an organisation. Empty filters match all.
type RolloutQuery struct {
	Organisation, Repository string // IDs
	Status, Kind, Commit     string
	Statuses                 []string // one must match
	PullRequest              int
	Open                     bool      // only the current rollouts of open pull requests
	From, To                 time.Time // of its start; To is exclusive
	Before                   int64     // selects rollouts whose number is below this one
	Limit                    int
}

// An applied rollout keeps its status after a push or a close, so only its subject tells whether it is still current.
const sqlFindRollouts = `
	SELECT (record - 'diffs' - 'diagnostics' - 'diagnostics_omitted') || jsonb_build_object('number', number) FROM rollouts
	WHERE repository = ANY (@repositories) AND (@before::bigint = 0 OR number < @before)
		AND @status IN ('', record->>'status') AND @kind IN ('', record->>'kind') AND @commit IN ('', record->>'commit')
		AND (@statuses::text[] IS NULL OR record->>'status' = ANY (@statuses))
		AND @pull_request::bigint IN (0, (record #>> '{pull_request,number}')::bigint)
		AND (NOT @open::boolean OR NOT retired AND NOT merged AND NOT EXISTS (
			SELECT FROM rollout_subjects s WHERE s.repository = rollouts.repository AND s.name = 'pull_request/' || (rollouts.record #>> '{pull_request,number}')
				AND (s.rollout NOT IN ('', rollouts.id) OR s.record @> '{"pull_request": {"Open": false}}')))
		AND (@from::timestamptz IS NULL AND @to::timestamptz IS NULL OR (record->>'created')::timestamptz <@ tstzrange(@from, @to))
	ORDER BY number DESC LIMIT @limit`

// Rollouts returns the rollouts that the caller may see, newest first and without their stacks.
func (v *View) Rollouts(ctx context.Context, who identity.Principal, q RolloutQuery) ([]v1.Rollout, error) {
	visible := make([]forge.Repository, 1)
	var err error
	if q.Repository != "" {
		visible[0], err = v.Repository(ctx, who, q.Repository)
	} else {
		visible, err = v.Repositories(ctx, who, q.Organisation)
	}
	if err != nil {
		return nil, err
	}
	byID := map[string]forge.Repository{}
	for _, repository := range visible {
		byID[repository.ID] = repository
	}
	rows, err := v.tx.Query(ctx, sqlFindRollouts, pgx.NamedArgs{"repositories": slices.Collect(maps.Keys(byID)), "before": q.Before, "status": q.Status, "kind": q.Kind,
		"statuses": nilIfEmpty(q.Statuses), "commit": q.Commit, "pull_request": q.PullRequest, "open": q.Open, "from": nullTime(q.From), "to": nullTime(q.To), "limit": q.Limit})
	if err != nil {
		return nil, err
	}
	found, err := pgx.CollectRows(rows, pgx.RowToAddrOf[hosted.Rollout])
	if err != nil {
		return nil, err
	}
	return v.listedDocuments(ctx, who, byID, found)
}

const sqlRepositoryGraph = `
	SELECT coalesce(commit, ''), coalesce(graph, '{}'), coalesce((SELECT error FROM rollout_subjects WHERE repository = @repository AND name = ''), '')
	FROM (SELECT) AS one LEFT JOIN repository_graphs ON repository = @repository`

const sqlShownRepositoryStacks = `
	SELECT key, stack, name, locked_by, drifted AND (SELECT drift = 'drifted' FROM stack_statuses WHERE stack = id), applied, unlocks, unmerged, coalesce(state, '{}')
	FROM repository_stacks JOIN stacks ON id = stack WHERE repository = @repository ORDER BY key`

// RepositoryGraph returns the graph and stacks of a repository's default branch.
func (v *View) RepositoryGraph(ctx context.Context, who identity.Principal, repository string) (g v1.RepositoryGraph, err error) {
	connected, err := v.Repository(ctx, who, repository)
	if err != nil {
		return g, err
	}
	args := pgx.NamedArgs{"repository": repository}
	if err := v.tx.QueryRow(ctx, sqlRepositoryGraph, args).Scan(&g.Commit, &g.Graph, &g.Error); err != nil {
		return g, err
	}
	rows, err := v.tx.Query(ctx, sqlShownRepositoryStacks, args)
	if err != nil {
		return g, err
	}
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[hosted.ServerStack])
	if err != nil {
		return g, err
	}
	var ids []string
	for _, s := range all {
		ids = append(ids, s.Stack)
	}
	hidden, err := v.deniedStacks(ctx, who, identity.RunRead, connected, ids)
	for _, s := range all {
		if !hidden[s.Stack] {
			g.Stacks = append(g.Stacks, s.RepositoryStack)
		}
	}
	return g, err
}

// guardRollout is like guardChange, but skips the permission check if the caller is the server itself.
func (u *Update) guardRollout(ctx context.Context, c call, do func() error) error {
	if c.who.Kind == identity.Server {
		return u.recordChange(ctx, c, do)
	}
	return u.guardChange(ctx, c, do)
}

const sqlSubjectOfRollout = `
	SELECT name FROM rollout_subjects WHERE rollout = @rollout`

// CommandRollout queues a plan or unlock command for a current rollout.
func (u *Update) CommandRollout(ctx context.Context, who identity.Principal, id string, command hosted.Command, reason string) error {
	r, repository, err := u.Rollout(ctx, who, id)
	if err != nil {
		return err
	}
	c := rolloutCall(who, "rollout:"+command.Verb, identity.RunApply, repository, id)
	c.detail["stacks"], c.detail["reason"] = strings.Join(command.Stacks, " "), reason
	if command.Verb == "plan" {
		c.needs, command.By = identity.RunPlan, u.starter(who)
	}
	return u.guardRollout(ctx, c, func() error {
		if command.Verb == hosted.VerbUnlock {
			if err := u.permitMembers(ctx, c, repository, r, command.Stacks...); err != nil {
				return err
			}
		}
		var subject string
		switch err := u.tx.QueryRow(ctx, sqlSubjectOfRollout, pgx.NamedArgs{"rollout": id}).Scan(&subject); {
		case errors.Is(err, pgx.ErrNoRows) || r.Retired() || r.Status == v1.RolloutApplying || r.PullRequest != nil && r.PullRequest.Merged && !r.Rules.OnMerge && r.Error == "":
			return problem.New(api.Conflict, "cannot %s rollout %s: it is applying, closed or no longer the latest", command.Verb, id).WithAction(problem.ListRollouts.Action())
		case err != nil:
			return err
		}
		if err := requireMembers(r, command.Stacks...); err != nil {
			return err
		}
		return u.queueCommands(ctx, repository.ID, subject, command)
	})
}

// starter returns who as the actor that is recorded on the runs started by a command, or nil if who is the server.
func (u *Update) starter(who identity.Principal) *run.Actor {
	if who.Kind == identity.Server {
		return nil
	}
	return &run.Actor{Principal: who, At: u.at}
}

func requireMembers(r *hosted.Rollout, keys ...string) error {
	for _, key := range keys {
		if r.Member(key) == nil {
			return problem.New(api.Invalid, "rollout %s has no stack %.200q", r.ID, key).WithHint("assize rollout show %s", r.ID)
		}
	}
	return nil
}

// StartDrift queues a drift rollout of a repository's default branch.
func (u *Update) StartDrift(ctx context.Context, who identity.Principal, id string) error {
	repository, err := u.Repository(ctx, who, id)
	if err != nil {
		return err
	}
	return u.guardRollout(ctx, rolloutCall(who, "rollout:drift", identity.RunPlan, repository, id), func() error {
		return u.queueCommands(ctx, id, v1.RolloutDrift, hosted.Command{Verb: "plan", By: u.starter(who)})
	})
}

const sqlRepositoryEdges = `
	SELECT jsonb_path_query(graph::jsonb, '$.edges[*] ? (@.kind != "uses_module" && (@.from == $key || @.to == $key))', jsonb_build_object('key', @key::text))
	FROM repository_graphs WHERE repository = @repository`

// RepositoryEdges returns the dependencies of and on one stack of a repository's default branch.
func (v *View) RepositoryEdges(ctx context.Context, who identity.Principal, repository, key string) ([]api.Edge, error) {
	if _, err := v.Repository(ctx, who, repository); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlRepositoryEdges, pgx.NamedArgs{"repository": repository, "key": key})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[api.Edge])
}
