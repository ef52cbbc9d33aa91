package control

import (
	"context"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

// EncryptSecret encrypts a secret and adds it to a resource under name (docs/guides/secrets.md). An empty secret
// removes the stored secret with that name.
func (c *Control) EncryptSecret(ctx context.Context, d *postgres.Resource, name, secret string) error {
	if secret == "" {
		delete(d.Secrets, name)
		return nil
	}
	text, err := sealed.Encrypt(ctx, c.keys, sealed.Location{ID: d.SecretID(name), Field: postgres.ResourceSecretValue}, []byte(secret))
	if err == nil {
		d.Secrets[name] = text
	}
	return err
}

// Upload size limits for resources, in bytes.
const (
	policyMax  = 4 << 20
	archiveMax = 100 << 20
)

// resourceArtifactKind is the artifact kind of a resource's uploads, which the resource owns.
const resourceArtifactKind = "deposit"

// artifactOf returns the artifact name of a resource's upload.
func artifactOf(d postgres.Resource) artifact.Name {
	return artifact.Name{Kind: resourceArtifactKind, Owner: d.ID, Digest: d.Digest}
}

// Upload stores a resource's content: a policy's text, or an archive
// (docs/reference/protocol.md#archives). A rejected upload is unreferenced and is swept later.
func (c *Control) Upload(ctx context.Context, who identity.Principal, kind postgres.ResourceKind, id string, body io.Reader) (postgres.Resource, error) {
	return c.uploadChecked(ctx, who, kind, id, body, readArchive)
}

// uploadChecked is [Control.Upload] with the function that validates an archive.
func (c *Control) uploadChecked(ctx context.Context, who identity.Principal, kind postgres.ResourceKind, id string, body io.Reader,
	check func(io.Reader) error) (postgres.Resource, error) {
	err := c.View(ctx, func(v *postgres.View) error {
		_, err := v.ResourceToChange(ctx, who, kind, id)
		return err
	})
	if err != nil {
		return postgres.Resource{}, err
	}
	kept, err := c.storeUpload(ctx, kind, id, body, check)
	if err != nil {
		return postgres.Resource{}, err
	}
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.Resource, error) { return u.KeepUpload(ctx, who, kind, id, kept) })
}

// storeUpload stores and checks a resource's upload. Garbage collection deletes the upload unless the caller records a
// reference to it.
func (c *Control) storeUpload(ctx context.Context, kind postgres.ResourceKind, id string, body io.Reader, check func(io.Reader) error) (postgres.Archive, error) {
	most := int64(archiveMax)
	if kind == postgres.Policy {
		most = policyMax
	}
	tooLarge := problem.New(api.TooLarge, "upload exceeds %d bytes", most)
	name, size, err := c.addArtifact(ctx, resourceArtifactKind, id, &limit{from: body, left: most, over: tooLarge})
	if err == nil && kind != postgres.Policy {
		err = c.checkArchive(ctx, name, check)
	}
	return postgres.Archive{Digest: name.Digest, Size: size}, err
}

// Download opens a resource's upload, or returns not_found if there is none yet.
func (c *Control) Download(ctx context.Context, who identity.Principal, kind postgres.ResourceKind, id string) (*artifact.Reader, error) {
	var d postgres.Resource
	err := c.View(ctx, func(v *postgres.View) (err error) {
		d, err = v.Resource(ctx, who, kind, id)
		return err
	})
	if err != nil {
		return nil, err
	}
	if d.Digest == "" {
		return nil, problem.New(api.NotFound, "no content has been uploaded yet")
	}
	return c.openArtifact(ctx, artifactOf(d))
}
