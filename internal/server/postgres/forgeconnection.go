package postgres

import (
	"context"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ConnectionValue is the column of a connection's encrypted credentials.
const ConnectionValue = "forge_connections.value"

const sqlConnectionValues = `
	SELECT id, value FROM forge_connections WHERE id > @after ORDER BY id LIMIT 100`

const sqlReplaceConnectionValue = `
	UPDATE forge_connections SET value = @value WHERE id = @id AND value = @was`

func connectionCall(who identity.Principal, action string, c forge.Connection) call {
	return call{who: who, action: "forge:" + action, needs: identity.ForgeAdmin, at: identity.Scope{Organisation: c.Organisation},
		object: c.ID, detail: map[string]string{"name": c.Name, "url": c.URL, "account": c.Account, "sign_in": strconv.FormatBool(c.SignIn)}}
}

const sqlConnections = `
	SELECT id, organisation, name, kind, url, app_id, account, sign_in, value FROM forge_connections WHERE organisation = @organisation`

// Connections lists an organisation's connections.
func (v *View) Connections(ctx context.Context, who identity.Principal, organisation string) ([]forge.Connection, error) {
	if err := v.permitCall(ctx, connectionCall(who, "read", forge.Connection{Organisation: organisation})); err != nil {
		return nil, err
	}
	return collectConnections(v.tx.Query(ctx, sqlConnections, pgx.NamedArgs{"organisation": organisation}))
}

func collectConnections(rows pgx.Rows, err error) ([]forge.Connection, error) {
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[forge.Connection])
}

const connectionsMax = 20

// PrepareConnection checks that the caller may save c, and returns it with its ID: a new one,
// or that of the connection whose credentials it replaces.
func (v *View) PrepareConnection(ctx context.Context, who identity.Principal, c forge.Connection) (forge.Connection, error) {
	all, err := v.Connections(ctx, who, c.Organisation)
	if err != nil {
		return c, err
	}
	if identity.PolicySetName().Check(c.Name) != nil {
		return c, problem.New(api.Invalid, "invalid forge name %q: must be 1 to 90 letters, digits, - and _", clipForAudit(c.Name))
	}
	var old forge.Connection
	for _, other := range all {
		if strings.EqualFold(other.Name, c.Name) {
			old = other
		}
	}
	c.ID = old.ID
	switch {
	case old.ID == "" && len(all) >= connectionsMax:
		return c, problem.New(api.Invalid, "an organisation can have at most %d forges", connectionsMax)
	case old.ID == "":
		c.ID = newID("frg_")
	case old.Kind != c.Kind || old.URL != c.URL || old.AppID != c.AppID:
		return c, problem.New(api.Conflict, "forge %s already exists, for %s at %s", old.Name, old.Account, old.URL).WithHint("choose another name")
	}
	if !c.SignIn && !old.SignIn {
		return c, nil
	}
	return c, v.permitSignInForge(ctx, who, c)
}

// permitSignInForge requires a site administrator: the forge can vouch for any email address.
func (v *View) permitSignInForge(ctx context.Context, who identity.Principal, c forge.Connection) error {
	if err := v.permitSite(ctx, connectionCall(who, "sign_in", c)); err != nil {
		return err
	}
	current, err := collectConnections(v.tx.Query(ctx, sqlFindConnections, ConnectionFilter{SignIn: true}.args()))
	if len(current) > 0 && current[0].ID != c.ID {
		return problem.New(api.Conflict, "users already sign in with %s at %s", current[0].Account, current[0].URL).WithHint("add this forge without sign-in")
	}
	return err
}

const sqlSaveConnection = `
	INSERT INTO forge_connections (id, organisation, name, kind, url, app_id, account, sign_in, value)
	VALUES (@id, @organisation, @name, @kind, @url, @app, @account, @sign_in, @value)
	ON CONFLICT (id) DO UPDATE SET account = excluded.account, sign_in = excluded.sign_in, value = excluded.value
	WHERE forge_connections.organisation = excluded.organisation`

// SaveConnection stores a connection from [View.PrepareConnection].
func (u *Update) SaveConnection(ctx context.Context, who identity.Principal, c forge.Connection) error {
	return u.guardChange(ctx, connectionCall(who, "save", c), func() error {
		if _, err := u.PrepareConnection(ctx, who, c); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlSaveConnection, pgx.NamedArgs{"id": c.ID, "organisation": c.Organisation, "name": c.Name, "kind": c.Kind,
			"url": c.URL, "app": c.AppID, "account": c.Account, "sign_in": c.SignIn, "value": c.Sealed})
		return err
	})
}

const sqlDeleteConnection = `
	DELETE FROM forge_connections WHERE id = @id AND organisation = @organisation AND NOT EXISTS (SELECT FROM repositories WHERE connection = @id)`

// DeleteConnection deletes a connection that has no repositories.
func (u *Update) DeleteConnection(ctx context.Context, who identity.Principal, c forge.Connection) error {
	return u.guardChange(ctx, connectionCall(who, "delete", c), func() error {
		if _, err := u.PrepareConnection(ctx, who, c); err != nil {
			return err
		}
		tag, err := u.tx.Exec(ctx, sqlDeleteConnection, pgx.NamedArgs{"id": c.ID, "organisation": c.Organisation})
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Conflict, "forge %s still has connected repositories", c.Name).WithAction(problem.DisconnectRepo.For("OWNER/NAME").Between("run: ", ""))
		}
		return err
	})
}

// A ConnectionFilter selects the connections that match any of its fields.
type ConnectionFilter struct {
	ID           string
	Organisation string // ID
	AppID        int64
	SignIn, All  bool
}

func (f ConnectionFilter) args() pgx.NamedArgs {
	return pgx.NamedArgs{"id": f.ID, "organisation": f.Organisation, "app": f.AppID, "sign_in": f.SignIn, "all": f.All}
}

const sqlFindConnections = `
	SELECT id, organisation, name, kind, url, app_id, account, sign_in, value FROM forge_connections
	WHERE id = @id OR organisation = @organisation OR app_id = @app AND app_id <> 0 OR sign_in AND @sign_in
	UNION SELECT id, organisation, name, kind, url, app_id, account, sign_in, value FROM forge_connections WHERE @all AND id > ''`

// FindConnections searches all organisations, for work that has no principal.
func (s *Store) FindConnections(ctx context.Context, f ConnectionFilter) ([]forge.Connection, error) {
	found, err := collectConnections(s.pool.Query(ctx, sqlFindConnections, f.args()))
	return found, translateError(err)
}

const sqlPreferredEmail = `
	SELECT address FROM unnest(@emails::text[]) WITH ORDINALITY AS given (address, position)
	ORDER BY EXISTS (SELECT FROM memberships WHERE lower(email) = lower(address) AND user_id IS NULL) DESC,
		EXISTS (SELECT FROM sign_ins s JOIN users u ON u.id = s.user_id WHERE issuer = @issuer AND subject = @subject AND lower(email) = lower(address)) DESC, position
	LIMIT 1`

// PreferredEmail chooses among a user's verified email addresses. It prefers an invited address, then the address on
// record, and otherwise takes the first.
func (s *Store) PreferredEmail(ctx context.Context, v ExternalIdentity, emails []string) (email string, err error) {
	err = s.pool.QueryRow(ctx, sqlPreferredEmail, pgx.NamedArgs{"emails": emails, "issuer": v.Issuer, "subject": v.Subject}).Scan(&email)
	return email, translateError(err)
}
