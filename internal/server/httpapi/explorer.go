package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) explorerEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("Find resources by ID, ARN, name, tag or address", identity.StateRead, s.searchResources),
		newEndpoint("Find the stacks that use a provider, module or tool version", identity.RunRead, s.searchVersions),
		newEndpoint("List changes to resources, newest first", identity.RunRead, s.searchChanges),
		newEndpoint("List cloud objects that several stacks manage", identity.StateRead, s.listDuplicates),
		newEndpoint("Get the stacks that the Explorer's answers can miss", identity.RunRead, s.showIndexStatus),
	}
}

// explorerPage returns a page of one of the Explorer's lists.
func explorerPage[T any](ctx context.Context, s *server, who identity.Principal, organisation string, f v1.StackFilter, p v1.Paging, q postgres.ExplorerQuery,
	search func(*postgres.View, context.Context, identity.Principal, postgres.ExplorerQuery) ([]postgres.Found[T], error),
) (v1.Page[T], error) {
	c, err := parsePaging(p)
	if err != nil {
		return v1.Page[T]{}, err
	}
	if q.Organisation, err = s.homeID(ctx, who, organisation); err != nil {
		return v1.Page[T]{}, err
	}
	if q.Selection, err = parseSelection(f); err != nil {
		return v1.Page[T]{}, err
	}
	q.After, q.Limit = c.after, c.fetchLimit()
	found, err := control.Read(ctx, s.control, who, search, q)
	return buildPage(c, found, func(f postgres.Found[T]) string { return f.Cursor }, func(f postgres.Found[T]) T { return f.Item }), err
}

func (s *server) searchResources(ctx context.Context, who identity.Principal, in v1.SearchResources) (v1.Page[v1.IndexedResource], error) {
	q := postgres.ExplorerQuery{Text: in.Query, Stack: in.Stack}
	return explorerPage(ctx, s, who, in.Organisation, in.StackFilter, in.Paging, q, (*postgres.View).SearchResources)
}

func (s *server) searchVersions(ctx context.Context, who identity.Principal, in v1.SearchVersions) (v1.Page[v1.VersionUse], error) {
	q := postgres.ExplorerQuery{Text: in.Query, Stack: in.Stack, Kind: in.Kind, Version: in.Version, UnknownVersion: in.UnknownVersion}
	return explorerPage(ctx, s, who, in.Organisation, in.StackFilter, in.Paging, q, (*postgres.View).SearchVersions)
}

func (s *server) searchChanges(ctx context.Context, who identity.Principal, in v1.SearchChanges) (v1.Page[v1.ResourceChange], error) {
	q := postgres.ExplorerQuery{Text: in.Query, Stack: in.Stack, Address: in.Address, Since: in.Since, Until: in.Until}
	return explorerPage(ctx, s, who, in.Organisation, in.StackFilter, in.Paging, q, (*postgres.View).SearchChanges)
}

func (s *server) listDuplicates(ctx context.Context, who identity.Principal, in v1.ListDuplicates) (v1.Page[v1.Duplicate], error) {
	return explorerPage(ctx, s, who, in.Organisation, in.StackFilter, in.Paging, postgres.ExplorerQuery{}, (*postgres.View).Duplicates)
}

func (s *server) showIndexStatus(ctx context.Context, who identity.Principal, in v1.ShowIndexStatus) (v1.IndexStatus, error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.IndexStatus{}, err
	}
	return control.Read(ctx, s.control, who, (*postgres.View).IndexStatus, id)
}
