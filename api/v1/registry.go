package v1

import "io"

// A RegistryModule is a module of an organisation's private registry.
type RegistryModule struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	Provider string   `json:"provider"`
	Versions []string `json:"versions" doc:"the uploaded ones, in the order of their creation"`
}

// ModuleAddress names a private module.
type ModuleAddress struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `path:"module" json:"-" doc:"name of the module"`
	Provider     string `path:"provider" json:"-" doc:"its main provider, such as aws"`
}

// ListRegistryModules lists an organisation's private modules.
type ListRegistryModules struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListRegistryModules) Route() string {
	return "GET /v1/organisations/{organisation}/registry-modules"
}

// PublishModule uploads a new version, and creates the module if necessary.
type PublishModule struct {
	ModuleAddress
	Version string    `path:"version" json:"-" doc:"semantic version, such as 1.2.3"`
	Body    io.Reader `stream:"application/gzip" json:"-" doc:"tar.gz of the module's directory"`
}

// Route returns the method and path.
func (PublishModule) Route() string {
	return "PUT /v1/organisations/{organisation}/registry-modules/{module}/{provider}/{version}"
}

// DeleteModule deletes a module with all its versions.
type DeleteModule struct{ ModuleAddress }

// Route returns the method and path.
func (DeleteModule) Route() string {
	return "DELETE /v1/organisations/{organisation}/registry-modules/{module}/{provider}"
}

// DeleteModuleVersion deletes one version.
type DeleteModuleVersion struct {
	ModuleAddress
	Version string `path:"version" json:"-" doc:"semantic version, such as 1.2.3"`
}

// Route returns the method and path.
func (DeleteModuleVersion) Route() string {
	return "DELETE /v1/organisations/{organisation}/registry-modules/{module}/{provider}/{version}"
}
