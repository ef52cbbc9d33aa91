package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Server returns the principal for the server's own actions. It is not a user and no token maps to
// it, so only server code can act as it.
func Server() identity.Principal {
	return identity.Principal{Kind: identity.Server, Name: "assize"}
}

const sqlSiteAdmin = `
	SELECT EXISTS (SELECT FROM users WHERE id = @id AND site_admin)`

// permitSite authorizes c for a site administrator or the server itself. That role grants nothing
// in any organisation (docs/operations/identity.md#site-administrators).
func (v *View) permitSite(ctx context.Context, c call) error {
	c.needs = identity.SiteAdmin
	if may, err := v.isSiteAdmin(ctx, c.who); err != nil || may {
		return err
	}
	v.entries = append(v.entries, c.auditEntry(forbidden))
	return problem.New(api.Forbidden, "permission denied for %s: requires a site administrator", c.action).
		WithHint("ask a site administrator; see docs/operations/identity.md")
}

// isSiteAdmin reports whether who is a site administrator or the server itself.
func (v *View) isSiteAdmin(ctx context.Context, who identity.Principal) (is bool, err error) {
	if who.Kind != identity.Person {
		return who.Kind == identity.Server, nil
	}
	err = v.tx.QueryRow(ctx, sqlSiteAdmin, pgx.NamedArgs{"id": who.ID}).Scan(&is)
	return is, err
}

// guardSite is like guardChange, for site administration.
func (u *Update) guardSite(ctx context.Context, c call, do func() error) error {
	if err := u.permitSite(ctx, c); err != nil {
		return err
	}
	return u.recordChange(ctx, c, do)
}

const sqlSetSiteAdmin = `
	UPDATE users SET site_admin = @admin WHERE id = @id`

// SetSiteAdmin grants or revokes a user's site administrator status. The first is appointed by the
// [Server].
func (u *Update) SetSiteAdmin(ctx context.Context, who identity.Principal, user string, admin bool) error {
	action := map[bool]string{true: "site:appoint", false: "site:dismiss"}[admin]
	return u.guardSite(ctx, call{who: who, action: action, object: user}, func() error {
		if err := u.refuseDisabled(ctx, user); err != nil && admin {
			return err
		}
		tag, err := u.tx.Exec(ctx, sqlSetSiteAdmin, pgx.NamedArgs{"id": user, "admin": admin})
		if err == nil && tag.RowsAffected() == 0 {
			return notFound()
		}
		// The server may remove the last administrator, because it can appoint another.
		if err != nil || admin || who.Kind == identity.Server {
			return err
		}
		return u.checkHasAdministrator(ctx)
	})
}

const sqlAdministered = `
	SELECT EXISTS (SELECT FROM users WHERE site_admin)`

// checkHasAdministrator refuses a change that leaves no site administrator.
func (u *Update) checkHasAdministrator(ctx context.Context) error {
	var is bool
	if err := u.tx.QueryRow(ctx, sqlAdministered).Scan(&is); err != nil {
		return err
	}
	if !is {
		return problem.New(api.Conflict, "cannot remove the last site administrator").WithHint("appoint another user first")
	}
	return nil
}

const sqlAdministrators = `
	SELECT id, name FROM users WHERE site_admin ORDER BY lower(name)`

// Administrators returns the site administrators. The caller must be one.
func (v *View) Administrators(ctx context.Context, who identity.Principal) ([]identity.Principal, error) {
	if err := v.permitSite(ctx, call{who: who, action: "site:read"}); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlAdministrators)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (identity.Principal, error) {
		p := identity.Principal{Kind: identity.Person}
		err := row.Scan(&p.ID, &p.Name)
		return p, err
	})
}
