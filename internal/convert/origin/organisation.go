package origin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Organisation is an organisation on a server with the Terraform Cloud API.
type Organisation struct {
	Resource // an organisation's ID is its name
	// HashiCorp is true for HCP Terraform and Terraform Enterprise, which run only Terraform.
	HashiCorp bool
	// Assize is true for another Assize server, which holds more than this API shows.
	Assize bool
	server *server
}

// OpenOrganisation connects to tfe://HOST/ORGANISATION, with a token from the environment.
func OpenOrganisation(ctx context.Context, address string, getenv func(string) string) (*Organisation, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "tfe" || u.Host == "" || u.User != nil || strings.Count(strings.TrimSuffix(u.Path, "/"), "/") != 1 {
		return nil, problem.New(api.Invalid, "invalid source: must be tfe://HOST/ORGANISATION").WithHint("tfe://app.terraform.io/acme")
	}
	s, err := connectServer(ctx, u.Host, getenv)
	if err != nil {
		return nil, err
	}
	name := strings.Trim(u.Path, "/")
	res, err := s.openURL(ctx, "organizations/"+url.PathEscape(name))
	if problem.Code(err) == api.NotFound {
		return nil, problem.New(api.NotFound, "organisation %.100q not found on %s, or the token does not have access", name, u.Host).
			WithHint("set %s to a token of one of its owners", sourceToken)
	}
	if err != nil {
		return nil, err
	}
	var doc struct{ Data Resource }
	if err := s.decodeResponse(res, &doc); err != nil || doc.Data.ID == "" {
		return nil, s.malformedError()
	}
	o := &Organisation{Resource: doc.Data, server: s}
	o.HashiCorp = slices.Contains([]string{"HCP Terraform", "Terraform Cloud", "Terraform Enterprise"}, res.Header.Get("TFP-AppName"))
	if !o.HashiCorp {
		var native struct{ Name string }
		err := s.getJSON(ctx, "/v1/organisations/"+url.PathEscape(name), &native)
		o.Assize = err == nil && native.Name != ""
		// Only Assize has IDs that start with org_. If it were treated as another kind of server, its approval rules
		// and project variables would be missed.
		if err != nil && strings.HasPrefix(o.Text("external-id"), "org_") {
			return nil, problem.New(problem.Code(err), "%s is an Assize server, but its /v1 API cannot be read: %w", u.Host, err).
				WithHint("check the token, and that any proxy in between forwards /v1")
		}
	}
	return o, nil
}

// Host returns the host and port of the server.
func (o *Organisation) Host() string { return o.server.host }

// Address returns tfe://HOST/ORGANISATION.
func (o *Organisation) Address() string {
	return "tfe://" + strings.ToLower(o.server.host) + "/" + o.ID
}

// Get returns the resource at a path of the API.
func (o *Organisation) Get(ctx context.Context, path string) (Resource, error) {
	var doc struct{ Data Resource }
	err := o.server.getJSON(ctx, path, &doc)
	return doc.Data, err
}

// List returns all pages of the list at a path of the API.
func (o *Organisation) List(ctx context.Context, path string) (Page, error) {
	return o.server.listResources(ctx, path)
}

// Download opens a path of the API, or an HTTPS URL that the server has returned.
func (o *Organisation) Download(ctx context.Context, address string) (io.ReadCloser, error) {
	res, err := o.server.openURL(ctx, address)
	if err != nil {
		return nil, err
	}
	return res.Body, nil
}

// CurrentState returns a State that reads whichever version is the workspace's current one at the time it is opened.
func (o *Organisation) CurrentState(workspace Resource) State {
	return o.server.currentState(o.ID, newWorkspace(workspace))
}

// A StateVersion is one entry of a workspace's history.
type StateVersion struct {
	State
	Serial int64
}

// StateVersions returns the finalized versions of a workspace's state, newest first.
func (o *Organisation) StateVersions(ctx context.Context, workspace Resource) ([]StateVersion, error) {
	query := url.Values{"filter[organization][name]": {o.ID}, "filter[workspace][name]": {workspace.Name()}}
	page, err := o.List(ctx, "state-versions?"+query.Encode())
	var versions []StateVersion
	for _, v := range page.Data {
		if status := v.Text("status"); status == "pending" || status == "discarded" {
			continue
		}
		serial, _ := v.Attributes["serial"].(float64)
		address := v.Text("hosted-state-download-url")
		open := func(ctx context.Context) (io.ReadCloser, error) {
			if address == "" { // the source's data retention policy has removed this state version
				return nil, o.server.responseError(http.StatusNotFound)
			}
			return o.Download(ctx, address)
		}
		versions = append(versions, StateVersion{Serial: int64(serial), State: State{Source: o.Address() + "/" + workspace.Name(), Open: open}})
	}
	return versions, err
}

// DownloadModule opens the archive of a private module's version, by the module registry protocol.
func (o *Organisation) DownloadModule(ctx context.Context, name, provider, version string) (io.ReadCloser, error) {
	s := o.server
	path := s.modules.JoinPath(url.PathEscape(o.ID), url.PathEscape(name), url.PathEscape(provider), url.PathEscape(version), "download")
	res, err := s.requestURL(ctx, http.MethodGet, path.String(), nil)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusNoContent {
		return nil, s.responseError(res.StatusCode)
	}
	doc := struct{ Location string }{res.Header.Get("X-Terraform-Get")}
	if doc.Location == "" {
		if err := s.decodeResponse(res, &doc); err != nil {
			return nil, err
		}
	}
	u, err := res.Request.URL.Parse(doc.Location)
	if err != nil || u.Scheme != "https" || strings.Contains(u.Path, "//") {
		return nil, problem.New(api.Invalid, "%s does not serve the module as a whole archive over HTTPS", s.host).WithHint("publish the version from its source")
	}
	if query := u.Query(); query.Has("archive") { // drop this parameter, which is meant only for Terraform's module downloader
		query.Del("archive")
		u.RawQuery = query.Encode()
	}
	return o.Download(ctx, u.String())
}

const lockReason = "Moved by assize migrate"

// HasMigrationLock reports whether a workspace was locked by [Organisation.Lock]. It goes by the lock's reason instead
// of its holder, because the token's user may also be running an apply.
func HasMigrationLock(workspace Resource) bool {
	return workspace.Flag("locked") && workspace.Text("locked-reason") == lockReason
}

// Lock locks a workspace, unless an earlier call has, and returns it. It is the only change made to a source.
func (o *Organisation) Lock(ctx context.Context, id string) (Resource, error) {
	// Send the lock's reason twice: the API documentation has it at the top level, and go-tfe sends it as an attribute.
	body, err := json.Marshal(map[string]any{"reason": lockReason, "data": map[string]any{"attributes": map[string]string{"reason": lockReason}}})
	if err != nil {
		return Resource{}, err
	}
	res, err := o.server.requestURL(ctx, http.MethodPost, "workspaces/"+url.PathEscape(id)+"/actions/lock", body)
	if err != nil {
		return Resource{}, err
	}
	defer res.Body.Close()
	switch res.StatusCode {
	case http.StatusOK:
		var doc struct{ Data Resource }
		err := o.server.decodeResponse(res, &doc)
		return doc.Data, err
	case http.StatusConflict, http.StatusLocked:
		return o.CheckLock(ctx, id)
	}
	return Resource{}, o.server.responseError(res.StatusCode)
}

// CheckLock returns a workspace if it has the lock of an earlier call to Lock.
// Any other holder may be about to write state.
func (o *Organisation) CheckLock(ctx context.Context, id string) (Resource, error) {
	workspace, err := o.Get(ctx, "workspaces/"+url.PathEscape(id))
	if err != nil || HasMigrationLock(workspace) {
		return workspace, err
	}
	hint := "let the run finish, or unlock the workspace there"
	// Not every server reports a lock's reason, so the lock may be from an earlier migration.
	if workspace.Text("locked-reason") == "" && workspace.One("locked-by").Type != "runs" {
		hint += "; if an earlier assize migrate locked it, omit --lock-source"
	}
	return Resource{}, problem.New(api.Locked, "the workspace is locked at the source by a run or a user").WithHint("%s", hint)
}

// GetNative decodes the document at a path of an Assize server's own API.
func (o *Organisation) GetNative(ctx context.Context, path string, doc any) error {
	return o.server.getJSON(ctx, "/v1/"+path, doc)
}

// A statusError is the cause of the error for an unsuccessful response.
type statusError int

func (e statusError) Error() string { return http.StatusText(int(e)) }

// Status returns the HTTP status that caused an error, or 0.
func Status(err error) int {
	status, _ := errors.AsType[statusError](err)
	return int(status)
}
