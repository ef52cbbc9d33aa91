package postgres

import (
	"cmp"
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// sqlTakeovers selects the pending takeover requests. A request lapses once the stack moves to another project, belongs
// to a repository, or gets a VCS link to the requesting repository.
const sqlTakeovers = `
	SELECT s.id, s.name, r.name, t.key
	FROM repositories r JOIN takeovers t ON t.repository = r.id JOIN stacks s ON s.id = t.stack AND s.project = r.project
	WHERE r.organisation = @organisation AND t.status = 'requested' AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
		AND NOT EXISTS (SELECT FROM repository_stacks WHERE stack = s.id) AND NOT EXISTS (SELECT FROM vcs_links WHERE stack = s.id AND repository = r.id)
	ORDER BY r.name, s.name`

// Takeovers returns the waiting requests for the stacks that the caller can see.
func (v *View) Takeovers(ctx context.Context, who identity.Principal, organisation string) ([]v1.Takeover, error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}

	args := pgx.NamedArgs{"organisation": organisation}
	addVisibilityArgs(grants, organisation, args)
	rows, err := v.tx.Query(ctx, sqlTakeovers, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[v1.Takeover])
}

const sqlWithheldStacks = `
	SELECT coalesce(jsonb_object_agg(n.key, s.name), '{}') FROM jsonb_each_text(@names) n
		JOIN repositories r ON r.id = @repository
		JOIN stacks s ON s.organisation = r.organisation AND lower(s.name) = lower(n.value) AND s.project = r.project
	WHERE NOT EXISTS (SELECT FROM repository_stacks WHERE stack = s.id)`

// WithheldStacks returns, by key, the names of the stacks that [Store.EnsureRepositoryStacks]
// has left out for lack of permission.
func (s *Store) WithheldStacks(ctx context.Context, repository forge.Repository, wanted map[string]string) (withheld map[string]string, _ error) {
	names := map[string]string{}
	for key, name := range wanted {
		if name == "" || identity.StackName().Check(name) == nil {
			names[key] = cmp.Or(name, repositoryStackName(repository.Name, key))
		}
	}

	err := s.pool.QueryRow(ctx, sqlWithheldStacks, pgx.NamedArgs{"repository": repository.ID, "names": names}).Scan(&withheld)
	return withheld, translateError(err)
}

const sqlAnyTakeoverAllowed = `
	SELECT EXISTS (SELECT FROM takeovers t JOIN stacks s ON s.id = t.stack WHERE t.repository = @repository AND t.status = 'allowed' AND s.name = ANY (@names))`

// AnyTakeoverAllowed reports whether a repository may take over one of the named stacks.
func (s *Store) AnyTakeoverAllowed(ctx context.Context, repository string, names []string) (allowed bool, _ error) {
	err := s.pool.QueryRow(ctx, sqlAnyTakeoverAllowed, pgx.NamedArgs{"repository": repository, "names": names}).Scan(&allowed)
	return allowed, translateError(err)
}

const sqlTakeoverRepository = `
	SELECT id FROM repositories r WHERE organisation = @organisation AND lower(name) = lower(@name)
		AND (project = @project OR EXISTS (SELECT FROM takeovers WHERE stack = @stack AND origin = repository_origin(r.id)))`

// guardTakeover authorises a decision on a repository's takeover of a stack, and calls decide with the stack and the
// repository's ID. The stack's administrator needs no role in the repository's project.
func (u *Update) guardTakeover(ctx context.Context, who identity.Principal, action, stack, repository string, decide func(Stack, string) error) error {
	s, err := u.readStack(ctx, stack)
	if err != nil {
		return err
	}

	c := stackCall(who, action, identity.StackAdmin, s)
	c.detail["repository"] = repository
	return u.guardChange(ctx, c, func() error {
		var id string
		args := pgx.NamedArgs{"organisation": s.Organisation, "project": s.Project, "stack": s.ID, "name": repository}
		switch err := u.tx.QueryRow(ctx, sqlTakeoverRepository, args).Scan(&id); {
		case errors.Is(err, pgx.ErrNoRows):
			return problem.New(api.Invalid, "repository %.200q is not connected to the project of stack %s", repository, s.Name).
				WithHint("check its OWNER/NAME with assize repo list, or move the stack with: assize stack update %s --project PROJECT", s.Name)
		case err != nil:
			return err
		}

		u.notifyListeners(SubjectsTopic)
		return decide(s, id)
	})
}

const sqlOtherRepository = `
	SELECT coalesce((SELECT r.name FROM repository_stacks l JOIN repositories r ON r.id = l.repository WHERE l.stack = @stack AND r.id <> @repository), '')`

const sqlAllowTakeover = `
	INSERT INTO takeovers VALUES (@stack, repository_origin(@repository), @repository, '', 'allowed')
	ON CONFLICT (stack, origin) DO UPDATE SET repository = excluded.repository, status = excluded.status`

// sqlWakeTakeovers schedules the repository's rollouts that wait for permission to take over a stack. It also
// reschedules every reconciliation in progress, which may be about to save such a rollout.
const sqlWakeTakeovers = `
	UPDATE rollout_subjects s SET hinted = true, due_at = least(due_at, now()) WHERE repository = @repository AND (lease IS NOT NULL
		OR (SELECT members @> jsonb_build_array(jsonb_build_object('takeover', @name::text)) FROM rollouts WHERE id = s.rollout))`

// AllowTakeover lets a repository, given as OWNER/NAME, plan and apply a stack, and continues the rollouts that wait for it.
func (u *Update) AllowTakeover(ctx context.Context, who identity.Principal, stack, repository string) error {
	return u.guardTakeover(ctx, who, "stack:allow_takeover", stack, repository, func(s Stack, id string) error {
		var other string
		args := pgx.NamedArgs{"stack": s.ID, "name": s.Name, "repository": id}
		if err := u.tx.QueryRow(ctx, sqlOtherRepository, args).Scan(&other); err != nil {
			return err
		}
		if other != "" {
			return problem.New(api.Conflict, "stack %s belongs to %s", s.Name, other).WithHint("first run: assize repo takeover deny %s %s", other, s.Name)
		}

		u.tx.queueStatement(sqlAllowTakeover, args)
		u.tx.queueStatement(sqlWakeTakeovers, args)
		u.tx.queueStatement(sqlHintSubject, hintArgs(id, "", hosted.Command{Verb: hosted.VerbPlan}))
		return nil
	})
}

const sqlDenyTakeover = `
	WITH denied AS (DELETE FROM takeovers WHERE stack = @stack AND origin = repository_origin(@repository))
	DELETE FROM repository_stacks WHERE stack = @stack AND repository = @repository RETURNING key, locked_by <> 0`

// DenyTakeover dismisses a repository's request for a stack, or takes the stack back, which makes its plans stale.
func (u *Update) DenyTakeover(ctx context.Context, who identity.Principal, stack, repository string) error {
	return u.guardTakeover(ctx, who, "stack:deny_takeover", stack, repository, func(s Stack, id string) error {
		var key string
		var locked bool
		switch err := u.tx.QueryRow(ctx, sqlDenyTakeover, pgx.NamedArgs{"stack": s.ID, "repository": id}).Scan(&key, &locked); {
		case errors.Is(err, pgx.ErrNoRows):
			return nil
		case err != nil:
			return err
		case locked:
			return problem.New(api.Conflict, "a rollout of %s holds stack %s", repository, s.Name).WithHint("let its apply end, and merge, close or unlock its pull request")
		}

		u.tx.queueStatement(sqlWakeOverlapping, pgx.NamedArgs{"repository": id, "keys": []string{key}})
		return nil
	})
}
