// Package s3 opens S3-compatible buckets, for server artifacts and state imports.
package s3

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"gocloud.dev/blob"
	"gocloud.dev/blob/s3blob"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Location locates a bucket. Credentials come from the standard S3 sources: AWS_* variables, a
// profile, or the machine's role.
type Location struct {
	Bucket   string
	Prefix   string // prefix of every key, such as "assize/"; may be empty
	Region   string // empty uses the client's default
	Endpoint string // URL of a server that is not Amazon's; may be empty
}

// Open opens the bucket, for artifact.New. It sends no request. The S3 server must support If-None-Match on writes, or two
// writers of the same bytes may both believe that they were first (docs/operations/artifacts.md#s3-requirements).
func Open(ctx context.Context, p Location) (*blob.Bucket, error) {
	if p.Bucket == "" {
		return nil, problem.New(api.Invalid, "invalid S3 location: the bucket name is missing")
	}
	var region []func(*config.LoadOptions) error
	if p.Region != "" {
		region = append(region, config.WithRegion(p.Region))
	}
	cfg, err := config.LoadDefaultConfig(ctx, region...)
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid S3 configuration: %w", err)
	}
	client := s3.NewFromConfig(cfg, func(o *s3.Options) {
		// Do not log skipped checksum validations, because package artifact does stronger checks of its own.
		o.DisableLogOutputChecksumValidationSkipped = true
		// S3 asks clients to retry these 409 responses to concurrent writes, but the SDK does not do so by default.
		o.Retryer = retry.AddWithErrorCodes(o.Retryer, "ConditionalRequestConflict", "OperationAborted")
		if p.Endpoint != "" {
			o.BaseEndpoint = aws.String(p.Endpoint)
			o.UsePathStyle = true // a self-hosted server usually has no DNS name for each bucket
		}
	})
	// The uploader does not inherit RequestChecksumCalculation from the client.
	bucket, err := s3blob.OpenBucket(ctx, client, p.Bucket, &s3blob.Options{RequestChecksumCalculation: cfg.RequestChecksumCalculation})
	if err != nil {
		return nil, problem.New(api.Invalid, "the bucket %s cannot be used: %w", p.Bucket, err)
	}
	if p.Prefix != "" {
		bucket = blob.PrefixedBucket(bucket, p.Prefix)
	}
	return bucket, nil
}
