package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlUsers = `
	SELECT id, name, coalesce(email, ''), site_admin, disabled_at IS NOT NULL FROM users`

// Users lists all users of the server, for a site administrator.
func (v *View) Users(ctx context.Context, who identity.Principal) ([]User, error) {
	if err := v.permitSite(ctx, call{who: who, action: "site:read"}); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlUsers)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (u User, err error) {
		err = row.Scan(&u.ID, &u.Name, &u.Email, &u.SiteAdmin, &u.Disabled)
		return u, err
	})
}

const sqlTokensByCreator = `
	SELECT id, kind, coalesce(user_id, team_id, organisation), coalesce(organisation, ''), description,
		created_at, expires_at, last_used_at, created_by, single, digest
	FROM tokens WHERE @creator IN (created_by, first_creator)
	UNION ALL SELECT id, 'agent', pool, organisation, description, created_at, expires_at, NULL, created_by, false, digest
	FROM agent_tokens WHERE @creator IN (created_by, first_creator) ORDER BY created_at, id`

// TokensCreatedBy lists the tokens that a user, team or organisation created. A site
// administrator sees all of them; other callers see those that they could revoke.
func (v *View) TokensCreatedBy(ctx context.Context, who identity.Principal, creator string) ([]identity.Credential, error) {
	var siteAdmin bool
	if err := v.tx.QueryRow(ctx, sqlSiteAdmin, pgx.NamedArgs{"id": who.ID}).Scan(&siteAdmin); err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlTokensByCreator, pgx.NamedArgs{"creator": creator})
	if err != nil {
		return nil, err
	}
	all, err := collectCredentials(rows)
	return slices.DeleteFunc(all, func(t identity.Credential) bool {
		c := tokenCall(who, "token:read", t)
		return !siteAdmin && t.Owner != who.ID && !identity.Allowed(grants, c.needs, c.at)
	}), err
}

const sqlDisableUser = `
	UPDATE users SET disabled_at = coalesce(disabled_at, @at), site_admin = false WHERE id = @id
	RETURNING EXISTS (SELECT FROM installation WHERE administrator = @id)`

const sqlRevokeUserTokens = `
	WITH sessions AS (DELETE FROM browser_sessions WHERE user_id = @id),
		codes AS (DELETE FROM login_codes WHERE user_id = @id),
		api AS (DELETE FROM tokens WHERE user_id = @id OR ((@created OR organisation IS NOT NULL) AND @id IN (created_by, first_creator)) RETURNING *),
		agent AS (DELETE FROM agent_tokens WHERE @id IN (created_by, first_creator) RETURNING *)
	SELECT id, kind, coalesce(user_id, team_id, organisation), coalesce(organisation, ''), description,
		created_at, expires_at, last_used_at, created_by, single, digest FROM api
	UNION ALL SELECT id, 'agent', pool, organisation, description, created_at, expires_at, NULL, created_by, false, digest FROM agent`

// sqlExpireCreatedTokens keeps the tokens, because only a user with expired tokens can be given a new one.
const sqlExpireCreatedTokens = `
	UPDATE tokens SET expires_at = @at WHERE @id IN (created_by, first_creator) AND coalesce(expires_at > @at, true)
	RETURNING id, kind, user_id, '', description, created_at, expires_at, last_used_at, created_by, single, digest`

// DisableUser blocks a user's sign-in and revokes their tokens, and those that they created for teams, organisations and
// agents. Those that they created for other users expire, or with created are revoked too. It returns the revoked tokens.
func (u *Update) DisableUser(ctx context.Context, who identity.Principal, user string, created bool) (revoked []identity.Credential, err error) {
	err = u.guardSite(ctx, call{who: who, action: "user:disable", object: user}, func() error {
		args := pgx.NamedArgs{"id": user, "created": created, "at": u.at}
		var builtIn bool
		if err := u.tx.QueryRow(ctx, sqlDisableUser, args).Scan(&builtIn); err != nil {
			return err
		}
		switch {
		case user == who.ID:
			return problem.New(api.Conflict, "cannot disable your own user").WithHint("ask another site administrator")
		case builtIn:
			return problem.New(api.Conflict, "cannot disable the built-in administrator, which is needed for recovery").
				WithHint("replace its token with: assize server --new-admin-token")
		}
		if revoked, err = u.revokeTokens(ctx, who, sqlRevokeUserTokens, args); err != nil {
			return err
		}
		_, err = u.revokeTokens(ctx, who, sqlExpireCreatedTokens, args)
		return err
	})
	return revoked, err
}

// DisableMember removes a membership, and disables its user with the tokens that they created.
func (u *Update) DisableMember(ctx context.Context, who identity.Principal, membership string) error {
	m, err := u.readMembership(ctx, membership)
	if err != nil {
		return err
	}
	if err := u.RemoveMembership(ctx, who, membership); err != nil || m.Invited() {
		return err
	}
	_, err = u.DisableUser(ctx, who, m.User, false)
	return err
}

// revokeTokens runs a statement that ends and returns tokens, and audits each of them.
func (u *Update) revokeTokens(ctx context.Context, who identity.Principal, query string, args pgx.NamedArgs) ([]identity.Credential, error) {
	rows, err := u.tx.Query(ctx, query, args)
	if err != nil {
		return nil, err
	}
	revoked, err := collectCredentials(rows)
	for _, t := range revoked {
		u.entries = append(u.entries, tokenCall(who, "token:revoke", t).auditEntry(done))
	}
	return revoked, err
}

const sqlEnableUser = `
	UPDATE users SET disabled_at = NULL WHERE id = @id RETURNING id`

// EnableUser lets a disabled user sign in again, with their previous roles.
func (u *Update) EnableUser(ctx context.Context, who identity.Principal, user string) error {
	return u.guardSite(ctx, call{who: who, action: "user:enable", object: user}, func() error {
		return u.tx.QueryRow(ctx, sqlEnableUser, pgx.NamedArgs{"id": user}).Scan(&user)
	})
}

const sqlUserDisabled = `
	SELECT EXISTS (SELECT FROM users WHERE id = @id AND disabled_at IS NOT NULL)`

// refuseDisabled returns an error if id is a disabled user.
func (v *View) refuseDisabled(ctx context.Context, id string) error {
	var disabled bool
	if err := v.tx.QueryRow(ctx, sqlUserDisabled, pgx.NamedArgs{"id": id}).Scan(&disabled); err != nil || !disabled {
		return err
	}
	return problem.New(api.Unauthenticated, "this user is disabled").WithHint("ask a site administrator to enable it")
}
