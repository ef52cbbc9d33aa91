package servercmd

import (
	"context"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// findStack finds a stack by its ID, name, ORGANISATION/NAME or key, in that order.
func (r *connection) findStack(ctx context.Context, called string) (v1.Stack, error) {
	s, _, err := r.locateStack(ctx, called)
	return s, err
}

// enterStack is like [connection.findStack]. If called has the form ORGANISATION/NAME, it also selects that
// organisation for later requests.
func (r *connection) enterStack(ctx context.Context, called string) (v1.Stack, error) {
	s, in, err := r.locateStack(ctx, called)
	if in != "" {
		r.Organisation = in
	}
	return s, err
}

// locateStack finds a stack like [connection.findStack]. If called has the form ORGANISATION/NAME, it also
// returns that organisation.
func (r *connection) locateStack(ctx context.Context, called string) (s v1.Stack, organisation string, err error) {
	if err := r.Connect(); err != nil {
		return s, "", err
	}
	if identity.IsID(identity.StackID, called) {
		err = r.Ask(ctx, v1.ShowStack{Stack: called}, &s)
		return s, "", err
	}
	var notNamed error
	if in, name, ok := strings.Cut(called, "/"); ok && identity.OrganisationName().Check(in) == nil && identity.StackName().Check(name) == nil {
		s, notNamed = r.stackNamed(ctx, in, name)
		if notNamed == nil || problem.Code(notNamed) != api.NotFound {
			return s, in, notNamed
		}
	}
	if _, err := stack.ParseKey(called); err != nil {
		return s, "", problem.New(api.Invalid, "invalid stack name or key %.100q", called).WithHint("assize stack list")
	}
	in, err := r.ResolveOrganisation(ctx)
	if err != nil && notNamed != nil {
		err = problem.New(api.NotFound, "%w", notNamed).WithHint("assize stack list; if %s is a key, add --organisation", called)
	}
	if err != nil {
		return s, "", err
	}
	s, err = r.stackIn(ctx, in, called)
	// A Terraform Cloud ID, such as ws-..., is also a valid name, so it is tried as an ID only after no such name was found.
	if problem.Code(err) == api.NotFound && identity.IsID(identity.StackID, identity.StoredID(called)) {
		err = r.Ask(ctx, v1.ShowStack{Stack: called}, &s)
	}
	return s, "", err
}

// stackIn finds a stack of an organisation by its name or key.
func (r *connection) stackIn(ctx context.Context, organisation, called string) (s v1.Stack, err error) {
	request := v1.FindStack{Organisation: organisation, Name: called}
	if called == "." { // a URL's path cannot end in a dot
		request.Name = "./"
	}
	err = r.Ask(ctx, request, &s)
	if err != nil && problem.Code(err) == api.NotFound {
		return s, stackNotFound(organisation, called)
	}
	return s, err
}

// stackNamed finds a stack by its name alone, as a cloud block does.
func (r *connection) stackNamed(ctx context.Context, organisation, name string) (s v1.Stack, err error) {
	if err := identity.StackName().Check(name); err != nil {
		return s, err
	}
	s, err = r.stackIn(ctx, organisation, name)
	isKey := err == nil && !strings.EqualFold(s.Name, name) || err != nil && problem.Code(err) == api.Conflict
	if isKey {
		return v1.Stack{}, stackNotFound(organisation, name)
	}
	return s, err
}

func stackNotFound(organisation, name string) error {
	return problem.New(api.NotFound, "stack %s not found in %s, or you do not have access", name, organisation).WithHint("assize stack list")
}
