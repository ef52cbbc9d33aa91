package httpapi

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) stackEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the stacks visible to the caller, sorted by name", identity.StackRead, s.listStacks),
		newCreateEndpoint("Create a stack", identity.StackCreate, s.createStack),
		newEndpoint("Get a stack by name or key", identity.StackRead, s.findStack),
		newEndpoint("Get a stack by ID", identity.StackRead, s.showStack),
		newEndpoint("Get a stack's description and tags", identity.StackRead, s.showStackDetails),
		newEndpoint("Rename, describe, move or tag a stack", identity.StackAdmin, s.changeStackDetails),
		newEndpoint("Delete a stack and all versions of its state", identity.StackDelete, s.deleteStack),
	}
}

func stackDocument(s postgres.Stack) v1.Stack {
	return v1.Stack{ID: s.ID, Name: s.Name, Project: s.Project, Created: s.Created, Updated: s.Updated}
}

func parseSelection(f v1.StackFilter) (v1.StackSelection, error) {
	selection, ok := f.Selection()
	if !ok {
		return selection, problem.New(api.Invalid, "invalid tags: must be one comma-separated line").WithHint(`write a tag that has a comma or a quote as in CSV: "a=b,c"`)
	}
	return selection, nil
}

func (s *server) listStacks(ctx context.Context, who identity.Principal, in v1.ListStacks) (v1.Page[v1.Stack], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Stack]{}, err
	}
	selection, err := parseSelection(v1.StackFilter{Project: in.Project, Tags: in.Tags, Pattern: in.Pattern, Environment: in.Environment})
	if err != nil {
		return v1.Page[v1.Stack]{}, err
	}
	var found []postgres.Stack
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		found, err = v.StacksAfter(ctx, who, postgres.StackPage{Organisation: o.ID, StackSelection: selection, Search: in.Search, After: c.after, Limit: c.fetchLimit()})
		return err
	})
	return buildPage(c, found, func(s postgres.Stack) string { return s.Name }, stackDocument), err
}

func (s *server) createStack(ctx context.Context, who identity.Principal, in v1.CreateStack) (v1.Stack, error) {
	created, err := s.control.CreateStack(ctx, who, in.Organisation, in.Project, in.Name, in.ExecutionMode)
	return stackDocument(created), err
}

func (s *server) findStack(ctx context.Context, who identity.Principal, in v1.FindStack) (v1.Stack, error) {
	var found postgres.Stack
	err := s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		found, err = v.FindStack(ctx, who, o.ID, in.Name)
		return err
	})
	return stackDocument(found), err
}

func (s *server) showStack(ctx context.Context, who identity.Principal, in v1.ShowStack) (v1.Stack, error) {
	var found postgres.Stack
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.Stack(ctx, who, in.Stack)
		return err
	})
	return stackDocument(found), err
}

func (s *server) deleteStack(ctx context.Context, who identity.Principal, in v1.DeleteStack) (nothing, error) {
	return nothing{}, s.control.DeleteStack(ctx, who, in.Stack, in.Force)
}

func (s *server) showStackDetails(ctx context.Context, who identity.Principal, in v1.ShowStackDetails) (v1.StackDetails, error) {
	found, err := control.Read(ctx, s.control, who, (*postgres.View).Stack, in.Stack)
	if err != nil {
		return v1.StackDetails{}, err
	}
	resources, err := control.Read(ctx, s.control, who, (*postgres.View).BackendResources, in.Stack)
	if err != nil {
		return v1.StackDetails{}, err
	}
	d, err := control.DetailsOf(found)
	doc := v1.StackDetails{Name: d.Name, Description: d.Description, Project: d.Project, Tags: map[string]string{}, BackendResources: resources}
	for _, tag := range d.Tags {
		doc.Tags[tag.Key] = tag.Value
	}
	return doc, err
}

func (s *server) changeStackDetails(ctx context.Context, who identity.Principal, in v1.ChangeStackDetails) (v1.StackDetails, error) {
	err := s.control.EditStackDetails(ctx, who, in.Stack, func(d *control.StackDetails) {
		assignIfSet(&d.Name, in.Name)
		assignIfSet(&d.Description, in.Description)
		assignIfSet(&d.Project, in.Project)
		d.Tags = slices.DeleteFunc(d.Tags, func(t postgres.Tag) bool {
			_, replaced := in.SetTags[t.Key]
			return replaced || slices.Contains(in.RemoveTags, t.Key)
		})
		for _, key := range slices.Sorted(maps.Keys(in.SetTags)) {
			d.Tags = append(d.Tags, postgres.Tag{Key: key, Value: in.SetTags[key]})
		}
	})
	if err != nil {
		return v1.StackDetails{}, err
	}
	return s.showStackDetails(ctx, who, v1.ShowStackDetails{Stack: in.Stack})
}
