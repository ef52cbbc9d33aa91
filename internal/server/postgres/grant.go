package postgres

import (
	"cmp"
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Holding is a role held at a scope.
type Holding struct {
	Holder string // id of a user, a team or a token
	identity.Grant
}

// grantCall describes a change of the grants at a scope, for the permission check and the audit log.
func grantCall(who identity.Principal, action, holder string, g identity.Grant) call {
	c := call{who: who, action: action, needs: identity.ToGrant(g.Scope.Level()), at: g.Scope, object: holder,
		detail: map[string]string{"role": string(g.Role), "project": g.Scope.Project, "stack": g.Scope.Stack}}
	c.targets = map[string][]string{"permissions": strings.Fields(g.Differences())}
	return c
}

// guardGrants authorizes a change of these grants. Callers can neither grant nor revoke more than
// they hold; otherwise a project's administrator could make themselves its owner
// (docs/operations/identity.md#scopes-and-grants).
func (u *Update) guardGrants(ctx context.Context, c call, change []identity.Grant, do func() error) error {
	return u.guardChange(ctx, c, func() error {
		own, err := u.grantsOf(ctx, c.who)
		if err != nil {
			return err
		}
		for _, g := range change {
			if g.Permissions() != 0 && !identity.MayGrant(own, g) {
				return u.refuseMore(c, g)
			}
		}
		if err := do(); err != nil {
			return err
		}
		return u.checkHasOwner(ctx, c.at.Organisation)
	})
}

// refuseMore refuses a call that needs a role the caller lacks.
func (u *Update) refuseMore(c call, g identity.Grant) error {
	u.entries = append(u.entries, c.auditEntry(forbidden))
	return problem.New(api.Forbidden, "permission denied for %s: the role %s exceeds your own in this scope", c.action,
		strings.TrimSpace(string(cmp.Or(g.Role, identity.Custom))+" "+g.Differences())).
		WithHint("ask a user with that role in this scope")
}

// Grant gives a user, a team or a token a role at a scope, replacing any role held there.
func (u *Update) Grant(ctx context.Context, who identity.Principal, holder string, g identity.Grant) error {
	if !g.Role.Grantable() || holderArgs(holder) == nil {
		return problem.New(api.Invalid, "invalid grant: requires a valid role and a user, team or token ID").
			WithHint("roles are reader, state-reader, planner, applier, maintainer and owner")
	}
	had, err := u.grantsAt(ctx, holder, g.Scope)
	if err != nil {
		return err
	}
	return u.guardGrants(ctx, grantCall(who, "role:grant", holder, g), append(had, g), func() error {
		if err := u.mayHold(ctx, holder, g.Scope.Organisation); err != nil {
			return err
		}
		return u.putGrant(ctx, holder, g)
	})
}

const sqlMayHold = `
	SELECT EXISTS (SELECT FROM users WHERE id = @holder)
		OR EXISTS (SELECT FROM teams WHERE id = @holder AND organisation = @organisation)
		OR EXISTS (SELECT FROM tokens WHERE id = @holder AND organisation = @organisation)`

// mayHold rejects a holder that does not exist in the organisation, such as another organisation's
// team or token.
func (v *View) mayHold(ctx context.Context, holder, organisation string) error {
	var exists bool
	err := v.tx.QueryRow(ctx, sqlMayHold, pgx.NamedArgs{"holder": holder, "organisation": organisation}).Scan(&exists)
	if err == nil && !exists {
		return problem.New(api.NotFound, "no user, team or token with this ID can hold a role in this scope")
	}
	return err
}

const sqlGrantsAt = `
	SELECT role, organisation, coalesce(project, ''), coalesce(stack, ''), permissions FROM held_grants
	WHERE coalesce(user_id, team_id, token_id) = @holder AND organisation = @organisation
		AND project IS NOT DISTINCT FROM @project AND stack IS NOT DISTINCT FROM @stack`

// grantsAt returns a holder's grant at exactly this scope, or none.
func (v *View) grantsAt(ctx context.Context, holder string, at identity.Scope) ([]identity.Grant, error) {
	rows, err := v.tx.Query(ctx, sqlGrantsAt, pgx.NamedArgs{"holder": holder, "organisation": at.Organisation,
		"project": nullIfEmpty(at.Project), "stack": nullIfEmpty(at.Stack)})
	if err != nil {
		return nil, err
	}
	return scanGrants(rows)
}

const sqlPutGrant = `
	INSERT INTO grants (id, user_id, team_id, token_id, role, organisation, project, stack, level, flags)
	VALUES (@id, @user, @team, @token, @role, @organisation, @project, @stack, @level, @flags)
	ON CONFLICT ON CONSTRAINT grants_one DO UPDATE SET role = excluded.role, level = excluded.level, flags = excluded.flags
	RETURNING id`

// putGrant stores a grant. The holder's ID determines its type. A user with a role in an
// organisation becomes a member.
func (u *Update) putGrant(ctx context.Context, holder string, g identity.Grant) error {
	if identity.IsID(identity.UserID, holder) {
		if _, err := u.putMember(ctx, g.Scope.Organisation, holder); err != nil {
			return err
		}
	}
	_, err := u.putAccess(ctx, Access{Holding: Holding{Holder: holder, Grant: g}})
	return err
}

// sqlSetPermissions is separate from sqlPutGrant, because writing a grant's role clears its permissions.
const sqlSetPermissions = `
	UPDATE grants SET permissions = @permissions WHERE id = @id`

// putAccess stores a grant with its access level and flags, and returns its ID.
func (u *Update) putAccess(ctx context.Context, a Access) (string, error) {
	args := holderArgs(a.Holder)
	args["id"], args["role"], args["organisation"] = newID(identity.GrantID), nullIfEmpty(string(a.Role)), a.Scope.Organisation
	args["project"], args["stack"] = nullIfEmpty(a.Scope.Project), nullIfEmpty(a.Scope.Stack)
	args["level"], args["flags"] = nullIfEmpty(a.Level), a.Flags
	var id string
	err := u.tx.QueryRow(ctx, sqlPutGrant, args).Scan(&id)
	if err == nil && a.Exact != 0 {
		_, err = u.tx.Exec(ctx, sqlSetPermissions, pgx.NamedArgs{"id": id, "permissions": strings.Fields(a.Exact.Join(" "))})
	}
	return id, err
}

// holderArgs returns arguments that put a holder in the column for its type, or nil if the ID
// cannot hold a role.
func holderArgs(holder string) pgx.NamedArgs {
	args := pgx.NamedArgs{"user": nil, "team": nil, "token": nil}
	switch {
	case identity.IsID(identity.UserID, holder):
		args["user"] = holder
	case identity.IsID(identity.TeamID, holder):
		args["team"] = holder
	case identity.IsID(identity.TokenID, holder):
		args["token"] = holder
	default:
		return nil
	}
	return args
}

// nullIfEmpty maps the empty string to NULL.
func nullIfEmpty(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

const sqlDeleteGrant = `
	DELETE FROM grants
	WHERE coalesce(user_id, team_id, token_id) = @holder AND coalesce(role, 'custom') = @role AND organisation = @organisation
		AND project IS NOT DISTINCT FROM @project AND stack IS NOT DISTINCT FROM @stack`

// Revoke removes a role.
func (u *Update) Revoke(ctx context.Context, who identity.Principal, holder string, g identity.Grant) error {
	c := grantCall(who, "role:revoke", holder, g)
	had, err := u.grantsAt(ctx, holder, g.Scope)
	if err != nil {
		return err
	}
	return u.guardGrants(ctx, c, had, func() error {
		tag, err := u.tx.Exec(ctx, sqlDeleteGrant, pgx.NamedArgs{"holder": holder, "role": string(g.Role),
			"organisation": g.Scope.Organisation, "project": nullIfEmpty(g.Scope.Project), "stack": nullIfEmpty(g.Scope.Stack)})
		if err == nil && tag.RowsAffected() == 0 {
			return notFound()
		}
		return err
	})
}

const sqlOwned = `
	SELECT EXISTS (
		SELECT FROM grants g
		WHERE g.organisation = @organisation AND g.project IS NULL AND g.role = 'owner'
			AND (g.user_id IS NOT NULL OR EXISTS (
				SELECT FROM team_memberships t JOIN memberships m ON m.id = t.membership
				WHERE t.team_id = g.team_id AND m.user_id IS NOT NULL)))`

// checkHasOwner refuses a change that leaves an organisation without an owner, after which no role
// could be granted again. Transaction isolation prevents two such changes from racing.
func (u *Update) checkHasOwner(ctx context.Context, organisation string) error {
	var owned bool
	if err := u.tx.QueryRow(ctx, sqlOwned, pgx.NamedArgs{"organisation": organisation}).Scan(&owned); err != nil {
		return err
	}
	if !owned {
		return problem.New(api.Conflict, "cannot remove the organisation's last owner").
			WithHint("make another user an owner first")
	}
	return nil
}

// OwnGrants returns the principal's roles, both direct and through teams.
func (v *View) OwnGrants(ctx context.Context, who identity.Principal) ([]identity.Grant, error) {
	return v.grantsOf(ctx, who)
}
