package tfc

import (
	"strings"
	"time"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func moduleVersions() []route {
	return []route{
		{pattern: "POST /api/v2/organizations/{organisation}/registry-modules/{registry}/{namespace}/{name}/{provider}/versions", do: createModuleVersion},
		{pattern: "GET /api/v2/organizations/{organisation}/registry-modules/{registry}/{namespace}/{name}/{provider}/version", do: readModuleVersion},
	}
}

// A moduleVersionDoc is a module version, whose archive may not be uploaded yet.
type moduleVersionDoc struct {
	ID        string                `jsonapi:"primary,registry-module-versions"`
	Source    string                `jsonapi:"attr,source"`
	Status    string                `jsonapi:"attr,status"`
	Version   *string               `jsonapi:"attr,version"`
	CreatedAt string                `jsonapi:"attr,created-at"`
	UpdatedAt string                `jsonapi:"attr,updated-at"`
	Settings  moduleVersionSettings `jsonapi:"attr,*"`
	Module    *moduleRef            `jsonapi:"relation,registry-module"`
	upload    string                // upload URL, if the caller may upload
}

type moduleRef struct {
	ID string `jsonapi:"primary,registry-modules"`
}

// JSONAPILinks returns the archive's upload link.
func (d *moduleVersionDoc) JSONAPILinks() *jsonapi.Links { return uploadLink(d.upload) }

type moduleVersionSettings struct {
	CommitSHA *string `json:"commit-sha"`
}

func moduleVersionNoun() resourceType[moduleVersionDoc, moduleVersionSettings] {
	return resourceType[moduleVersionDoc, moduleVersionSettings]{kind: postgres.ModuleVersion, put: putModuleVersion, show: showModuleVersion}
}

func putModuleVersion(_ *request, d *postgres.Resource, _ *moduleVersionSettings, _ moduleVersionSettings, sent *moduleVersionDoc) error {
	d.Name = valueOrZero(sent.Version)
	return control.ValidateModuleVersion(d.Name)
}

func showModuleVersion(r *request, _ *postgres.View, d postgres.Resource, s moduleVersionSettings) (_ *moduleVersionDoc, err error) {
	doc := &moduleVersionDoc{ID: d.ID, Source: "tfe-api", Status: moduleVersionStatus(d), Version: &d.Name, Settings: s,
		CreatedAt: d.Created.Format(time.RFC3339Nano), UpdatedAt: d.Updated.Format(time.RFC3339Nano), Module: &moduleRef{ID: d.Parent}}
	doc.upload, err = r.uploadAddress(d)
	return doc, err
}

// moduleVersionStatus returns a module version's status.
func moduleVersionStatus(d postgres.Resource) string {
	if d.Digest == "" {
		return "pending"
	}
	return "ok"
}

// inModule returns the ID of the module in the request path.
func inModule(r *request, v *postgres.View) (string, error) {
	doc, err := r.namedModule(v)
	if err != nil {
		return "", err
	}
	return doc.ID, nil
}

func createModuleVersion(r *request) (apiResponse, error) {
	return moduleVersionNoun().createHandler(inModule)(r)
}

// namedVersion returns a version of the module that the path names.
func (r *request) namedVersion(v *postgres.View, version string) (postgres.Resource, error) {
	module, err := inModule(r, v)
	if err != nil {
		return postgres.Resource{}, err
	}
	all, err := v.Resources(r.Context(), r.who, postgres.ModuleVersion, module)
	for _, d := range all {
		if strings.EqualFold(d.Name, version) {
			return d, err
		}
	}
	if err == nil {
		err = notFoundError()
	}
	return postgres.Resource{}, err
}

func readModuleVersion(r *request) (apiResponse, error) {
	// Clients do not escape the plus of 1.0.0+build, which then reads as a space.
	version := strings.ReplaceAll(r.URL.Query().Get("module_version"), " ", "+")
	var doc *moduleVersionDoc
	err := r.view(func(v *postgres.View) error {
		d, err := r.namedVersion(v, version)
		if err != nil {
			return err
		}
		doc, err = moduleVersionNoun().document(r, v, d)
		return err
	})
	return okResponse(doc), err
}

func deleteModuleVersion(status int) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		return apiResponse{status: status}, r.update(func(u *postgres.Update) error {
			d, err := r.namedVersion(&u.View, r.PathValue("version"))
			if err != nil {
				return err
			}
			return u.DeleteResource(r.Context(), r.who, postgres.ModuleVersion, d.ID)
		})
	}
}
