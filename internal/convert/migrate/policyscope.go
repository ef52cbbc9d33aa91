package migrate

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"github.com/assize-iac/assize/internal/convert/origin"
)

// Copied policy sets exist only in /api/v2, so assize policy manages them through these methods.

// PolicySets lists the organisation's sets.
func (d Destination) PolicySets(ctx context.Context) ([]origin.Resource, error) {
	return d.listResources(ctx, d.organisationPath("policy-sets"))
}

// Policies lists the organisation's individually managed policies.
func (d Destination) Policies(ctx context.Context) ([]origin.Resource, error) {
	return d.listResources(ctx, d.organisationPath("policies"))
}

// SetPolicySetGlobal changes whether a set covers the whole organisation.
func (d Destination) SetPolicySetGlobal(ctx context.Context, set string, global bool) error {
	return d.patchResource(ctx, joinPath("policy-sets", set), "policy-sets", map[string]any{"global": global})
}

// RelatePolicySet adds a workspace, project or policy to one of a set's relationships, or removes it.
func (d Destination) RelatePolicySet(ctx context.Context, set, relationship, kind, id string, add bool) error {
	method := http.MethodDelete
	if add {
		method = http.MethodPost
	}
	_, err := d.sendDocument(ctx, method, joinPath("policy-sets", set, "relationships", relationship), resourceIdentifiers(kind, []string{id}), nil)
	return err
}

// SetPolicySetOverridable changes whether the failures of a set's mandatory policies can be overridden.
func (d Destination) SetPolicySetOverridable(ctx context.Context, set string, overridable bool) error {
	return d.patchResource(ctx, joinPath("policy-sets", set), "policy-sets", map[string]any{"overridable": overridable})
}

// WritePolicy changes an individually managed policy, or creates one if id is "", and returns its ID. Nil code is left as it is.
func (d Destination) WritePolicy(ctx context.Context, id string, attributes map[string]any, code []byte) (string, error) {
	method, path := http.MethodPatch, joinPath("policies", id)
	if id == "" {
		method, path = http.MethodPost, d.organisationPath("policies")
	}
	stored, _, err := d.writeResource(ctx, method, path, origin.Resource{Type: "policies", Attributes: attributes})
	if err == nil && code != nil {
		err = d.uploadBytes(ctx, joinPath("/api/v2/policies", stored.ID, "upload"), bytes.NewReader(code))
	}
	return stored.ID, err
}

// OpenPolicy downloads the code of an individually managed policy.
func (d Destination) OpenPolicy(ctx context.Context, id string) (io.ReadCloser, error) {
	return d.openFile(ctx, joinPath("/api/v2/policies", id, "download"))
}

// OpenPolicySetVersion downloads the archive of a set's version.
func (d Destination) OpenPolicySetVersion(ctx context.Context, id string) (io.ReadCloser, error) {
	return d.openFile(ctx, joinPath("/api/v2/policy-set-versions", id, "download"))
}

// UploadPolicySet makes the files of a directory the current version of a set.
func (d Destination) UploadPolicySet(ctx context.Context, set, dir string) error {
	packed, err := packPolicySet(dir)
	if err != nil {
		return err
	}
	address, err := d.createPolicySetVersion(ctx, set)
	if err != nil {
		return err
	}
	return d.uploadBytes(ctx, address, bytes.NewReader(packed))
}

// createPolicySetVersion creates a version of a policy set, and returns the URL to upload the version's archive to.
func (d Destination) createPolicySetVersion(ctx context.Context, set string) (string, error) {
	version, _, err := d.writeResource(ctx, http.MethodPost, joinPath("policy-sets", set, "versions"), origin.Resource{Type: "policy-set-versions"})
	address, _ := version.Links["upload"].(string)
	return address, err
}

// DeletePolicySet deletes a set and keeps its individually managed policies.
func (d Destination) DeletePolicySet(ctx context.Context, set string) error {
	_, err := d.callAPI(ctx, http.MethodDelete, "/api/v2/"+joinPath("policy-sets", set), nil, nil)
	return err
}
