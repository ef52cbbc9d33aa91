package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) takeoverEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the existing stacks that repositories ask to take over", identity.StackRead, s.listTakeovers),
		newEndpoint("Allow a repository to plan and apply a stack", identity.StackAdmin, s.allowTakeover),
		newEndpoint("Dismiss a repository's request for a stack, or take the stack back", identity.StackAdmin, s.denyTakeover),
	}
}

func (s *server) listTakeovers(ctx context.Context, who identity.Principal, in v1.ListTakeovers) (out v1.Page[v1.Takeover], _ error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}

	var all []v1.Takeover
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err == nil {
			all, err = v.Takeovers(ctx, who, o.ID)
		}
		return err
	})

	key := func(t v1.Takeover) string { return t.Repository + "/" + t.StackName }
	return buildPage(c, itemsAfter(c, all, key), key, func(t v1.Takeover) v1.Takeover { return t }), err
}

func (s *server) allowTakeover(ctx context.Context, who identity.Principal, in v1.AllowTakeover) (nothing, error) {
	return nothing{}, control.Change(ctx, s.control, who, (*postgres.Update).AllowTakeover, in.Stack, in.Repository)
}

func (s *server) denyTakeover(ctx context.Context, who identity.Principal, in v1.DenyTakeover) (nothing, error) {
	return nothing{}, control.Change(ctx, s.control, who, (*postgres.Update).DenyTakeover, in.Stack, in.Repository)
}
