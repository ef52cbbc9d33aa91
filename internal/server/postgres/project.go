package postgres

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Project holds stacks of one organisation.
type Project struct {
	ID           string
	Organisation string // id
	Name         string
	Settings     json.RawMessage // a JSON object that the store does not interpret
	Tags         []Tag           // populated on reads
}

func (p Project) scope() identity.Scope {
	return identity.Scope{Organisation: p.Organisation, Project: p.ID}
}

const sqlInsertProject = `
	INSERT INTO projects (id, organisation, name, created_at) VALUES (@id, @organisation, @name, @at)`

// CreateProject creates a project in an organisation.
func (u *Update) CreateProject(ctx context.Context, who identity.Principal, organisation, name string) (Project, error) {
	p := Project{ID: newID(identity.ProjectID), Organisation: organisation, Name: name, Settings: json.RawMessage(`{}`)}
	c := call{who: who, action: "project:create", needs: identity.ProjectAdmin,
		at: identity.Scope{Organisation: organisation}, object: p.ID, detail: map[string]string{"name": name}}
	err := u.guardChange(ctx, c, func() error {
		if err := identity.ProjectName().Check(name); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertProject, pgx.NamedArgs{"id": p.ID, "organisation": organisation, "name": name, "at": u.at})
		return err
	})
	return p, err
}

const sqlChangeProject = `
	UPDATE projects SET name = @name, settings = @settings WHERE id = @id`

// ChangeProject updates a project's name and settings from p.
func (u *Update) ChangeProject(ctx context.Context, who identity.Principal, p Project) error {
	was, err := u.readProject(ctx, p.ID)
	if err != nil {
		return err
	}
	c := call{who: who, action: "project:change", needs: identity.ProjectUpdate, at: was.scope(), object: p.ID,
		detail: map[string]string{"name": p.Name, "was": was.Name}}
	return u.guardChange(ctx, c, func() error {
		if err := identity.ProjectName().Check(p.Name); err != nil {
			return err
		}
		if err := checkSettings(p.Settings); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlChangeProject, pgx.NamedArgs{"id": p.ID, "name": p.Name, "settings": p.Settings})
		return err
	})
}

const sqlDeleteProject = `
	DELETE FROM projects WHERE id = @id`

const sqlStacksIn = `
	SELECT count(*), coalesce(min(name), '') FROM stacks WHERE project = @id`

const sqlIsDefault = `
	SELECT EXISTS (SELECT FROM organisations WHERE project = @id)`

// DeleteProject deletes an empty project. The default project is deleted only with its
// organisation.
func (u *Update) DeleteProject(ctx context.Context, who identity.Principal, id string) error {
	p, err := u.readProject(ctx, id)
	if err != nil {
		return err
	}
	c := call{who: who, action: "project:delete", needs: identity.ProjectDelete, at: p.scope(), object: id, detail: map[string]string{"name": p.Name}}
	return u.guardChange(ctx, c, func() error {
		var needed bool
		if err := u.tx.QueryRow(ctx, sqlIsDefault, pgx.NamedArgs{"id": id}).Scan(&needed); err != nil {
			return err
		}
		if needed {
			return problem.New(api.Refused, "cannot delete the default project").
				WithHint("rename it instead")
		}
		var n int
		var name string
		if err := u.tx.QueryRow(ctx, sqlStacksIn, pgx.NamedArgs{"id": id}).Scan(&n, &name); err != nil {
			return err
		}
		if n != 0 {
			return problem.New(api.Conflict, "the project still contains stacks: %d, such as %s", n, name).
				WithHint("delete them first, or move them to another project")
		}
		_, err := u.tx.Exec(ctx, sqlDeleteProject, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlProject = `
	SELECT id, organisation, name, settings FROM projects WHERE id = @id`

// readProject loads a project by ID, without a permission check.
func (v *View) readProject(ctx context.Context, id string) (Project, error) {
	return scanProject(v.tx.QueryRow(ctx, sqlProject, pgx.NamedArgs{"id": id}))
}

func scanProject(row pgx.Row) (Project, error) {
	var p Project
	err := row.Scan(&p.ID, &p.Organisation, &p.Name, &p.Settings)
	return p, err
}

// Project returns the project with this ID.
func (v *View) Project(ctx context.Context, who identity.Principal, id string) (Project, error) {
	p, err := v.readProject(ctx, id)
	if err != nil {
		return Project{}, err
	}
	if err := v.permitCall(ctx, call{who: who, action: "project:read", needs: identity.ProjectRead, at: p.scope(), object: id}); err != nil {
		return Project{}, err
	}
	tags, err := v.tagsOf(ctx, id)
	p.Tags = tags[id]
	return p, err
}

const sqlProjectsByID = `
	SELECT id, organisation, name, settings FROM projects WHERE id = ANY(@ids)`

// collectProjects scans rows into projects by ID.
func collectProjects(rows pgx.Rows) (map[string]Project, error) {
	all := map[string]Project{}
	found, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (Project, error) { return scanProject(row) })
	for _, p := range found {
		all[p.ID] = p
	}
	return all, err
}

const sqlProjects = `
	SELECT p.id, p.organisation, p.name, p.settings FROM projects p JOIN organisations o ON o.id = p.organisation
	WHERE o.id = @organisation ORDER BY p.id = o.project, lower(p.name)`

// Projects returns the projects of an organisation that the principal may see, with the default
// project last. An empty result is not a denial.
func (v *View) Projects(ctx context.Context, who identity.Principal, organisation string) ([]Project, error) {
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlProjects, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (Project, error) { return scanProject(row) })
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(p Project) bool { return !identity.Allowed(grants, identity.ProjectRead, p.scope()) })
	ids := []string{}
	for _, p := range all {
		ids = append(ids, p.ID)
	}
	tags, err := v.tagsOf(ctx, ids...)
	for i, p := range all {
		all[i].Tags = tags[p.ID]
	}
	return all, err
}
