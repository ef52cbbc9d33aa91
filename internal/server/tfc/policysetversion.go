package tfc

import (
	"time"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func policySetVersions() []route {
	n := policySetVersionNoun()
	return []route{
		{pattern: "POST /api/v2/policy-sets/{in}/versions", do: createPolicySetVersion},
		{pattern: "GET /api/v2/policy-set-versions/{id}", do: n.handleRead},
		{pattern: "GET /api/v2/policy-set-versions/{id}/download", do: downloadPolicySetVersion},
	}
}

// A policySetVersionDoc is a policy set version, whose archive may not be uploaded yet.
type policySetVersionDoc struct {
	ID               string            `jsonapi:"primary,policy-set-versions"`
	Source           string            `jsonapi:"attr,source"`
	Status           string            `jsonapi:"attr,status"`
	StatusTimestamps map[string]string `jsonapi:"attr,status-timestamps"`
	CreatedAt        time.Time         `jsonapi:"attr,created-at,iso8601"`
	UpdatedAt        time.Time         `jsonapi:"attr,updated-at,iso8601"`
	PolicySet        *policySetRef     `jsonapi:"relation,policy-set"`
	upload           string            // upload URL, if the caller may upload
}

// JSONAPILinks returns the archive's upload link.
func (d *policySetVersionDoc) JSONAPILinks() *jsonapi.Links { return uploadLink(d.upload) }

// downloadPolicySetVersion has no counterpart in Terraform Cloud; assize migrate uses it.
func downloadPolicySetVersion(r *request) (apiResponse, error) {
	return r.downloadUpload(postgres.PolicySetVersion, r.PathValue("id"), "application/gzip")
}

// uploadLink returns a document's upload link.
func uploadLink(address string) *jsonapi.Links {
	if address == "" {
		return &jsonapi.Links{}
	}
	return &jsonapi.Links{"upload": address}
}

func policySetVersionNoun() resourceType[policySetVersionDoc, struct{}] {
	return resourceType[policySetVersionDoc, struct{}]{kind: postgres.PolicySetVersion,
		put:  func(*request, *postgres.Resource, *struct{}, struct{}, *policySetVersionDoc) error { return nil },
		show: showPolicySetVersion}
}

// createPolicySetVersion creates a policy set version that awaits its upload. The request needs no body.
func createPolicySetVersion(r *request) (apiResponse, error) {
	doc, err := policySetVersionNoun().createResource(r, parentFromPath("in"), &policySetVersionDoc{}, change{})
	return createdResponse(doc), err
}

func showPolicySetVersion(r *request, _ *postgres.View, d postgres.Resource, _ struct{}) (_ *policySetVersionDoc, err error) {
	doc := &policySetVersionDoc{ID: d.ID, Source: "tfe-api", Status: "pending", CreatedAt: d.Created, UpdatedAt: d.Updated,
		StatusTimestamps: map[string]string{"pending-at": d.Created.Format(time.RFC3339)}, PolicySet: &policySetRef{ID: d.Parent}}
	if d.Digest != "" {
		doc.Status, doc.StatusTimestamps["ready-at"] = "ready", d.Updated.Format(time.RFC3339)
		return doc, nil
	}
	doc.upload, err = r.uploadAddress(d)
	return doc, err
}

// uploadAddress returns the upload URL for a resource's archive, if the caller may upload.
func (r *request) uploadAddress(d postgres.Resource) (string, error) {
	if !d.Changeable {
		return "", nil
	}
	path, err := r.temporaryURL(control.ToUpload, d.ID, "")
	return r.absoluteURL(path), err
}
