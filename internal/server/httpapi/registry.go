package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

func (s *server) registryEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List private modules", identity.ModuleRead, s.listRegistryModules),
		newCreateEndpoint("Publish a version of a module", identity.ModuleAdmin, s.publishModule),
		newEndpoint("Delete a module", identity.ModuleAdmin, s.deleteModule),
		newEndpoint("Delete a version of a module", identity.ModuleAdmin, s.deleteModuleVersion),
	}
}

func (s *server) listRegistryModules(ctx context.Context, who identity.Principal, in v1.ListRegistryModules) (v1.Page[v1.RegistryModule], error) {
	all, err := s.control.RegistryModules(ctx, who, in.Organisation)
	return pageOfAll(all, err, in.Paging, func(m v1.RegistryModule) string { return nameKey(m.Name+" "+m.Provider, m.ID) }, func(m v1.RegistryModule) v1.RegistryModule { return m })
}

func (s *server) publishModule(ctx context.Context, who identity.Principal, in v1.PublishModule) (v1.RegistryModule, error) {
	return s.control.PublishModule(ctx, who, in.ModuleAddress, in.Version, in.Body)
}

func (s *server) deleteModule(ctx context.Context, who identity.Principal, in v1.DeleteModule) (nothing, error) {
	return nothing{}, s.control.DeleteModule(ctx, who, in.ModuleAddress, "")
}

func (s *server) deleteModuleVersion(ctx context.Context, who identity.Principal, in v1.DeleteModuleVersion) (nothing, error) {
	return nothing{}, s.control.DeleteModule(ctx, who, in.ModuleAddress, in.Version)
}
