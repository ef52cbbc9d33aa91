package postgres

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const variableSetID = "vset_"

// A VariableSet is a group of variables shared by several stacks.
type VariableSet struct {
	ID           string
	Organisation string // id
	Project      string // id of the owning project; "" for an organisation's set
	Name         string
	Description  string
	Global       bool // it reaches all stacks of its project or organisation
	Priority     bool // its variables override stack variables
	LegacyOrder  bool // its precedence ignores its owner and the case of its name
	Created      time.Time
	Stacks       []string // ids of the stacks that the set was applied to, unless they have left its project
	Projects     []string // ids of the projects that the set was applied to
	Variables    []string // ids
}

func (s VariableSet) scope() identity.Scope {
	return identity.Scope{Organisation: s.Organisation, Project: s.Project}
}

func variableSetCall(who identity.Principal, action string, needs identity.Permission, s VariableSet) call {
	return call{who: who, action: action, needs: needs, at: s.scope(), object: s.ID, detail: map[string]string{"name": s.Name}}
}

const sqlVariableSetTargets = `
	SELECT array(SELECT stack FROM variable_set_stacks WHERE variable_set = @set
		UNION ALL SELECT project FROM variable_set_projects WHERE variable_set = @set ORDER BY 1)`

// guardSetTargets is guardChange with an entry that names the stacks and projects that gain or lose the set.
func (u *Update) guardSetTargets(ctx context.Context, c call, do func() error) error {
	return u.guardTargets(ctx, c, sqlVariableSetTargets, pgx.NamedArgs{"set": c.object}, do)
}

func (s VariableSet) validate() error {
	if err := checkLabel("variable set", s.Name); err != nil {
		return err
	}
	return checkDescription(s.Description)
}

const sqlInsertVariableSet = `
	INSERT INTO variable_sets (id, organisation, project, name, description, global, priority, created_at)
	VALUES (@id, @organisation, @project, @name, @description, @global, @priority, @at)`

// CreateVariableSet creates a set in an organisation or project. It uses all fields of s except the
// ID and the variables.
func (u *Update) CreateVariableSet(ctx context.Context, who identity.Principal, s VariableSet) (VariableSet, error) {
	if s.Project != "" {
		p, err := u.readProject(ctx, s.Project)
		if err != nil {
			return VariableSet{}, err
		}
		s.Organisation = p.Organisation
	}
	s.ID, s.Created, s.Variables = newID(variableSetID), u.at, nil
	err := u.guardSetTargets(ctx, variableSetCall(who, "variable_set:create", identity.VariableSetWrite, s), func() error {
		if err := s.validate(); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertVariableSet, pgx.NamedArgs{"id": s.ID, "organisation": s.Organisation, "project": nullIfEmpty(s.Project),
			"name": s.Name, "description": s.Description, "global": s.Global, "priority": s.Priority, "at": u.at})
		if err != nil {
			return err
		}
		return u.attachVariableSet(ctx, s, s.Stacks, s.Projects)
	})
	if err != nil {
		return VariableSet{}, err
	}
	return u.variableSet(ctx, s.ID)
}

const sqlApplyToStacks = `
	INSERT INTO variable_set_stacks (organisation, variable_set, stack)
	SELECT @organisation, @set, unnest(@ids::text[]) ON CONFLICT DO NOTHING`

const sqlApplyToProjects = `
	INSERT INTO variable_set_projects (organisation, variable_set, project)
	SELECT @organisation, @set, unnest(@ids::text[]) ON CONFLICT DO NOTHING`

// attachVariableSet applies a set to stacks and projects. Targets in another organisation are not found, and
// targets outside the set's project are refused.
func (u *Update) attachVariableSet(ctx context.Context, s VariableSet, stacks, projects []string) error {
	for _, id := range stacks {
		k, err := u.readStack(ctx, id)
		if err != nil {
			return err
		}
		if err := s.checkContains(k.scope()); err != nil {
			return err
		}
	}
	for _, id := range projects {
		p, err := u.readProject(ctx, id)
		if err != nil {
			return err
		}
		if err := s.checkContains(p.scope()); err != nil {
			return err
		}
	}
	if _, err := u.tx.Exec(ctx, sqlApplyToStacks, pgx.NamedArgs{"organisation": s.Organisation, "set": s.ID, "ids": stacks}); err != nil {
		return err
	}
	_, err := u.tx.Exec(ctx, sqlApplyToProjects, pgx.NamedArgs{"organisation": s.Organisation, "set": s.ID, "ids": projects})
	return err
}

func (s VariableSet) checkContains(scope identity.Scope) error {
	switch {
	case scope.Organisation != s.Organisation:
		return notFound()
	case !s.scope().Contains(scope):
		return problem.New(api.Invalid, "the variable set belongs to another project").
			WithHint("create the set in the organisation or in the target project")
	}
	return nil
}

const sqlRemoveFromStacks = `
	DELETE FROM variable_set_stacks WHERE variable_set = @set AND stack = ANY(@ids)`

const sqlRemoveFromProjects = `
	DELETE FROM variable_set_projects WHERE variable_set = @set AND project = ANY(@ids)`

// detachVariableSet takes a set away from stacks and projects.
func (u *Update) detachVariableSet(ctx context.Context, s VariableSet, stacks, projects []string) error {
	if _, err := u.tx.Exec(ctx, sqlRemoveFromStacks, pgx.NamedArgs{"set": s.ID, "ids": stacks}); err != nil {
		return err
	}
	_, err := u.tx.Exec(ctx, sqlRemoveFromProjects, pgx.NamedArgs{"set": s.ID, "ids": projects})
	return err
}

const sqlDetachProjectSets = `
	DELETE FROM variable_set_stacks a USING variable_sets s
	WHERE a.stack = @stack AND s.id = a.variable_set AND s.project IS NOT NULL`

// detachProjectSets detaches project-owned variable sets from a stack that moves to another project. Otherwise moving
// it back would silently restore secrets from a set whose page no longer lists the stack.
func (u *Update) detachProjectSets(ctx context.Context, stack string) error {
	_, err := u.tx.Exec(ctx, sqlDetachProjectSets, pgx.NamedArgs{"stack": stack})
	return err
}

// ApplyVariableSet adds these stacks and projects to a set's targets.
func (u *Update) ApplyVariableSet(ctx context.Context, who identity.Principal, id string, stacks, projects []string) error {
	s, err := u.variableSet(ctx, id)
	if err != nil {
		return err
	}
	c := variableSetCall(who, "variable_set:apply", identity.VariableSetWrite, s)
	c.detail["to"] = strings.Join(slices.Concat(stacks, projects), " ")
	return u.guardSetTargets(ctx, c, func() error { return u.attachVariableSet(ctx, s, stacks, projects) })
}

// RemoveVariableSet detaches a set from these stacks and projects.
func (u *Update) RemoveVariableSet(ctx context.Context, who identity.Principal, id string, stacks, projects []string) error {
	s, err := u.variableSet(ctx, id)
	if err != nil {
		return err
	}
	c := variableSetCall(who, "variable_set:remove", identity.VariableSetWrite, s)
	c.detail["from"] = strings.Join(slices.Concat(stacks, projects), " ")
	return u.guardSetTargets(ctx, c, func() error { return u.detachVariableSet(ctx, s, stacks, projects) })
}

// A VariableSetChange holds updates to a set. Nil fields are left unchanged.
type VariableSetChange struct {
	Name, Description *string
	Global, Priority  *bool
	Stacks, Projects  *[]string // the complete lists of targets
}

const sqlChangeVariableSet = `
	UPDATE variable_sets SET name = @name, description = @description, global = @global, priority = @priority WHERE id = @id`

// ChangeVariableSet changes a set.
func (u *Update) ChangeVariableSet(ctx context.Context, who identity.Principal, id string, with VariableSetChange) (VariableSet, error) {
	s, err := u.variableSet(ctx, id)
	if err != nil {
		return VariableSet{}, err
	}
	c := variableSetCall(who, "variable_set:change", identity.VariableSetWrite, s)
	if with.Name != nil && *with.Name != s.Name {
		c.detail["name"], c.detail["was"] = *with.Name, s.Name
	}
	if with.Global != nil && *with.Global != s.Global {
		c.detail["global"] = strconv.FormatBool(*with.Global)
	}
	if with.Priority != nil && *with.Priority != s.Priority {
		c.detail["priority"] = strconv.FormatBool(*with.Priority)
	}
	err = u.guardSetTargets(ctx, c, func() error {
		assignIfSet(&s.Name, with.Name)
		assignIfSet(&s.Description, with.Description)
		assignIfSet(&s.Global, with.Global)
		assignIfSet(&s.Priority, with.Priority)
		if err := s.validate(); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlChangeVariableSet, pgx.NamedArgs{"id": id, "name": s.Name, "description": s.Description,
			"global": s.Global, "priority": s.Priority})
		if err != nil {
			return err
		}
		return u.reachOnly(ctx, s, with)
	})
	if err != nil {
		return VariableSet{}, err
	}
	return u.variableSet(ctx, id)
}

const sqlRemoveFromAllStacks = `
	DELETE FROM variable_set_stacks WHERE variable_set = @set`

// reachOnly replaces a variable set's stacks and projects with those that the change lists, if it lists any.
func (u *Update) reachOnly(ctx context.Context, s VariableSet, with VariableSetChange) error {
	if with.Stacks != nil {
		if _, err := u.tx.Exec(ctx, sqlRemoveFromAllStacks, pgx.NamedArgs{"set": s.ID}); err != nil {
			return err
		}
		if err := u.attachVariableSet(ctx, s, *with.Stacks, nil); err != nil {
			return err
		}
	}
	if with.Projects == nil {
		return nil
	}
	if err := u.detachVariableSet(ctx, s, nil, s.Projects); err != nil {
		return err
	}
	return u.attachVariableSet(ctx, s, nil, *with.Projects)
}

const sqlDeleteVariableSet = `
	DELETE FROM variable_sets WHERE id = @id`

// DeleteVariableSet deletes a set with its variables.
func (u *Update) DeleteVariableSet(ctx context.Context, who identity.Principal, id string) error {
	s, err := u.variableSet(ctx, id)
	if err != nil {
		return err
	}
	return u.guardSetTargets(ctx, variableSetCall(who, "variable_set:delete", identity.VariableSetWrite, s), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteVariableSet, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlVariableSet = `
	SELECT s.id, s.organisation, coalesce(s.project, ''), s.name, s.description, s.global, s.priority, s.legacy_order, s.created_at,
		ARRAY(SELECT a.stack FROM variable_set_stacks a WHERE a.variable_set = s.id
			AND (s.project IS NULL OR s.project = (SELECT project FROM stacks WHERE id = a.stack)) ORDER BY a.stack),
		ARRAY(SELECT project FROM variable_set_projects WHERE variable_set = s.id ORDER BY project),
		ARRAY(SELECT id FROM variables WHERE variable_set = s.id ORDER BY created_at, id)
	FROM variable_sets s WHERE s.id = @id`

// variableSet loads a variable set by ID, without a permission check.
func (v *View) variableSet(ctx context.Context, id string) (VariableSet, error) {
	rows, err := v.tx.Query(ctx, sqlVariableSet, pgx.NamedArgs{"id": id})
	if err != nil {
		return VariableSet{}, err
	}
	return pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[VariableSet])
}

// VariableSet returns the variable set with this ID.
func (v *View) VariableSet(ctx context.Context, who identity.Principal, id string) (VariableSet, error) {
	s, err := v.variableSet(ctx, id)
	if err != nil {
		return VariableSet{}, err
	}
	if err := v.permitCall(ctx, variableSetCall(who, "variable_set:read", identity.VariableSetRead, s)); err != nil {
		return VariableSet{}, err
	}
	return s, nil
}

const sqlVariableSets = `
	SELECT s.id, s.organisation, coalesce(s.project, ''), s.name, s.description, s.global, s.priority, s.legacy_order, s.created_at,
		ARRAY(SELECT a.stack FROM variable_set_stacks a WHERE a.variable_set = s.id
			AND (s.project IS NULL OR s.project = (SELECT project FROM stacks WHERE id = a.stack)) ORDER BY a.stack),
		ARRAY(SELECT project FROM variable_set_projects WHERE variable_set = s.id ORDER BY project),
		ARRAY(SELECT id FROM variables WHERE variable_set = s.id ORDER BY created_at, id)
	FROM variable_sets s WHERE s.organisation = @of ORDER BY lower(s.name)`

// VariableSets returns the sets of an organisation and its projects.
func (v *View) VariableSets(ctx context.Context, who identity.Principal, organisation string) ([]VariableSet, error) {
	at := identity.Scope{Organisation: organisation}
	if err := v.permitCall(ctx, call{who: who, action: "variable_set:read", needs: identity.VariableSetRead, at: at, object: organisation}); err != nil {
		return nil, err
	}
	return v.variableSets(ctx, sqlVariableSets, organisation)
}

const sqlVariableSetsOfStack = `
	SELECT s.id, s.organisation, coalesce(s.project, ''), s.name, s.description, s.global, s.priority, s.legacy_order, s.created_at,
		ARRAY(SELECT a.stack FROM variable_set_stacks a WHERE a.variable_set = s.id
			AND (s.project IS NULL OR s.project = (SELECT project FROM stacks WHERE id = a.stack)) ORDER BY a.stack),
		ARRAY(SELECT project FROM variable_set_projects WHERE variable_set = s.id ORDER BY project),
		ARRAY(SELECT id FROM variables WHERE variable_set = s.id ORDER BY created_at, id)
	FROM stacks k JOIN variable_sets s ON s.organisation = k.organisation AND (s.project IS NULL OR s.project = k.project)
	WHERE k.id = @of AND (s.global
		OR EXISTS (SELECT FROM variable_set_stacks WHERE variable_set = s.id AND stack = k.id)
		OR EXISTS (SELECT FROM variable_set_projects WHERE variable_set = s.id AND project = k.project))
	ORDER BY lower(s.name)`

const sqlVariableSetsOfProject = `
	SELECT s.id, s.organisation, coalesce(s.project, ''), s.name, s.description, s.global, s.priority, s.legacy_order, s.created_at,
		ARRAY(SELECT a.stack FROM variable_set_stacks a WHERE a.variable_set = s.id
			AND (s.project IS NULL OR s.project = (SELECT project FROM stacks WHERE id = a.stack)) ORDER BY a.stack),
		ARRAY(SELECT project FROM variable_set_projects WHERE variable_set = s.id ORDER BY project),
		ARRAY(SELECT id FROM variables WHERE variable_set = s.id ORDER BY created_at, id)
	FROM projects p JOIN variable_sets s ON s.organisation = p.organisation AND (s.project IS NULL OR s.project = p.id)
	WHERE p.id = @of AND (s.global OR s.project = p.id
		OR EXISTS (SELECT FROM variable_set_projects WHERE variable_set = s.id AND project = p.id))
	ORDER BY lower(s.name)`

// VariableSetsOf returns the sets that apply to a stack or project. Their other targets are
// included only if the caller may see the sets themselves.
func (v *View) VariableSetsOf(ctx context.Context, who identity.Principal, of string) ([]VariableSet, error) {
	at, query := identity.Scope{}, sqlVariableSetsOfProject
	if identity.IsID(identity.StackID, of) {
		s, err := v.readStack(ctx, of)
		if err != nil {
			return nil, err
		}
		at, query = s.scope(), sqlVariableSetsOfStack
	} else {
		p, err := v.readProject(ctx, of)
		if err != nil {
			return nil, err
		}
		at = p.scope()
	}
	if err := v.permitCall(ctx, call{who: who, action: "variable_set:read", needs: identity.VariableRead, at: at, object: of}); err != nil {
		return nil, err
	}
	all, err := v.variableSets(ctx, query, of)
	if err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	for i := range all {
		if !identity.Allowed(grants, identity.VariableSetRead, all[i].scope()) {
			all[i].Stacks, all[i].Projects = nil, nil
		}
	}
	return all, err
}

func (v *View) variableSets(ctx context.Context, query, of string) ([]VariableSet, error) {
	rows, err := v.tx.Query(ctx, query, pgx.NamedArgs{"of": of})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[VariableSet])
}
