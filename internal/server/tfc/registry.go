package tfc

import (
	"encoding/json"
	"net/http"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// registryRoutes returns the routes of the module registry protocol. The namespace is the name of the
// organisation (docs/reference/protocol.md#module-registry).
func registryRoutes() []route {
	const one = "GET " + modulesPath + "{organisation}/{name}/{provider}"
	return []route{
		{pattern: one + "/versions", do: listVersions},
		{pattern: one + "/{version}/download", do: downloadVersion},
	}
}

// modulesPath is the base path of the module registry protocol.
const modulesPath = "/api/registry/v1/modules/"

// listVersions responds with the uploaded versions. Paths in this protocol always refer to the
// private registry.
func listVersions(r *request) (apiResponse, error) {
	type version struct {
		Version string `json:"version"`
	}
	versions := []version{}
	err := r.view(func(v *postgres.View) error {
		r.SetPathValue("registry", "private")
		module, err := inModule(r, v)
		if err != nil {
			return err
		}
		all, err := v.Resources(r.Context(), r.who, postgres.ModuleVersion, module)
		for _, d := range all {
			if d.Digest != "" {
				versions = append(versions, version{d.Name})
			}
		}
		return err
	})
	body := map[string]any{"modules": []any{map[string]any{"versions": versions}}}
	return apiResponse{stream: func(w http.ResponseWriter) error {
		w.Header().Set("Content-Type", "application/json")
		return json.NewEncoder(w).Encode(body)
	}}, err
}

// downloadVersion responds with an archive's URL, which the client fetches without its token.
func downloadVersion(r *request) (apiResponse, error) {
	var found postgres.Resource
	err := r.view(func(v *postgres.View) (err error) {
		r.SetPathValue("registry", "private")
		if found, err = r.namedVersion(v, r.PathValue("version")); err == nil && found.Digest == "" {
			err = notFoundError()
		}
		return err
	})
	if err != nil {
		return apiResponse{}, err
	}
	path, err := r.temporaryURL(control.ToDownload, found.ID, "/archive.tar.gz")
	return apiResponse{stream: func(w http.ResponseWriter) error {
		w.Header().Set("X-Terraform-Get", path)
		w.WriteHeader(http.StatusNoContent)
		return nil
	}}, err
}
