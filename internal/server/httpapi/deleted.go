package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) deletedStackEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List deleted stacks that had state, newest first", identity.OrganisationAdmin, s.listDeleted),
		newEndpoint("Download a deleted stack's last state", identity.OrganisationAdmin, s.downloadDeleted),
	}
}

func deletedStack(g postgres.DeletedStack) v1.DeletedStack {
	return v1.DeletedStack{Stack: g.Stack, Name: g.Name, Serial: g.Serial, Lineage: g.Lineage, Size: g.Size, Deleted: g.At}
}

func (s *server) listDeleted(ctx context.Context, who identity.Principal, in v1.ListDeleted) (v1.Page[v1.DeletedStack], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.DeletedStack]{}, err
	}
	var all []postgres.DeletedStack
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		all, err = v.DeletedStacks(ctx, who, o.ID)
		return err
	})
	key := func(g postgres.DeletedStack) string { return g.At.Format(fixedTime) + " " + g.Stack }
	return buildPage(c, itemsBefore(c, all, key), key, deletedStack), err
}

func (s *server) downloadDeleted(ctx context.Context, who identity.Principal, in v1.DownloadDeleted) (stream, error) {
	g, body, err := s.control.OpenDeletedState(ctx, who, in.Stack)
	if err != nil {
		return stream{}, err
	}
	return artifactStream(body, g.Size), nil
}
