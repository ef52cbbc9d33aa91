package control

import (
	"bytes"
	"context"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

var providerDigest = lazy.Regexp(`^[0-9a-f]{64}$`)

// UseProvider retains one of the organisation's provider packages for a plan's run.
func (c *Control) UseProvider(ctx context.Context, a postgres.Attempt, digest string) error {
	switch {
	case a.Phase != run.PhasePlan:
		return problem.New(api.Forbidden, "the %s phase cannot add providers", a.Phase)
	case !providerDigest().MatchString(digest):
		return problem.New(api.Invalid, "invalid provider digest: must be 64 hexadecimal digits")
	}
	return c.store.UseProvider(ctx, a, postgres.ProviderPackage{Digest: digest})
}

// StoreProvider is like [Control.UseProvider], but also stores the provider package in body. Other runs will execute
// the package, so the server computes its digest itself.
func (c *Control) StoreProvider(ctx context.Context, a postgres.Attempt, digest string, body io.Reader) error {
	if err := c.UseProvider(ctx, a, digest); err == nil || problem.Code(err) != api.NotFound {
		return err
	}
	tooLarge := problem.New(api.TooLarge, "the provider package exceeds %d GiB", attempt.ProviderMax>>30)
	name, _, err := c.addArtifact(ctx, postgres.KindProvider, a.Organisation, &limit{from: body, left: attempt.ProviderMax, over: tooLarge})
	if err != nil {
		return err
	}
	stored, err := c.openArtifact(ctx, name)
	if err != nil {
		return err
	}
	defer stored.Close()
	if err := archive.VerifyProvider(stored, digest); err != nil {
		if ctx.Err() != nil || problem.Code(err) == api.Unavailable {
			return err
		}
		return problem.New(api.Invalid, "invalid provider package: %w", err)
	}
	return c.store.UseProvider(ctx, a, postgres.ProviderPackage{Digest: digest, Artifact: name.Digest})
}

// OpenProvider opens one of an attempt's provider packages.
func (c *Control) OpenProvider(ctx context.Context, a postgres.Attempt, digest string) (*artifact.Reader, error) {
	packages, err := c.store.AttemptProviders(ctx, a)
	if err != nil {
		return nil, err
	}
	for _, p := range packages {
		if p.Digest == digest && p.Artifact != "" {
			return c.openArtifact(ctx, artifact.Name{Kind: postgres.KindProvider, Owner: a.Organisation, Digest: p.Artifact})
		}
	}
	return nil, problem.New(api.NotFound, "the run has no such provider package").WithHint("start a new run")
}

// StoreSchema stores the provider schema that an attempt was told to extract from a provider package.
func (c *Control) StoreSchema(ctx context.Context, a postgres.Attempt, digest string, body io.Reader) error {
	tooLarge := problem.New(api.TooLarge, "the provider's schema exceeds %d MiB", attempt.SchemaMax>>20)
	content, err := io.ReadAll(&limit{from: body, left: attempt.SchemaMax, over: tooLarge})
	if err != nil {
		return err
	}
	return c.store.StoreSchema(ctx, a, digest, content)
}

// OpenSchema opens the schema of a provider package, if the attempt may rely on one.
func (c *Control) OpenSchema(ctx context.Context, a postgres.Attempt, digest string) (io.ReadCloser, error) {
	content, err := c.store.Schema(ctx, a, digest)
	return io.NopCloser(bytes.NewReader(content)), err
}
