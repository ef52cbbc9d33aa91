package control

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// StackDetails are the properties of a stack that name and group it.
type StackDetails struct {
	Name, Description string
	Project           string // the project's ID
	Tags              []postgres.Tag
}

// DetailsOf returns the details of a stack.
func DetailsOf(s postgres.Stack) (StackDetails, error) {
	var settings struct{ Description string }
	err := json.Unmarshal(s.Settings, &settings)
	return StackDetails{Name: s.Name, Description: settings.Description, Project: s.Project, Tags: slices.Clone(s.Tags)}, err
}

// ChangeStackDetails renames, describes, moves and tags a stack.
func (c *Control) ChangeStackDetails(ctx context.Context, who identity.Principal, id string, d StackDetails) error {
	return c.EditStackDetails(ctx, who, id, func(old *StackDetails) { *old = d })
}

// EditStackDetails is like [Control.ChangeStackDetails], but changes only the details that the function edit modifies.
func (c *Control) EditStackDetails(ctx context.Context, who identity.Principal, id string, edit func(*StackDetails)) error {
	return c.Update(ctx, func(u *postgres.Update) error {
		s, err := u.Stack(ctx, who, id)
		if err != nil {
			return err
		}
		d, err := DetailsOf(s)
		if err != nil {
			return err
		}
		edit(&d)
		if err := run.ValidateText("description", d.Description); err != nil {
			return err
		}
		stored, settings := s, map[string]json.RawMessage{}
		if err := json.Unmarshal(s.Settings, &settings); err != nil {
			return err
		}
		if settings["description"], err = json.Marshal(d.Description); err != nil {
			return err
		}
		if s.Settings, err = json.Marshal(settings); err != nil {
			return err
		}
		s.Name, s.Project = d.Name, d.Project
		changed := s.Name != stored.Name || s.Project != stored.Project || len(postgres.ChangedSettings(stored.Settings, s.Settings)) > 0
		// The stack is not saved if only its tags change, because replaceTags writes its own audit entry.
		if changed || sameTags(s.Tags, d.Tags) {
			if _, err := c.SaveStack(ctx, u, who, s); err != nil {
				return err
			}
		}
		return replaceTags(ctx, u, who, id, s.Tags, d.Tags)
	})
}

// CreateProject creates a project in an organisation. organisation is an ID.
func (c *Control) CreateProject(ctx context.Context, who identity.Principal, organisation, name string) (postgres.Project, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.Project, error) {
		return u.CreateProject(ctx, who, organisation, name)
	})
}

// ChangeProject renames a project and replaces its tags.
func (c *Control) ChangeProject(ctx context.Context, who identity.Principal, id, name string, tags []postgres.Tag) error {
	return c.Update(ctx, func(u *postgres.Update) error {
		p, err := u.Project(ctx, who, id)
		if err != nil {
			return err
		}
		p.Name = name
		if err := u.ChangeProject(ctx, who, p); err != nil {
			return err
		}
		return replaceTags(ctx, u, who, id, p.Tags, tags)
	})
}

func replaceTags(ctx context.Context, u *postgres.Update, who identity.Principal, id string, old, tags []postgres.Tag) error {
	if sameTags(old, tags) {
		return nil
	}
	values := map[string]string{}
	for _, t := range tags {
		if value, repeated := values[t.Key]; repeated && value != t.Value {
			return problem.New(api.Invalid, "tag %.130q is given twice, but a key has one value", t.Key).WithHint("remove one, or use another key")
		}
		values[t.Key] = t.Value
	}
	return u.PutTags(ctx, who, id, tags, true)
}

func sameTags(old, tags []postgres.Tag) bool {
	return slices.EqualFunc(old, tags, func(a, b postgres.Tag) bool { return a.Key == b.Key && a.Value == b.Value })
}
