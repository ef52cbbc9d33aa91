package daemon

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/s3"
)

// The files of a data directory.
const (
	fileAuthority    = "ca.pem"
	fileAuthorityKey = "ca-key.pem"
	fileArtifactKey  = "artifact-key"
	fileCopiedKeys   = "artifact-key.copied" // the IDs of the keys that a backup has copied elsewhere
	fileAdminToken   = "admin-token"
	dirPostgres      = "postgres"
	dirArtifacts     = "artifacts"
)

// makeData creates the data directory. Other users may traverse it, because Postgres's user must,
// but cannot list it or read its secrets.
func makeData(dir string) error {
	if err := os.MkdirAll(dir, 0o711); err != nil {
		return problem.New(api.Invalid, "cannot create the data directory: %w", err).
			WithHint("choose another one: --data DIR")
	}
	return nil
}

// artifactLocation returns the directory or URL of the artifact store.
func (s *Settings) artifactLocation() string {
	return cmp.Or(s.Artifacts, filepath.Join(s.Data, dirArtifacts))
}

// createArtifacts is like OpenArtifacts, but creates the directory if it is missing.
func createArtifacts(ctx context.Context, location string, keys artifact.Keys) (*artifact.Store, error) {
	if strings.Contains(location, "://") && !inBucket(location) {
		return nil, problem.New(api.Invalid, "unsupported URL scheme: the location must be a directory or an s3:// URL").
			WithHint("for other object stores, use their S3 endpoint: s3://BUCKET/PREFIX?region=R&endpoint=URL")
	}
	if !inBucket(location) {
		return artifact.CreateTree(location, keys)
	}
	return OpenArtifacts(ctx, location, keys)
}

func inBucket(location string) bool { return strings.HasPrefix(location, "s3://") }

// OpenArtifacts opens the artifact store that the Artifacts setting names: an existing directory or
// a bucket.
func OpenArtifacts(ctx context.Context, location string, keys artifact.Keys) (*artifact.Store, error) {
	if !inBucket(location) {
		return artifact.OpenTree(location, keys)
	}
	u, err := url.Parse(location)
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid --artifacts: must be a directory or an s3:// URL").WithHint("ASSIZE_ARTIFACTS=s3://bucket/prefix?region=eu-central-1")
	}
	prefix := strings.Trim(u.Path, "/")
	if prefix != "" {
		prefix += "/"
	}
	bucket, err := s3.Open(ctx, s3.Location{Bucket: u.Host, Prefix: prefix, Region: u.Query().Get("region"), Endpoint: u.Query().Get("endpoint")})
	if err != nil {
		return nil, err
	}
	return artifact.New(bucket, keys), nil
}

// withCause adds the underlying cause to an error. It is for the operator, not for clients.
func withCause(err error) error {
	var p *problem.Error
	if errors.As(err, &p) && p.Code == api.Unavailable && p.Cause != nil && !strings.Contains(p.Message, p.Cause.Error()) {
		return problem.New(p.Code, "%s: %w", p.Message, p.Cause).WithHint("%s", p.Hint)
	}
	return err
}
