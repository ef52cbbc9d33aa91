package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Stack is a unit of infrastructure with its own state.
type Stack struct {
	ID           string
	Organisation string // id
	Project      string // id
	Name         string
	Settings     json.RawMessage // a JSON object that the store does not interpret
	Created      time.Time
	Updated      time.Time

	// Loaded from other tables when a stack is read.
	Above Project // the stack's project, whose inherited values are visible to anyone who can see the stack
	Tags  []Tag
	Lock  *Lock         // nil when it is not locked
	State *StateVersion // the current version; nil if there is none
}

func (s Stack) scope() identity.Scope {
	return identity.Scope{Organisation: s.Organisation, Project: s.Project, Stack: s.ID}
}

const sqlInsertStack = `
	INSERT INTO stacks (id, organisation, project, name, settings, created_at, updated_at)
	VALUES (@id, @organisation, @project, @name, @settings, @at, @at)`

// CreateStack creates a stack in a project. It uses the name, project and settings of s.
func (u *Update) CreateStack(ctx context.Context, who identity.Principal, s Stack) (Stack, error) {
	p, err := u.readProject(ctx, s.Project)
	if err != nil {
		return Stack{}, err
	}
	s.ID, s.Organisation, s.Created, s.Updated = newID(identity.StackID), p.Organisation, u.at, u.at
	if len(s.Settings) == 0 {
		s.Settings = json.RawMessage(`{}`)
	}
	c := stackCall(who, "stack:create", identity.StackCreate, s)
	c.at = p.scope()
	if x, _ := s.RunSettings(); x.LocalChosen { // checkSettings reports invalid settings
		addSettingValues(c.detail, []string{"execution-mode"}, s.Settings)
	}
	if err := u.considerDefaultProject(ctx, &c); err != nil {
		return Stack{}, err
	}
	err = u.guardChange(ctx, c, func() error {
		if err := identity.StackName().Check(s.Name); err != nil {
			return err
		}
		if err := checkSettings(s.Settings); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertStack, pgx.NamedArgs{"id": s.ID, "organisation": s.Organisation,
			"project": s.Project, "name": s.Name, "settings": s.Settings, "at": u.at})
		if err != nil {
			return err
		}
		u.creating = stackCreation{who, s.scope()}
		return u.syncVCSLink(ctx, who, s.Organisation, s.ID, nil, s.Settings)
	})
	return s, err
}

// A stackCreation lets a stack's creator configure it until the transaction ends.
type stackCreation struct {
	who identity.Principal
	at  identity.Scope
}

// considerDefaultProject makes c require [identity.StackCreateDefault] instead of its own permission, if c is about the
// default project and the caller has only the former permission.
func (u *Update) considerDefaultProject(ctx context.Context, c *call) error {
	organisation := identity.Scope{Organisation: c.at.Organisation}
	grants, err := u.grantsOf(ctx, c.who)
	if err != nil || identity.Allowed(grants, c.needs, c.at) || !identity.Allowed(grants, identity.StackCreateDefault, organisation) {
		return err
	}

	var isDefault bool
	err = u.tx.QueryRow(ctx, sqlIsDefault, pgx.NamedArgs{"id": c.at.Project}).Scan(&isDefault)
	if isDefault {
		c.needs, c.at = identity.StackCreateDefault, organisation
	}
	return err
}

// stackCall describes an action on a stack, for the permission check and the audit log.
func stackCall(who identity.Principal, action string, needs identity.Permission, s Stack) call {
	return call{who: who, action: action, needs: needs, at: s.scope(), object: s.ID, detail: map[string]string{"name": s.Name}}
}

const sqlStack = `
	SELECT id, organisation, project, name, settings, created_at, updated_at FROM stacks WHERE id = @id`

const sqlStackByName = `
	SELECT id, organisation, project, name, settings, created_at, updated_at FROM stacks
	WHERE organisation = @organisation AND lower(name) = lower(@name)`

// readStack loads a stack by ID, without a permission check.
func (v *View) readStack(ctx context.Context, id string) (Stack, error) {
	return scanStack(v.tx.QueryRow(ctx, sqlStack, pgx.NamedArgs{"id": id}))
}

func scanStack(row pgx.Row) (Stack, error) {
	var s Stack
	err := row.Scan(&s.ID, &s.Organisation, &s.Project, &s.Name, &s.Settings, &s.Created, &s.Updated)
	s.Created, s.Updated = s.Created.UTC(), s.Updated.UTC()
	return s, err
}

// Stack returns the stack with this ID.
func (v *View) Stack(ctx context.Context, who identity.Principal, id string) (Stack, error) {
	s, err := v.readStack(ctx, id)
	if err != nil {
		return Stack{}, err
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return Stack{}, err
	}
	return v.withStackDetails(ctx, s)
}

// StackByName returns an organisation's stack with this name.
func (v *View) StackByName(ctx context.Context, who identity.Principal, organisation, name string) (Stack, error) {
	s, err := scanStack(v.tx.QueryRow(ctx, sqlStackByName, pgx.NamedArgs{"organisation": organisation, "name": name}))
	if err != nil {
		return Stack{}, err
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return Stack{}, err
	}
	return v.withStackDetails(ctx, s)
}

// withStackDetails returns a stack with its data from other tables.
func (v *View) withStackDetails(ctx context.Context, s Stack) (Stack, error) {
	all := []Stack{s}
	err := v.loadStackDetails(ctx, all)
	return all[0], err
}

// loadStackDetails loads the stacks' data from other tables in one batch, because a round trip costs more
// than any of the queries.
func (v *View) loadStackDetails(ctx context.Context, stacks []Stack) error {
	ids, above := []string{}, []string{}
	for _, s := range stacks {
		ids, above = append(ids, s.ID), append(above, s.Project)
	}
	var tags map[string][]Tag
	var locks map[string]*Lock
	var states map[string]*StateVersion
	var projects map[string]Project
	b := &pgx.Batch{}
	b.Queue(sqlTagsOf, pgx.NamedArgs{"ids": slices.Concat(ids, above)}).Query(collectInto(&tags, collectTags))
	b.Queue(sqlLocks, pgx.NamedArgs{"stacks": ids}).Query(collectInto(&locks, collectLocks))
	b.Queue(sqlCurrentStates, pgx.NamedArgs{"stacks": ids}).Query(collectInto(&states, collectCurrentVersions))
	b.Queue(sqlProjectsByID, pgx.NamedArgs{"ids": above}).Query(collectInto(&projects, collectProjects))
	if err := v.tx.sendBatch(ctx, b); err != nil {
		return err
	}
	for i, s := range stacks {
		stacks[i].Tags, stacks[i].Lock, stacks[i].State = tags[s.ID], locks[s.ID], states[s.ID]
		stacks[i].Above = projects[s.Project]
		stacks[i].Above.Tags = tags[s.Project]
	}
	return nil
}

// collectInto returns a batch callback that stores the result of collect in to.
func collectInto[T any](to *T, collect func(pgx.Rows) (T, error)) func(pgx.Rows) error {
	return func(rows pgx.Rows) (err error) {
		*to, err = collect(rows)
		return err
	}
}

const sqlChangeStack = `
	UPDATE stacks SET project = @project, name = @name, settings = @settings, updated_at = @at WHERE id = @id`

// ChangeStack updates a stack's name, project and settings from s. Moving it requires permission in both projects;
// its grants move with it.
func (u *Update) ChangeStack(ctx context.Context, who identity.Principal, s Stack) (Stack, error) {
	was, err := u.readStack(ctx, s.ID)
	if err != nil {
		return Stack{}, err
	}
	changed := was
	changed.Name, changed.Project, changed.Settings, changed.Updated = s.Name, s.Project, s.Settings, u.at
	c := stackCall(who, "stack:change", identity.StackAdmin, was)
	if was.Name != s.Name {
		c.detail["name"], c.detail["was"] = s.Name, was.Name
	}
	if was.Project != s.Project {
		c.detail["from"] = was.Project
	}
	if keys := ChangedSettings(was.Settings, s.Settings); len(keys) > 0 {
		c.detail["settings"] = fmt.Sprintf("%.500s", strings.Join(keys, ", "))
		addSettingValues(c.detail, keys, s.Settings)
	} else if was.Project != s.Project && was.Name == s.Name {
		c.needs = identity.StackMove
	}
	return changed, u.guardChange(ctx, c, func() error {
		if err := identity.StackName().Check(s.Name); err != nil {
			return err
		}
		if err := checkSettings(s.Settings); err != nil {
			return err
		}
		if err := u.permitMove(ctx, c, was, s.Project); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlChangeStack, pgx.NamedArgs{"id": s.ID, "project": s.Project, "name": s.Name,
			"settings": s.Settings, "at": u.at})
		if err != nil {
			return err
		}
		if was.Name != s.Name {
			if err := u.enqueueJob(ctx, LabelStack{Stack: s.ID}, time.Time{}); err != nil {
				return err
			}
		}
		if was.Project != s.Project {
			if err := u.detachProjectSets(ctx, s.ID); err != nil {
				return err
			}
		}
		return u.syncVCSLink(ctx, who, was.Organisation, s.ID, was.Settings, s.Settings)
	})
}

// permitMove authorizes moving a stack to a project, which must be in its organisation.
func (u *Update) permitMove(ctx context.Context, c call, s Stack, project string) error {
	if project == s.Project {
		return nil
	}
	to, err := u.readProject(ctx, project)
	if err != nil {
		return err
	}
	if to.Organisation != s.Organisation {
		return notFound()
	}
	c.needs = identity.StackMove
	if err := u.permitCall(ctx, c); err != nil {
		return err
	}
	c.at, c.detail["project"] = to.scope(), project
	return u.permitCall(ctx, c)
}

const sqlDeleteStack = `
	DELETE FROM stacks WHERE id = @id`

func deleteStackCall(who identity.Principal, s Stack, force bool) call {
	c := stackCall(who, "stack:delete", identity.StackDelete, s)
	c.detail["force"] = strconv.FormatBool(force)
	return c
}

// MayDeleteStack checks permission to delete a stack, before the work that precedes a deletion.
func (v *View) MayDeleteStack(ctx context.Context, who identity.Principal, id string, force bool) error {
	s, err := v.readStack(ctx, id)
	if err != nil {
		return err
	}
	return v.permitCall(ctx, deleteStackCall(who, s, force))
}

// DeleteStack deletes a stack with its state. Deleting one that may still have resources requires
// force (docs/reference/protocol.md#deletion).
func (u *Update) DeleteStack(ctx context.Context, who identity.Principal, id string, force bool) error {
	s, err := u.readStack(ctx, id)
	if err != nil {
		return err
	}
	c := deleteStackCall(who, s, force)
	return u.guardChange(ctx, c, func() error {
		err := u.checkDeletable(ctx, id)
		var unsafe *problem.Error
		if force && errors.As(err, &unsafe) {
			err = u.permitForceDelete(ctx, c)
		}
		if err != nil {
			return err
		}
		u.tx.queueStatement(sqlKeepStackChanges, pgx.NamedArgs{"id": id})
		_, err = u.tx.Exec(ctx, sqlDeleteStack, pgx.NamedArgs{"id": id})
		return err
	})
}

// MayForceDelete reports whether a stack administrator with these grants may delete a
// stack of o that is locked or has resources. An organisation allows it unless set otherwise.
func (o Organisation) MayForceDelete(grants []identity.Grant) bool {
	settings := struct {
		Allowed bool `json:"allow-force-delete-workspaces"`
	}{true}
	err := json.Unmarshal(o.Settings, &settings)
	return err == nil && settings.Allowed || identity.Allowed(grants, identity.OrganisationAdmin, o.scope())
}

func (u *Update) permitForceDelete(ctx context.Context, c call) error {
	o, err := u.HomeOf(ctx, c.who, c.at.Organisation)
	if err != nil {
		return err
	}
	grants, err := u.grantsOf(ctx, c.who)
	if err != nil || o.MayForceDelete(grants) {
		return err
	}
	c.needs = identity.OrganisationAdmin
	u.entries = append(u.entries, c.auditEntry(forbidden))
	return problem.New(api.Forbidden, "only owners can delete a stack that is locked or has resources: allow-force-delete-workspaces is false").
		WithHint("destroy its resources first, or ask an organisation owner")
}

// addVisibilityArgs adds to args the SQL arguments that select the stacks these grants make visible.
func addVisibilityArgs(grants []identity.Grant, organisation string, args pgx.NamedArgs) {
	whole, projects, stacks := false, []string{}, []string{}
	for _, g := range grants {
		if g.Scope.Organisation != organisation || !g.Permissions().Has(identity.StackRead) {
			continue
		}
		switch g.Scope.Level() {
		case identity.Organisation:
			whole = true
		case identity.Project:
			projects = append(projects, g.Scope.Project)
		case identity.Stack:
			stacks = append(stacks, g.Scope.Stack)
		}
	}
	args["whole"], args["projects"], args["stacks"] = whole, projects, stacks
}
