package tfc

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func moduleRoutes() []route {
	n := moduleNoun()
	const one = "/api/v2/organizations/{organisation}/registry-modules/{registry}/{namespace}/{name}"
	const older = "POST /api/v2/registry-modules/actions/delete/{organisation}/{name}"
	const versionsOrDelete = "POST /api/v2/registry-modules/{organisation}/{name}/{provider}/{last}"
	return []route{
		{pattern: "GET /api/v2/organizations/{organisation}/registry-modules", do: n.listHandler(inOrganisation)},
		{pattern: "POST /api/v2/organizations/{organisation}/registry-modules", do: n.createHandler(inOrganisation)},
		{pattern: "GET /api/v2/registry-modules/{id}", do: n.handleRead},
		{pattern: "GET " + one + "/{provider}", do: readModule},
		{pattern: "PATCH " + one + "/{provider}", do: updateModule},
		{pattern: "DELETE " + one, do: deleteModules(http.StatusNoContent)},
		{pattern: "DELETE " + one + "/{provider}", do: deleteModules(http.StatusNoContent)},
		{pattern: "DELETE " + one + "/{provider}/{version}", do: deleteModuleVersion(http.StatusNoContent)},
		{pattern: versionsOrDelete, do: createVersionOrDelete},
		{pattern: older + "/{provider}", do: deleteModules(http.StatusOK)},
		{pattern: older + "/{provider}/{version}", do: deleteModuleVersion(http.StatusOK)},
	}
}

// A moduleDoc is a module in an organisation's registry. A public one is only a reference to an
// external module.
type moduleDoc struct {
	ID              string             `jsonapi:"primary,registry-modules"`
	Name            *string            `jsonapi:"attr,name"`
	Provider        *string            `jsonapi:"attr,provider"`
	Namespace       *string            `jsonapi:"attr,namespace"`
	RegistryName    *string            `jsonapi:"attr,registry-name"`
	NoCode          bool               `jsonapi:"attr,no-code"`
	Status          string             `jsonapi:"attr,status"`
	Permissions     *modulePermissions `jsonapi:"attr,permissions"`
	VersionStatuses []*versionStatus   `jsonapi:"attr,version-statuses"`
	Publishing      string             `jsonapi:"attr,publishing-mechanism,omitempty"`
	Link            moduleLink         `jsonapi:"attr,*"`
	CreatedAt       string             `jsonapi:"attr,created-at"`
	UpdatedAt       string             `jsonapi:"attr,updated-at"`
	Organisation    *organisationDoc   `jsonapi:"relation,organization"`
	NoCodeModules   []*noCodeRef       `jsonapi:"relation,no-code-modules"`
}

type modulePermissions struct {
	CanDelete bool `jsonapi:"attr,can-delete"`
	CanResync bool `jsonapi:"attr,can-resync"`
	CanRetry  bool `jsonapi:"attr,can-retry"`
}

type versionStatus struct {
	Version string `jsonapi:"attr,version"`
	Status  string `jsonapi:"attr,status"`
}

type noCodeRef struct {
	ID string `jsonapi:"primary,no-code-modules"`
}

// moduleSettings are the stored settings of a module.
type moduleSettings struct {
	control.ModuleSettings
	VCSRepo json.RawMessage `json:"vcs-repo,omitempty"`
}

type moduleLink struct {
	VCSRepo json.RawMessage `json:"vcs-repo"`
}

func moduleNoun() resourceType[moduleDoc, moduleSettings] {
	return resourceType[moduleDoc, moduleSettings]{kind: postgres.Module, put: putModule, show: showModule, fits: fitsModule}
}

func fitsModule(q url.Values, doc *moduleDoc) bool {
	equal := func(parameter, value string) bool { return !q.Has(parameter) || q.Get(parameter) == value }
	return containsFold(*doc.Namespace+"/"+*doc.Name+"/"+*doc.Provider, q.Get("q")) && equal("filter[provider]", *doc.Provider) &&
		equal("filter[registry_name]", *doc.RegistryName) && equal("filter[organization_name]", doc.Organisation.ID)
}

func putModule(_ *request, d *postgres.Resource, s *moduleSettings, was moduleSettings, _ *moduleDoc) error {
	if err := s.completeVCSRepo(was); err != nil {
		return err
	}
	if d.Name != "" { // on an existing module, only NoCode and VCSRepo can change
		was.NoCode, was.VCSRepo = s.NoCode, s.VCSRepo
		*s = was
		return nil
	}
	if s.Registry == "" {
		s.Registry = "private"
	}
	if s.Registry == "private" {
		s.Namespace = ""
	}
	d.Name = s.Key()
	return s.Validate()
}

func showModule(r *request, v *postgres.View, d postgres.Resource, s moduleSettings) (*moduleDoc, error) {
	doc := &moduleDoc{ID: d.ID, Name: &s.Name, Provider: &s.Provider, Namespace: &s.Namespace, RegistryName: &s.Registry, NoCode: s.NoCode,
		Status: "pending", Permissions: &modulePermissions{CanDelete: d.Changeable, CanResync: d.Changeable, CanRetry: d.Changeable},
		CreatedAt: d.Created.Format(time.RFC3339Nano), UpdatedAt: d.Updated.Format(time.RFC3339Nano),
		Organisation: &organisationDoc{ID: d.OrganisationName}}
	if s.Registry == "private" {
		doc.Namespace = &d.OrganisationName
	}
	if s.NoCode {
		doc.NoCodeModules = []*noCodeRef{{ID: "nocode_" + strings.TrimPrefix(d.ID, string(postgres.Module))}}
	}
	if len(s.VCSRepo) > 0 {
		doc.Link.VCSRepo, doc.Publishing = s.VCSRepo, "git_tag"
	}
	versions, err := v.Resources(r.Context(), r.who, postgres.ModuleVersion, d.ID)
	for _, version := range versions {
		status := moduleVersionStatus(version)
		doc.VersionStatuses = append(doc.VersionStatuses, &versionStatus{Version: version.Name, Status: status})
		if status == "ok" {
			doc.Status = "setup_complete"
		}
	}
	return doc, err
}

// namedModules returns the modules that match the path. An older form omits the provider and the
// registry.
func (r *request) namedModules(v *postgres.View) ([]*moduleDoc, error) {
	o, err := r.memberOrganisation(v)
	if err != nil {
		return nil, err
	}
	found, err := v.Resources(r.Context(), r.who, postgres.Module, o.ID)
	if err != nil {
		return nil, err
	}
	var docs []*moduleDoc
	for _, d := range found {
		doc, err := moduleNoun().document(r, v, d)
		if err != nil {
			return nil, err
		}
		if r.pathMatches("registry", *doc.RegistryName) && r.pathMatches("namespace", *doc.Namespace) &&
			r.pathMatches("name", *doc.Name) && r.pathMatches("provider", *doc.Provider) {
			docs = append(docs, doc)
		}
	}
	if len(docs) == 0 {
		return nil, notFoundError()
	}
	return docs, nil
}

// pathMatches reports whether the path parameter named part is absent or equals value, ignoring case.
func (r *request) pathMatches(part, value string) bool {
	given := r.PathValue(part)
	return given == "" || strings.EqualFold(given, value)
}

// namedModule returns the module that a fully qualified path names.
func (r *request) namedModule(v *postgres.View) (*moduleDoc, error) {
	docs, err := r.namedModules(v)
	if err != nil {
		return nil, err
	}
	return docs[0], nil
}

func readModule(r *request) (apiResponse, error) {
	var doc *moduleDoc
	err := r.view(func(v *postgres.View) (err error) {
		doc, err = r.namedModule(v)
		return err
	})
	return okResponse(doc), err
}

func updateModule(r *request) (apiResponse, error) {
	a, err := moduleNoun().updateResource(r, func(v *postgres.View) (string, error) { return inModule(r, v) })
	if err != nil {
		return a, err
	}
	return a, r.warnAboutModuleLink(a.doc.(*moduleDoc))
}

// createVersionOrDelete distinguishes two legacy paths of the same length: ORGANISATION/NAME/PROVIDER/versions and
// actions/delete/ORGANISATION/NAME.
func createVersionOrDelete(r *request) (apiResponse, error) {
	last := r.PathValue("last")
	switch {
	case last == "versions":
		return createModuleVersion(r)
	case r.PathValue("organisation") == "actions" && r.PathValue("name") == "delete":
		r.SetPathValue("organisation", r.PathValue("provider"))
		r.SetPathValue("name", last)
		r.SetPathValue("provider", "")
		return deleteModules(http.StatusOK)(r)
	}
	return apiResponse{}, notFoundError()
}

// deleteModules deletes every module that the path names, with all versions.
func deleteModules(status int) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		return apiResponse{status: status}, r.update(func(u *postgres.Update) error {
			docs, err := r.namedModules(&u.View)
			for _, doc := range docs {
				if err := u.DeleteResource(r.Context(), r.who, postgres.Module, doc.ID); err != nil {
					return err
				}
			}
			return err
		})
	}
}
