package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A Resource is a generic stored resource, such as a policy set, module or notification.
// [ResourceKind] lists the kinds.
type Resource struct {
	ID               string
	Organisation     string // id
	OrganisationName string
	Parent           string // parent ID: the organisation, or another parent that the kind allows
	Name             string // "" for unnamed kinds; unique within the parent, ignoring case
	Settings         json.RawMessage
	Secrets          map[string][]byte   // by name, each encrypted for this id and name
	Links            map[string][]string // ids by relation, in the order in which they were added
	Digest           string              // of the uploaded artifact; "" before the upload
	Size             int64               // in bytes
	LinkedBy         int                 // number of incoming links
	Changeable       bool                // by the principal that read it
	Created          time.Time
	Updated          time.Time
}

// NewResource returns an unsaved resource. It already has an ID, so that secrets can be encrypted for
// it.
func NewResource(kind ResourceKind, parent string) Resource {
	return Resource{ID: newID(string(kind)), Parent: parent, Settings: json.RawMessage(`{}`),
		Secrets: map[string][]byte{}, Links: map[string][]string{}}
}

// auditName returns a resource's name for the audit log. A notification keeps its name in its settings, because that
// name need not be unique.
func (d Resource) auditName() string {
	var settings struct{ Name string }
	if kindOf(d.ID) == Notification && json.Unmarshal(d.Settings, &settings) == nil && settings.Name != "" {
		return settings.Name
	}
	return d.Name
}

// resourceCall describes an action on a resource, for the permission check and the audit log.
func resourceCall(who identity.Principal, verb string, needs identity.Permission, at identity.Scope, d Resource) call {
	detail := map[string]string{"name": d.auditName()}
	if d.Parent != at.Organisation {
		detail["of"] = d.Parent
	}
	return call{who: who, action: kindOf(d.ID).noun() + ":" + verb, needs: needs, at: at, object: d.ID, detail: detail}
}

const sqlInsertResource = `
	INSERT INTO deposits (id, organisation, parent, project, stack, team, name, settings, created_at, updated_at)
	VALUES (@id, @organisation, @parent, @project, @stack, @team, @name, @settings, @at, @at)`

// CreateResource stores a resource under its parent.
func (u *Update) CreateResource(ctx context.Context, who identity.Principal, d Resource) (Resource, error) {
	kind := kindOf(d.ID)
	at, err := u.parentScope(ctx, d.Parent)
	if err != nil {
		return Resource{}, err
	}
	if !kind.goesInto(d.Parent) {
		return Resource{}, notFound()
	}
	d.Organisation = at.Organisation
	c := resourceCall(who, "create", kind.changePermission(), at, d)
	err = u.guardChange(ctx, c, func() error {
		if err := kind.checkName(d.Name); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInsertResource, d.args(u.at)); err != nil {
			return err
		}
		if err := u.syncVCSLink(ctx, who, d.Organisation, d.ID, nil, d.Settings); err != nil {
			return err
		}
		if err := errors.Join(u.updateLinks(ctx, c, Resource{}, d), u.writeSecrets(ctx, c, Resource{}, d)); err != nil {
			return err
		}
		d, _, err = u.readResource(ctx, kind, d.ID) // return the resource as later reads will see it
		d.Changeable = true
		return err
	})
	return d, err
}

// args returns the column values of a new resource. Each type of parent has its own column.
func (d Resource) args(at time.Time) pgx.NamedArgs {
	args := pgx.NamedArgs{"id": d.ID, "organisation": d.Organisation, "name": nullIfEmpty(d.Name), "settings": d.Settings, "at": at,
		"parent": any(nil), "project": any(nil), "stack": any(nil), "team": any(nil)}
	switch {
	case identity.IsID(identity.OrganisationID, d.Parent):
	case identity.IsID(identity.ProjectID, d.Parent):
		args["project"] = d.Parent
	case identity.IsID(identity.StackID, d.Parent):
		args["stack"] = d.Parent
	case identity.IsID(identity.TeamID, d.Parent):
		args["team"] = d.Parent
	default:
		args["parent"] = d.Parent
	}
	return args
}

const sqlUpdateResource = `
	UPDATE deposits SET name = @name, settings = @settings, updated_at = @at WHERE id = @id`

// ChangeResource updates a resource's name, settings, secrets and links by calling change, which may
// run several times.
func (u *Update) ChangeResource(ctx context.Context, who identity.Principal, kind ResourceKind, id string, change func(*Resource) error) (Resource, error) {
	d, at, err := u.readResource(ctx, kind, id)
	if err != nil {
		return Resource{}, err
	}
	was := d
	d.Links, d.Secrets, d.Changeable = maps.Clone(was.Links), maps.Clone(was.Secrets), true
	c := resourceCall(who, "update", kind.changePermission(), at, d)
	err = u.guardChange(ctx, c, func() error {
		if err := change(&d); err != nil {
			return err
		}
		if err := kind.checkName(d.Name); err != nil {
			return err
		}
		if d.auditName() != was.auditName() {
			c.detail["name"], c.detail["was"] = d.auditName(), was.auditName()
		}
		d.Updated = u.at
		if _, err := u.tx.Exec(ctx, sqlUpdateResource, pgx.NamedArgs{"id": id, "name": nullIfEmpty(d.Name), "settings": d.Settings, "at": u.at}); err != nil {
			return err
		}
		if err := u.syncVCSLink(ctx, who, d.Organisation, id, was.Settings, d.Settings); err != nil {
			return err
		}
		return errors.Join(u.updateLinks(ctx, c, was, d), u.writeSecrets(ctx, c, was, d))
	})
	return d, err
}

const sqlKeepUpload = `
	UPDATE deposits SET digest = @digest, size = @size, updated_at = @at WHERE id = @id`

// KeepUpload records a resource's upload, replacing any earlier one.
func (u *Update) KeepUpload(ctx context.Context, who identity.Principal, kind ResourceKind, id string, a Archive) (Resource, error) {
	d, at, err := u.readResource(ctx, kind, id)
	if err != nil {
		return Resource{}, err
	}
	d.Digest, d.Size, d.Updated, d.Changeable = a.Digest, a.Size, u.at, true
	c := resourceCall(who, "upload", kind.changePermission(), at, d)
	c.detail["digest"] = a.Digest
	err = u.guardChange(ctx, c, func() error {
		_, err := u.tx.Exec(ctx, sqlKeepUpload, pgx.NamedArgs{"id": id, "digest": a.Digest, "size": a.Size, "at": u.at})
		return err
	})
	return d, err
}

const sqlDeleteResource = `
	DELETE FROM deposits WHERE id = @id`

// DeleteResource deletes a resource and its children.
func (u *Update) DeleteResource(ctx context.Context, who identity.Principal, kind ResourceKind, id string) error {
	d, at, err := u.readResource(ctx, kind, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, resourceCall(who, "delete", kind.changePermission(), at, d), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteResource, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlResource = `
	SELECT id, organisation, place, coalesce(name, ''), settings, coalesce(digest, ''), coalesce(size, 0),
		(SELECT count(*) FROM deposit_links WHERE leads_to = deposits.id),
		(SELECT name FROM organisations o WHERE o.id = organisation), created_at, updated_at
	FROM deposits WHERE id = @id`

const sqlResources = `
	SELECT id, organisation, place, coalesce(name, ''), settings, coalesce(digest, ''), coalesce(size, 0),
		(SELECT count(*) FROM deposit_links WHERE leads_to = deposits.id),
		(SELECT name FROM organisations o WHERE o.id = organisation), created_at, updated_at
	FROM deposits WHERE place = @place AND kind || '_' = @kind ORDER BY created_at, id`

func scanResource(row pgx.CollectableRow) (Resource, error) {
	d := Resource{Secrets: map[string][]byte{}, Links: map[string][]string{}}
	err := row.Scan(&d.ID, &d.Organisation, &d.Parent, &d.Name, &d.Settings, &d.Digest, &d.Size, &d.LinkedBy, &d.OrganisationName, &d.Created, &d.Updated)
	d.Created, d.Updated = d.Created.UTC(), d.Updated.UTC()
	return d, err
}

// queryResources returns the resources that a query selects, with their links and secrets.
func (v *View) queryResources(ctx context.Context, query string, args pgx.NamedArgs) ([]Resource, error) {
	rows, err := v.tx.Query(ctx, query, args)
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, scanResource)
	if err != nil {
		return nil, err
	}
	return all, errors.Join(v.putLinks(ctx, all), v.putSecrets(ctx, all))
}

// readResource loads a resource and its scope for the permission check. A resource of another kind is not
// found.
func (v *View) readResource(ctx context.Context, kind ResourceKind, id string) (Resource, identity.Scope, error) {
	if !identity.IsID(string(kind), id) {
		return Resource{}, identity.Scope{}, notFound()
	}
	found, err := v.queryResources(ctx, sqlResource, pgx.NamedArgs{"id": id})
	if err != nil {
		return Resource{}, identity.Scope{}, err
	}
	if len(found) == 0 {
		return Resource{}, identity.Scope{}, notFound()
	}
	at, err := v.parentScope(ctx, found[0].Parent)
	return found[0], at, err
}

// parentScope returns the scope of a resource's parent.
func (v *View) parentScope(ctx context.Context, id string) (identity.Scope, error) {
	switch {
	case identity.IsID(identity.OrganisationID, id):
		return identity.Scope{Organisation: id}, nil
	case identity.IsID(identity.ProjectID, id):
		p, err := v.readProject(ctx, id)
		return p.scope(), err
	case identity.IsID(identity.StackID, id):
		s, err := v.readStack(ctx, id)
		return s.scope(), err
	case identity.IsID(identity.TeamID, id):
		t, err := v.readTeam(ctx, id)
		return identity.Scope{Organisation: t.Organisation}, err
	}
	_, at, err := v.readResource(ctx, kindOf(id), id)
	return at, err
}

// Resource returns the resource with this kind and ID.
func (v *View) Resource(ctx context.Context, who identity.Principal, kind ResourceKind, id string) (Resource, error) {
	d, at, err := v.readResource(ctx, kind, id)
	if err != nil {
		return Resource{}, err
	}
	if err := v.permitCall(ctx, resourceCall(who, "read", kind.readPermission(), at, d)); err != nil {
		return Resource{}, err
	}
	d.Changeable, err = v.isAllowed(ctx, who, kind.changePermission(), at)
	return d, err
}

// ResourceToChange returns a resource if the caller may change it. Call it before accepting an
// upload.
func (v *View) ResourceToChange(ctx context.Context, who identity.Principal, kind ResourceKind, id string) (Resource, error) {
	d, at, err := v.readResource(ctx, kind, id)
	if err != nil {
		return Resource{}, err
	}
	d.Changeable = true
	return d, v.permitCall(ctx, resourceCall(who, "update", kind.changePermission(), at, d))
}

// Resources returns the resources of one kind under a parent, oldest first.
func (v *View) Resources(ctx context.Context, who identity.Principal, kind ResourceKind, parent string) ([]Resource, error) {
	at, err := v.parentScope(ctx, parent)
	if err != nil {
		return nil, err
	}
	c := call{who: who, action: kind.noun() + ":read", needs: kind.readPermission(), at: at, object: parent}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	changeable, err := v.isAllowed(ctx, who, kind.changePermission(), at)
	if err != nil {
		return nil, err
	}
	all, err := v.queryResources(ctx, sqlResources, pgx.NamedArgs{"place": parent, "kind": string(kind)})
	for i := range all {
		all[i].Changeable = changeable
	}
	return all, err
}

// isAllowed reports whether a principal has a permission, without recording an attempt.
func (v *View) isAllowed(ctx context.Context, who identity.Principal, p identity.Permission, at identity.Scope) (bool, error) {
	grants, err := v.grantsOf(ctx, who)
	return identity.Allowed(grants, p, at), err
}
