package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) stackEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the stacks visible to the caller, sorted by name", identity.StackRead, s.listStacks),
		newCreateEndpoint("Create a stack", identity.StackAdmin, s.createStack),
		newEndpoint("Get a stack by name or key", identity.StackRead, s.findStack),
		newEndpoint("Get a stack by ID", identity.StackRead, s.showStack),
		newEndpoint("Delete a stack and all versions of its state", identity.StackAdmin, s.deleteStack),
	}
}

func stackDocument(s postgres.Stack) v1.Stack {
	return v1.Stack{ID: s.ID, Name: s.Name, Project: s.Project, Created: s.Created, Updated: s.Updated}
}

func (s *server) listStacks(ctx context.Context, who identity.Principal, in v1.ListStacks) (v1.Page[v1.Stack], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Stack]{}, err
	}
	var found []postgres.Stack
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		found, err = v.StacksAfter(ctx, who, postgres.StackPage{Organisation: o.ID, Project: in.Project, Search: in.Search, After: c.after, Limit: c.fetchLimit()})
		return err
	})
	return buildPage(c, found, func(s postgres.Stack) string { return s.Name }, stackDocument), err
}

func (s *server) createStack(ctx context.Context, who identity.Principal, in v1.CreateStack) (v1.Stack, error) {
	made, err := s.control.CreateStack(ctx, who, in.Organisation, in.Project, in.Name)
	return stackDocument(made), err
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
