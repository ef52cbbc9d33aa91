package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A HeldRole is a role held at a scope, with the names of the holder and the scope.
type HeldRole struct {
	Holding
	Called       string // name of the user or team, or a token's description
	Organisation string // name
	Project      string // name; "" for an organisation-wide role
	Stack        string // name; "" for a role above stack level
}

const sqlGrants = `
	SELECT coalesce(g.user_id, g.team_id, g.token_id), g.role, g.organisation, coalesce(g.project, ''), coalesce(g.stack, ''),
		coalesce(u.name, t.name, k.description), o.name, coalesce(p.name, ''), coalesce(s.name, ''), g.permissions
	FROM held_grants g JOIN organisations o ON o.id = g.organisation
		LEFT JOIN users u ON u.id = g.user_id LEFT JOIN teams t ON t.id = g.team_id LEFT JOIN tokens k ON k.id = g.token_id
		LEFT JOIN projects p ON p.id = g.project LEFT JOIN stacks s ON s.id = g.stack
	WHERE g.organisation = @organisation
		AND (@project = '' OR g.project IS NULL OR g.project = @project)
		AND (@stack = '' OR g.stack IS NULL OR g.stack = @stack)`

// Grants returns the roles granted at a scope, above it (and so inherited) or below it. Scopes that
// the principal may not see are omitted.
func (v *View) Grants(ctx context.Context, who identity.Principal, at identity.Scope) ([]HeldRole, error) {
	if err := v.permitCall(ctx, readCall(who, at, "")); err != nil {
		return nil, err
	}
	own, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	all, err := v.queryHeldRoles(ctx, sqlGrants, pgx.NamedArgs{"organisation": at.Organisation, "project": at.Project, "stack": at.Stack})
	return slices.DeleteFunc(all, func(s HeldRole) bool { return !identity.Allowed(own, readCall(who, s.Scope, "").needs, s.Scope) }), err
}

const sqlRolesOfUser = `
	SELECT coalesce(g.user_id, g.team_id), g.role, g.organisation, coalesce(g.project, ''), coalesce(g.stack, ''),
		coalesce(u.name, t.name), o.name, coalesce(p.name, ''), coalesce(s.name, ''), g.permissions
	FROM held_grants g JOIN organisations o ON o.id = g.organisation
		LEFT JOIN users u ON u.id = g.user_id LEFT JOIN teams t ON t.id = g.team_id
		LEFT JOIN projects p ON p.id = g.project LEFT JOIN stacks s ON s.id = g.stack
	WHERE (o.user_tokens OR @sso) AND (g.user_id = @id OR g.team_id IN (
		SELECT x.team_id FROM team_memberships x JOIN memberships m ON m.id = x.membership WHERE m.user_id = @id))`

const sqlRolesOfToken = `
	SELECT coalesce(g.team_id, g.token_id), g.role, g.organisation, coalesce(g.project, ''), coalesce(g.stack, ''),
		coalesce(t.name, k.description), o.name, coalesce(p.name, ''), coalesce(s.name, ''), g.permissions
	FROM held_grants g JOIN organisations o ON o.id = g.organisation
		LEFT JOIN teams t ON t.id = g.team_id LEFT JOIN tokens k ON k.id = g.token_id
		LEFT JOIN projects p ON p.id = g.project LEFT JOIN stacks s ON s.id = g.stack
	WHERE (g.token_id = @id OR g.team_id = (SELECT team_id FROM tokens WHERE id = @id))
		AND EXISTS (SELECT FROM tokens WHERE id = @id AND (expires_at IS NULL OR expires_at > @at))`

// HeldRoles returns the principal's roles and whether each is direct or from a team, omitting
// organisations that disable user tokens. It is [View.OwnGrants] with names: a role's holder may
// know the names of its scope and organisation (docs/operations/identity.md#roles-and-permissions).
func (v *View) HeldRoles(ctx context.Context, who identity.Principal) ([]HeldRole, error) {
	query := sqlRolesOfUser
	switch who.Kind {
	case identity.Person:
	case identity.Bearer:
		query = sqlRolesOfToken
	default:
		return nil, nil
	}
	return v.queryHeldRoles(ctx, query, pgx.NamedArgs{"id": who.ID, "sso": who.SSO, "at": v.at})
}

func (v *View) queryHeldRoles(ctx context.Context, query string, args pgx.NamedArgs) ([]HeldRole, error) {
	rows, err := v.tx.Query(ctx, query, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (HeldRole, error) {
		var s HeldRole
		var exact []identity.Permission
		err := row.Scan(&s.Holder, &s.Role, &s.Scope.Organisation, &s.Scope.Project, &s.Scope.Stack, &s.Called, &s.Organisation, &s.Project, &s.Stack, &exact)
		s.Exact = identity.SetOf(exact...)
		return s, err
	})
}
