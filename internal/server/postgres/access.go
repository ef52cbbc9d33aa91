package postgres

import (
	"context"
	"encoding/json"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Access is a team's access to a scope, with the level and flags that were requested. Only the grant in Holding
// takes effect. That grant's role is "" if the flags do not amount to any role.
type Access struct {
	ID string
	Holding
	Level string          // such as "write" or "custom"; "" for a directly granted role
	Flags json.RawMessage // for "custom": a JSON object that the store does not interpret
}

// accessCall describes a change of a team's access, for the permission check and the audit log.
func accessCall(who identity.Principal, action string, a Access) call {
	c := grantCall(who, action, a.Holder, a.Grant)
	c.detail["level"] = a.Level
	return c
}

// AddAccess gives a team access to a scope where it has no named access yet.
func (u *Update) AddAccess(ctx context.Context, who identity.Principal, a Access) (Access, error) {
	err := u.changeAccess(ctx, who, a, func(had Access) error {
		if had.ID != "" {
			return problem.New(api.Invalid, "the team already has access to this workspace or project").WithHint("update the existing access, or remove it first")
		}
		var err error
		a.ID, err = u.putAccess(ctx, a)
		return err
	})
	return a, err
}

// PutAccess sets a team's access to a scope, replacing any existing access.
func (u *Update) PutAccess(ctx context.Context, who identity.Principal, a Access) (Access, error) {
	err := u.changeAccess(ctx, who, a, func(Access) (err error) {
		a.ID, err = u.putAccess(ctx, a)
		return err
	})
	return a, err
}

// changeAccess authorizes a change of a team's access. Callers can neither grant nor replace access
// that exceeds their own (docs/operations/identity.md#scopes-and-grants).
func (u *Update) changeAccess(ctx context.Context, who identity.Principal, a Access, do func(had Access) error) error {
	t, err := u.readTeam(ctx, a.Holder)
	if err != nil {
		return err
	}
	had, err := u.accessAt(ctx, a.Holder, a.Scope)
	if err != nil {
		return err
	}
	return u.guardGrants(ctx, accessCall(who, "role:grant", a), []identity.Grant{a.Grant, had.Grant}, func() error {
		if t.Organisation != a.Scope.Organisation {
			return notFound()
		}
		return do(had)
	})
}

// accessAt returns a team's access at exactly this scope. The ID is empty if there is none.
func (v *View) accessAt(ctx context.Context, team string, at identity.Scope) (Access, error) {
	all, err := v.listAccesses(ctx, at)
	if err != nil {
		return Access{}, err
	}
	for _, a := range all {
		if a.Holder == team {
			return a, nil
		}
	}
	return Access{}, nil
}

const sqlDeleteAccess = `
	DELETE FROM grants WHERE id = @id`

// RemoveAccess revokes a team's access to a scope.
func (u *Update) RemoveAccess(ctx context.Context, who identity.Principal, id string) error {
	a, err := u.readAccess(ctx, id)
	if err != nil {
		return err
	}
	return u.guardGrants(ctx, accessCall(who, "role:revoke", a), []identity.Grant{a.Grant}, func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteAccess, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlAccess = `
	SELECT id, team_id, coalesce(role, ''), organisation, coalesce(project, ''), coalesce(stack, ''), coalesce(level, ''), flags, permissions
	FROM grants WHERE id = @id AND team_id IS NOT NULL`

// readAccess loads an access by ID, without a permission check.
func (v *View) readAccess(ctx context.Context, id string) (Access, error) {
	return scanAccess(v.tx.QueryRow(ctx, sqlAccess, pgx.NamedArgs{"id": id}))
}

func scanAccess(row pgx.Row) (Access, error) {
	var a Access
	var exact []identity.Permission
	err := row.Scan(&a.ID, &a.Holder, &a.Role, &a.Scope.Organisation, &a.Scope.Project, &a.Scope.Stack, &a.Level, &a.Flags, &exact)
	a.Exact = identity.SetOf(exact...)
	return a, err
}

// readCall describes a call that reads team access at a scope.
func readCall(who identity.Principal, at identity.Scope, object string) call {
	needs := map[identity.Level]identity.Permission{identity.Project: identity.ProjectReadGrants, identity.Stack: identity.StackRead}[at.Level()]
	if needs == "" {
		needs = identity.OrganisationRead
	}
	return call{who: who, action: "role:read", needs: needs, at: at, object: object}
}

// Access returns the access with this ID.
func (v *View) Access(ctx context.Context, who identity.Principal, id string) (Access, error) {
	a, err := v.readAccess(ctx, id)
	if err != nil {
		return Access{}, err
	}
	if err := v.permitCall(ctx, readCall(who, a.Scope, id)); err != nil {
		return Access{}, err
	}
	return a, nil
}

const sqlAccesses = `
	SELECT id, team_id, coalesce(role, ''), organisation, coalesce(project, ''), coalesce(stack, ''), coalesce(level, ''), flags, permissions
	FROM grants WHERE team_id IS NOT NULL AND organisation = @organisation
		AND project IS NOT DISTINCT FROM @project AND stack IS NOT DISTINCT FROM @stack
	ORDER BY id`

func (v *View) listAccesses(ctx context.Context, at identity.Scope) ([]Access, error) {
	rows, err := v.tx.Query(ctx, sqlAccesses, pgx.NamedArgs{"organisation": at.Organisation, "project": nullIfEmpty(at.Project), "stack": nullIfEmpty(at.Stack)})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (Access, error) { return scanAccess(row) })
}

// Accesses returns the team accesses at exactly this scope, excluding inherited ones.
func (v *View) Accesses(ctx context.Context, who identity.Principal, at identity.Scope) ([]Access, error) {
	if err := v.permitCall(ctx, readCall(who, at, "")); err != nil {
		return nil, err
	}
	return v.listAccesses(ctx, at)
}

const sqlRoundedAccesses = `
	SELECT concat_ws('/', o.name, coalesce(s.name, p.name)) || ' (team ' || t.name || ')', g.id
	FROM grants g JOIN teams t ON t.id = g.team_id JOIN organisations o ON o.id = g.organisation
	LEFT JOIN projects p ON p.id = g.project LEFT JOIN stacks s ON s.id = g.stack
	WHERE g.level IS NOT NULL AND g.permissions IS NULL ORDER BY 1`

// RoundedAccesses visits the team accesses, in all organisations, for which an earlier release granted a role instead
// of the exact permissions.
func (s *Store) RoundedAccesses(ctx context.Context, visit func(name string, a Access) error) error {
	return s.View(ctx, func(v *View) error {
		rows, err := v.tx.Query(ctx, sqlRoundedAccesses)
		if err != nil {
			return err
		}
		all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ Name, ID string }])
		if err != nil {
			return err
		}

		for _, row := range all {
			a, err := v.readAccess(ctx, row.ID)
			if err == nil {
				err = visit(row.Name, a)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
