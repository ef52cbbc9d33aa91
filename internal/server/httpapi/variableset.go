package httpapi

import (
	"context"
	"fmt"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) variableSets() []endpoint {
	return []endpoint{
		newEndpoint("List variable sets", identity.VariableSetRead, s.listVariableSets),
		newCreateEndpoint("Create a variable set", identity.VariableSetWrite, s.createVariableSet),
		newEndpoint("Change a variable set", identity.VariableSetWrite, s.changeVariableSet),
		newEndpoint("Attach a variable set to stacks and projects", identity.VariableSetWrite, s.attachVariableSet),
		newEndpoint("Detach a variable set from stacks and projects", identity.VariableSetWrite, s.detachVariableSet),
		newEndpoint("Delete a variable set", identity.VariableSetWrite, s.deleteVariableSet),
		newEndpoint("List the variables of a set", identity.VariableSetRead, s.listSetVariables),
		newEndpoint("Set and delete variables of a set", identity.VariableSetWrite, s.changeSetVariables),
	}
}

// nameKey orders a list by name, and is short enough for a cursor.
func nameKey(name, id string) string { return fmt.Sprintf("%.60s %s", strings.ToLower(name), id) }

func variableSet(x postgres.VariableSet) v1.VariableSet {
	return v1.VariableSet{ID: x.ID, Name: x.Name, Description: x.Description, Project: x.Project, Global: x.Global, Priority: x.Priority,
		Stacks: x.Stacks, Projects: x.Projects, Variables: len(x.Variables)}
}

func (s *server) listVariableSets(ctx context.Context, who identity.Principal, in v1.ListVariableSets) (v1.Page[v1.VariableSet], error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.Page[v1.VariableSet]{}, err
	}
	all, err := s.control.VariableSets(ctx, who, id)
	return pageOfAll(all, err, in.Paging, func(x postgres.VariableSet) string { return nameKey(x.Name, x.ID) }, variableSet)
}

func (s *server) createVariableSet(ctx context.Context, who identity.Principal, in v1.CreateVariableSet) (v1.VariableSet, error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.VariableSet{}, err
	}
	x, err := s.control.CreateVariableSet(ctx, who, postgres.VariableSet{Organisation: id, Project: in.Project, Name: in.Name, Description: in.Description,
		Global: in.Global, Priority: in.Priority, Stacks: in.Stacks, Projects: in.Projects})
	return variableSet(x), err
}

func (s *server) changeVariableSet(ctx context.Context, who identity.Principal, in v1.ChangeVariableSet) (v1.VariableSet, error) {
	x, err := s.control.EditVariableSet(ctx, who, in.VariableSet, func(u *postgres.Update) error {
		change := postgres.VariableSetChange{Name: in.Name, Description: in.Description, Global: in.Global, Priority: in.Priority}
		_, err := u.ChangeVariableSet(ctx, who, in.VariableSet, change)
		return err
	})
	return variableSet(x), err
}

func (s *server) attachVariableSet(ctx context.Context, who identity.Principal, in v1.AttachVariableSet) (v1.VariableSet, error) {
	x, err := s.control.EditVariableSet(ctx, who, in.VariableSet, func(u *postgres.Update) error {
		return u.ApplyVariableSet(ctx, who, in.VariableSet, in.Stacks, in.Projects)
	})
	return variableSet(x), err
}

func (s *server) detachVariableSet(ctx context.Context, who identity.Principal, in v1.DetachVariableSet) (v1.VariableSet, error) {
	x, err := s.control.EditVariableSet(ctx, who, in.VariableSet, func(u *postgres.Update) error {
		return u.RemoveVariableSet(ctx, who, in.VariableSet, in.Stacks, in.Projects)
	})
	return variableSet(x), err
}

func (s *server) deleteVariableSet(ctx context.Context, who identity.Principal, in v1.DeleteVariableSet) (nothing, error) {
	return nothing{}, control.Delete(ctx, s.control, who, (*postgres.Update).DeleteVariableSet, in.VariableSet)
}

func (s *server) listSetVariables(ctx context.Context, who identity.Principal, in v1.ListSetVariables) (v1.Page[v1.Variable], error) {
	return variablePage(in.Paging, func() ([]control.Variable, error) {
		return s.control.OwnedVariables(ctx, who, postgres.VariableOwner{Set: in.VariableSet})
	})
}

func (s *server) changeSetVariables(ctx context.Context, who identity.Principal, in v1.ChangeSetVariables) (v1.ChangedVariables, error) {
	return s.changeVariables(ctx, who, postgres.VariableOwner{Set: in.VariableSet}, "", in.VariableChanges)
}
