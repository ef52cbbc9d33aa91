package postgres

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Organisation is the top-level owner of all other resources.
type Organisation struct {
	ID       string
	Name     string
	Project  string          // id of the default project
	Settings json.RawMessage // a JSON object that the store does not interpret
	Created  time.Time

	// UserTokens allows members to use their personal tokens.
	UserTokens bool
}

func (o Organisation) scope() identity.Scope { return identity.Scope{Organisation: o.ID} }

// organisationCall describes an action on an organisation, for the permission check and the audit log.
func organisationCall(who identity.Principal, action string, needs identity.Permission, o Organisation) call {
	return call{who: who, action: action, needs: needs, at: o.scope(), object: o.ID, detail: map[string]string{"name": o.Name}}
}

// defaultProject is the name of a new organisation's first project.
const defaultProject = "Default Project"

const sqlInsertOrganisation = `
	INSERT INTO organisations (id, name, project, created_at) VALUES (@id, @name, @project, @at)`

const sqlInsertHead = `
	INSERT INTO audit_heads (chain) VALUES (@organisation)`

// CreateOrganisation creates an organisation with a default project. The caller must be a site
// administrator, and becomes the first member of its owners team
// (docs/operations/identity.md#site-administrators).
func (u *Update) CreateOrganisation(ctx context.Context, who identity.Principal, name string) (Organisation, error) {
	o := Organisation{ID: newID(identity.OrganisationID), Name: name, Project: newID(identity.ProjectID),
		Settings: json.RawMessage(`{}`), Created: u.at, UserTokens: true}
	if err := identity.OrganisationName().Check(name); err != nil {
		return Organisation{}, err
	}
	c := organisationCall(who, "organisation:create", "", o)
	err := u.guardSite(ctx, c, func() error {
		if _, err := u.tx.Exec(ctx, sqlInsertOrganisation, pgx.NamedArgs{"id": o.ID, "name": name, "project": o.Project, "at": u.at}); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInsertProject, pgx.NamedArgs{"id": o.Project, "organisation": o.ID, "name": defaultProject, "at": u.at}); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInsertHead, pgx.NamedArgs{"organisation": o.ID}); err != nil {
			return err
		}
		return u.putOwners(ctx, c)
	})
	return o, err
}

const sqlChangeOrganisation = `
	UPDATE organisations SET name = @name, settings = @settings, user_tokens = @user_tokens WHERE id = @id`

// ChangeOrganisation sets an organisation's name and settings from o. Only a non-user token can
// disable user tokens, since it can enable them again.
func (u *Update) ChangeOrganisation(ctx context.Context, who identity.Principal, o Organisation) error {
	c := organisationCall(who, "organisation:change", identity.OrganisationAdmin, o)
	c.detail["user_tokens"] = strconv.FormatBool(o.UserTokens)
	return u.guardChange(ctx, c, func() error {
		if !o.UserTokens && who.Kind != identity.Bearer {
			return problem.New(api.Conflict, "cannot disable user tokens with a user token: you would lose access").
				WithHint("use an owners team token or an organisation token")
		}
		if err := identity.OrganisationName().Check(o.Name); err != nil {
			return err
		}
		if err := checkSettings(o.Settings); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlChangeOrganisation, pgx.NamedArgs{"id": o.ID, "name": o.Name, "settings": o.Settings, "user_tokens": o.UserTokens})
		return err
	})
}

// settingsMax is the maximum size of one resource's settings, in bytes of JSON.
const settingsMax = 64 << 10

// checkSettings limits the size of settings, which keeps lists fast: they include each item's settings.
func checkSettings(settings json.RawMessage) error {
	if len(settings) > settingsMax {
		return problem.New(api.TooLarge, "settings exceed %d bytes", settingsMax).
			WithHint("shorten long values, such as the description")
	}
	return nil
}

const sqlStacksWithState = `
	SELECT count(*), coalesce(min(name), '') FROM stacks s
	WHERE organisation = @id AND (EXISTS (SELECT FROM state_versions WHERE stack = s.id)
		OR EXISTS (SELECT FROM state_quarantine WHERE stack = s.id) OR EXISTS (SELECT FROM state_locks WHERE stack = s.id))`

const sqlDeleteOrganisation = `
	WITH s AS (DELETE FROM stacks WHERE organisation = @id),
	     g AS (DELETE FROM grants WHERE organisation = @id),
	     t AS (DELETE FROM tokens WHERE organisation = @id),
	     m AS (DELETE FROM teams WHERE organisation = @id),
	     p AS (DELETE FROM projects WHERE organisation = @id)
	DELETE FROM organisations WHERE id = @id`

// DeleteOrganisation deletes an organisation and its contents. It is refused while any stack has a
// state, a quarantined state or a lock, so that no state is deleted unnoticed. The audit chain is
// kept, with this as its last entry (docs/reference/protocol.md#deletion).
func (u *Update) DeleteOrganisation(ctx context.Context, who identity.Principal, id string) error {
	o, err := u.readOrganisation(ctx, sqlOrganisationByID, pgx.NamedArgs{"id": id})
	if err != nil {
		return err
	}
	return u.guardChange(ctx, organisationCall(who, "organisation:delete", identity.OrganisationAdmin, o), func() error {
		var n int
		var name string
		if err := u.tx.QueryRow(ctx, sqlStacksWithState, pgx.NamedArgs{"id": id}).Scan(&n, &name); err != nil {
			return err
		}
		if n != 0 {
			return problem.New(api.Refused, "cannot delete the organisation: %d of its stacks have a state or a lock, such as %s", n, name).
				WithHint("delete those stacks first if their state is no longer needed")
		}
		_, err := u.tx.Exec(ctx, sqlDeleteOrganisation, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlOrganisation = `
	SELECT id, name, project, settings, created_at, user_tokens FROM organisations WHERE lower(name) = lower(@name)`

const sqlOrganisationByID = `
	SELECT id, name, project, settings, created_at, user_tokens FROM organisations WHERE id = @id`

// readOrganisation loads one organisation, without a permission check.
func (v *View) readOrganisation(ctx context.Context, query string, args pgx.NamedArgs) (Organisation, error) {
	return scanOrganisation(v.tx.QueryRow(ctx, query, args))
}

func scanOrganisation(row pgx.Row) (Organisation, error) {
	var o Organisation
	err := row.Scan(&o.ID, &o.Name, &o.Project, &o.Settings, &o.Created, &o.UserTokens)
	o.Created = o.Created.UTC()
	return o, err
}

// Organisation returns the organisation with this name, if the caller may see it.
func (v *View) Organisation(ctx context.Context, who identity.Principal, name string) (Organisation, error) {
	o, err := v.readOrganisation(ctx, sqlOrganisation, pgx.NamedArgs{"name": name})
	if err != nil {
		return Organisation{}, err
	}
	if err := v.permitCall(ctx, organisationCall(who, "organisation:read", identity.OrganisationRead, o)); err != nil {
		return Organisation{}, err
	}
	return o, nil
}

// Home returns the organisation with this name if the caller has any role in it. Such a caller may
// see some of its contents, and its name (docs/operations/identity.md#roles-and-permissions).
func (v *View) Home(ctx context.Context, who identity.Principal, name string) (Organisation, error) {
	return v.memberOrganisation(ctx, who, sqlOrganisation, pgx.NamedArgs{"name": name})
}

// HomeOf returns the organisation with this ID if the caller has any role in it.
func (v *View) HomeOf(ctx context.Context, who identity.Principal, id string) (Organisation, error) {
	return v.memberOrganisation(ctx, who, sqlOrganisationByID, pgx.NamedArgs{"id": id})
}

func (v *View) memberOrganisation(ctx context.Context, who identity.Principal, query string, args pgx.NamedArgs) (Organisation, error) {
	o, err := v.readOrganisation(ctx, query, args)
	if err != nil {
		return Organisation{}, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return Organisation{}, err
	}
	if !identity.Member(grants, o.ID) {
		return Organisation{}, v.refuseNonMember(ctx, organisationCall(who, "organisation:read", identity.OrganisationRead, o))
	}
	return o, nil
}

const sqlOrganisations = `
	SELECT id, name, project, settings, created_at, user_tokens FROM organisations WHERE id = ANY(@ids) ORDER BY lower(name)`

// Organisations returns the organisations in which the principal has any role.
func (v *View) Organisations(ctx context.Context, who identity.Principal) ([]Organisation, error) {
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, g := range grants {
		ids = append(ids, g.Scope.Organisation)
	}
	rows, err := v.tx.Query(ctx, sqlOrganisations, pgx.NamedArgs{"ids": ids})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (Organisation, error) { return scanOrganisation(row) })
}
