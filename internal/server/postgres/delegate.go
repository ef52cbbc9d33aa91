package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// sqlProtectedHolders reports whether the given teams and users include an owner, and whether they include a secret
// team that the caller is not in. It ignores a team that is being created, which is secret only until its settings are
// written.
const sqlProtectedHolders = `
	SELECT EXISTS (SELECT FROM grants WHERE organisation = @organisation AND coalesce(team_id, user_id) = ANY(@holders)
			AND (role = 'owner' OR 'organisation:admin' = ANY(permissions))),
		EXISTS (SELECT FROM teams t WHERE id = ANY(@holders) AND created_at <> @at AND settings->>'visibility' IS DISTINCT FROM 'organization'
			AND NOT EXISTS (SELECT FROM team_memberships x JOIN memberships m ON m.id = x.membership WHERE x.team_id = t.id AND m.user_id = @caller))`

// permitDelegate stops a manager of members or teams, unless also an owner, from changing owners and secret teams. The
// manager could otherwise take their permissions. holders are the teams and users that c changes.
func (v *View) permitDelegate(ctx context.Context, c call, holders ...string) error {
	if owner, err := v.isAllowed(ctx, c.who, identity.OrganisationAdmin, c.at); err != nil || owner {
		return err
	}

	var owns, secret bool
	args := pgx.NamedArgs{"organisation": c.at.Organisation, "holders": holders, "caller": c.who.ID, "at": v.at}
	switch err := v.tx.QueryRow(ctx, sqlProtectedHolders, args).Scan(&owns, &secret); {
	case err != nil:
		return err
	case owns:
		c.needs = identity.OrganisationAdmin
	case secret:
		c.needs = identity.TeamSecret
	}
	return v.permitCall(ctx, c)
}
