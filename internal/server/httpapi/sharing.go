package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// sharingEndpoints returns the endpoints that connect one stack to others.
func (s *server) sharingEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("Get the stacks that may read a stack's state", identity.StackRead, s.showStateSharing),
		newEndpoint("Change the stacks that may read a stack's state", identity.StackAdmin, s.changeStateSharing),
		newEndpoint("List the run triggers from and to a stack", identity.StackRead, s.listRunTriggers),
		newCreateEndpoint("Create a run trigger", identity.StackAdmin, s.createRunTrigger),
		newEndpoint("Delete a run trigger", identity.StackAdmin, s.deleteRunTrigger),
	}
}

func (s *server) showStateSharing(ctx context.Context, who identity.Principal, in v1.ShowStateSharing) (v1.StateSharing, error) {
	return s.control.StateSharing(ctx, who, in.Stack)
}

func (s *server) changeStateSharing(ctx context.Context, who identity.Principal, in v1.ChangeStateSharing) (v1.StateSharing, error) {
	if err := s.control.ChangeStateSharing(ctx, who, in); err != nil {
		return v1.StateSharing{}, err
	}
	return s.control.StateSharing(ctx, who, in.Stack)
}

func runTrigger(t postgres.RunTrigger) v1.RunTrigger {
	return v1.RunTrigger{ID: t.ID, Stack: t.Stack, StackName: t.StackName, Source: t.Source, SourceName: t.SourceName, Created: t.Created.UTC(), Warning: t.Warning()}
}

func (s *server) listRunTriggers(ctx context.Context, who identity.Principal, in v1.ListRunTriggers) (v1.Page[v1.RunTrigger], error) {
	var all []postgres.RunTrigger
	err := s.control.View(ctx, func(v *postgres.View) error {
		inbound, err := v.RunTriggers(ctx, who, in.Stack, false)
		if err != nil {
			return err
		}
		outbound, err := v.RunTriggers(ctx, who, in.Stack, true)
		all = append(inbound, outbound...)
		return err
	})
	return pageOfAll(all, err, in.Paging, func(t postgres.RunTrigger) string { return nameKey(t.StackName+" "+t.SourceName, t.ID) }, runTrigger)
}

func (s *server) createRunTrigger(ctx context.Context, who identity.Principal, in v1.CreateRunTrigger) (v1.RunTrigger, error) {
	var t postgres.RunTrigger
	err := s.control.Update(ctx, func(u *postgres.Update) (err error) {
		t, err = control.AddRunTrigger(ctx, u, who, in.Stack, in.Source)
		return err
	})
	return runTrigger(t), err
}

func (s *server) deleteRunTrigger(ctx context.Context, who identity.Principal, in v1.DeleteRunTrigger) (nothing, error) {
	return nothing{}, control.Delete(ctx, s.control, who, (*postgres.Update).DeleteRunTrigger, in.Trigger)
}
