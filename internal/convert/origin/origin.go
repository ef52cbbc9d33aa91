// Package origin reads state to import from files, S3 or a Terraform Cloud compatible
// server, and the rest of an organisation from such a server. Only [Organisation.Lock]
// modifies a source.
package origin

import (
	"context"
	"io"
	"net/url"
	"os"
	"strings"

	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/s3"
)

// A State is a readable source state.
type State struct {
	Name   string // its name at the source; "" if the source has no names
	Source string // the state's location, without secrets
	// Open opens the state for reading. It returns [api.NotFound] if there is none.
	Open func(context.Context) (io.ReadCloser, error)
}

// Find returns the states at a location: a path, s3://bucket/key, tfe://host/organisation/workspace, or
// tfe://host/organisation for all its workspaces (docs/reference/state.md#import). Tokens for other servers
// come from the environment, which getenv reads.
func Find(ctx context.Context, location string, getenv func(string) string) ([]State, error) {
	scheme, _, found := strings.Cut(location, "://")
	if !found {
		return []State{inFile(location)}, nil
	}
	u, err := url.Parse(location)
	if err != nil || u.Host == "" || u.User != nil {
		return nil, unknownSourceError()
	}
	switch scheme {
	case "s3":
		return inBucket(u)
	case "tfe":
		return onServer(ctx, u, getenv)
	}
	return nil, unknownSourceError()
}

// unknownSourceError omits the location from the error, since it may contain a secret.
func unknownSourceError() error {
	return problem.New(api.Invalid, "invalid state source").
		WithHint("use a file, s3://bucket/key, tfe://app.terraform.io/organisation/workspace, or tfe://app.terraform.io/organisation for all workspaces")
}

func inFile(path string) State {
	return State{Source: path, Open: func(context.Context) (io.ReadCloser, error) {
		f, err := os.Open(path)
		if err != nil {
			return nil, problem.New(api.NotFound, "the state cannot be read: %w", err).WithHint("specify the path of a state file")
		}
		return f, nil
	}}
}

// inBucket returns the state in an S3 object, using the standard S3 credential sources.
func inBucket(u *url.URL) ([]State, error) {
	key := strings.TrimPrefix(u.Path, "/")
	if key == "" {
		return nil, problem.New(api.Invalid, "invalid S3 source: the object key is missing").WithHint("s3://%s/path/terraform.tfstate?region=eu-central-1", u.Host)
	}
	location := s3.Location{Bucket: u.Host, Region: u.Query().Get("region"), Endpoint: u.Query().Get("endpoint")}
	s := State{Source: "s3://" + u.Host + "/" + key, Open: func(ctx context.Context) (io.ReadCloser, error) {
		bucket, err := s3.Open(ctx, location)
		if err != nil {
			return nil, err
		}
		reader, err := bucket.NewReader(ctx, key, nil)
		if err != nil {
			return nil, readError(location.Bucket, key, err)
		}
		return object{reader, bucket}, nil
	}}
	return []State{s}, nil
}

// An object reads a file in a storage bucket, and closes the bucket when it is closed.
type object struct {
	*blob.Reader
	bucket *blob.Bucket
}

func (o object) Close() error {
	err := o.Reader.Close()
	if closed := o.bucket.Close(); err == nil {
		err = closed
	}
	return err
}

func readError(bucket, key string, err error) error {
	if gcerrors.Code(err) == gcerrors.NotFound {
		return problem.New(api.NotFound, "object %s not found in bucket %s", key, bucket).WithHint("check the key in the configuration's backend block")
	}
	return problem.New(api.Unavailable, "the bucket %s cannot be read: %w", bucket, err).
		WithHint("set AWS_REGION and AWS credentials, or AWS_PROFILE")
}
