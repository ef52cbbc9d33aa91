package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const repositoryID = "rep_"

func connectedCall(who identity.Principal, action string, needs identity.Permission, r forge.Repository) call {
	c := call{who: who, action: "repository:" + action, needs: needs, at: identity.Scope{Organisation: r.Organisation},
		object: r.ID, detail: map[string]string{"name": r.Name, "project": r.Project, "executor": r.Executor}}
	if needs != identity.OrganisationAdmin {
		c.at.Project = r.Project
	}
	return c
}

const sqlRepository = `
	SELECT id, organisation, project, connection, name, url, executor, remote_id, installation, inaccessible, withholds_secrets, shares_secrets, plan_only FROM repositories WHERE id = @id`

// Repository returns a connected repository.
func (v *View) Repository(ctx context.Context, who identity.Principal, id string) (forge.Repository, error) {
	rows, err := v.tx.Query(ctx, sqlRepository, pgx.NamedArgs{"id": id})
	if err != nil {
		return forge.Repository{}, err
	}
	r, err := pgx.CollectOneRow(rows, pgx.RowToStructByPos[forge.Repository])
	if errors.Is(err, pgx.ErrNoRows) {
		return r, notFound()
	}
	if err == nil {
		err = v.permitRun(ctx, connectedCall(who, "read", identity.RunRead, r))
	}
	if err != nil {
		return forge.Repository{}, err
	}
	return r, nil
}

const sqlRepositories = `
	SELECT id, organisation, project, connection, name, url, executor, remote_id, installation, inaccessible, withholds_secrets, shares_secrets, plan_only FROM repositories
	WHERE organisation = @organisation ORDER BY lower(name)`

// Repositories lists the repositories of the projects whose runs who can read.
func (v *View) Repositories(ctx context.Context, who identity.Principal, organisation string) ([]forge.Repository, error) {
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	if who.Kind != identity.Server && !identity.Member(grants, organisation) {
		return nil, v.refuseNonMember(ctx, connectedCall(who, "read", identity.RunRead, forge.Repository{Organisation: organisation}))
	}
	rows, err := v.tx.Query(ctx, sqlRepositories, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[forge.Repository])
	return slices.DeleteFunc(all, func(r forge.Repository) bool {
		return who.Kind != identity.Server && !identity.Allowed(grants, identity.RunRead, identity.Scope{Organisation: organisation, Project: r.Project})
	}), err
}

const sqlConnectRepository = `
	INSERT INTO repositories (id, organisation, project, connection, name, url, executor, remote_id, installation, withholds_secrets, shares_secrets, plan_only)
	VALUES (@id, @organisation, @project, @connection, @name, @url, @executor, @remote, @installation, @withholds, @shares, @plan_only)
	ON CONFLICT (id) DO UPDATE SET name = excluded.name, url = excluded.url, executor = excluded.executor, installation = excluded.installation, inaccessible = false,
		withholds_secrets = excluded.withholds_secrets, shares_secrets = excluded.shares_secrets, plan_only = excluded.plan_only
	WHERE repositories.organisation = excluded.organisation AND repositories.project = excluded.project`

const sqlReturnVariables = `
	WITH former AS (DELETE FROM disconnected_repositories WHERE organisation = @organisation AND origin = repository_origin(@id) RETURNING id)
	UPDATE variables SET repository = @id WHERE repository IN (SELECT id FROM former)`

// ConnectRepository stores a repository, or updates it if it has an ID. A repository that was connected before gets its
// variables back.
func (u *Update) ConnectRepository(ctx context.Context, who identity.Principal, r forge.Repository) (forge.Repository, error) {
	isNew := r.ID == ""
	r.ID = cmp.Or(r.ID, newID(repositoryID))
	c := connectedCall(who, "connect", identity.OrganisationAdmin, r)
	c.detail["withholds_secrets"] = strconv.FormatBool(r.WithholdsSecrets)
	c.detail["shares_secrets"] = strconv.FormatBool(r.SharesSecrets)
	c.detail["plan_only"] = strconv.FormatBool(r.PlanOnly)
	return r, u.guardChange(ctx, c, func() error {
		tag, err := u.tx.Exec(ctx, sqlConnectRepository, pgx.NamedArgs{"id": r.ID, "organisation": r.Organisation, "project": r.Project,
			"connection": r.Connection, "name": r.Name, "url": r.URL, "executor": r.Executor, "remote": r.RemoteID, "installation": r.Installation,
			"withholds": r.WithholdsSecrets, "shares": r.SharesSecrets, "plan_only": r.PlanOnly})
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Conflict, "repository %s is already connected to another project", r.Name).WithHint("omit --project, or disconnect it first")
		}
		if isNew {
			u.tx.queueStatement(sqlReturnVariables, pgx.NamedArgs{"id": r.ID, "organisation": r.Organisation})
		}
		u.bindVCSLinks(r.Organisation, r.Name)
		return err
	})
}

const sqlDisconnectRepository = `
	DELETE FROM repositories WHERE id = @id AND (@force OR NOT EXISTS (SELECT FROM repository_stacks WHERE repository = @id AND locked_by <> 0))`

// sqlRememberRepository records a repository under its origin, by which a later connection finds it.
const sqlRememberRepository = `
	INSERT INTO disconnected_repositories SELECT organisation, repository_origin(id), id, project, withholds_secrets FROM repositories WHERE id = @id
	ON CONFLICT (organisation, origin) DO UPDATE SET id = excluded.id, project = excluded.project, withholds_secrets = excluded.withholds_secrets`

const sqlFormerRepository = `
	SELECT coalesce((SELECT id FROM projects WHERE id = d.project), ''), withholds_secrets FROM disconnected_repositories d
	WHERE organisation = @organisation AND origin = (SELECT url FROM forge_connections WHERE id = @connection) || '#' || @remote::bigint`

// FormerRepository returns r with the project and the protection of secrets that it had when it was disconnected.
// The project is "" if it no longer exists. A repository that was never connected is returned as it is.
func (v *View) FormerRepository(ctx context.Context, who identity.Principal, r forge.Repository) (forge.Repository, error) {
	if err := v.permitCall(ctx, connectedCall(who, "connect", identity.OrganisationAdmin, r)); err != nil {
		return r, err
	}
	args := pgx.NamedArgs{"organisation": r.Organisation, "connection": r.Connection, "remote": r.RemoteID}
	if err := v.tx.QueryRow(ctx, sqlFormerRepository, args).Scan(&r.Project, &r.WithholdsSecrets); !errors.Is(err, pgx.ErrNoRows) {
		return r, err
	}
	return r, nil
}

// DisconnectRepository deletes a repository and its rollouts. Its stacks, state and variables remain.
func (u *Update) DisconnectRepository(ctx context.Context, who identity.Principal, id string) error {
	return u.disconnectRepository(ctx, who, id, false)
}

// ForceDisconnectRepository also drops the locks of pull requests.
func (u *Update) ForceDisconnectRepository(ctx context.Context, who identity.Principal, id string) error {
	return u.disconnectRepository(ctx, who, id, true)
}

func (u *Update) disconnectRepository(ctx context.Context, who identity.Principal, id string, force bool) error {
	r, err := u.Repository(ctx, who, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, connectedCall(who, "disconnect", identity.OrganisationAdmin, r), func() error {
		u.tx.queueStatement(sqlRememberRepository, pgx.NamedArgs{"id": id})
		tag, err := u.tx.Exec(ctx, sqlDisconnectRepository, pgx.NamedArgs{"id": id, "force": force})
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Conflict, "pull requests of %s hold locks", r.Name).WithHint("merge, close or unlock them, or run: assize repo disconnect --force")
		}
		return err
	})
}

const sqlRefreshRepository = `
	UPDATE repositories SET name = @name, url = @url, installation = @installation, inaccessible = @inaccessible WHERE id = @id`

// RefreshRepository stores what a sync has learned from the forge.
func (s *Store) RefreshRepository(ctx context.Context, r forge.Repository) error {
	_, err := s.pool.Exec(ctx, sqlRefreshRepository, pgx.NamedArgs{"id": r.ID, "name": r.Name, "url": r.URL, "installation": r.Installation, "inaccessible": r.Inaccessible})
	return translateError(err)
}
