package control

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A ProviderCache has the unpacked providers of the sandboxes on the server's machine. Both methods verify the digest.
type ProviderCache interface {
	// TakeProvider copies a package from an attempt on this machine into the cache.
	TakeProvider(attemptID, organisation, digest string, from attempt.ProviderPlace) error
	// PackProvider writes a cached package as a runner would upload it, or returns [fs.ErrNotExist].
	PackProvider(ctx context.Context, w io.Writer, organisation, digest string) error
}

// UseProviderCache lets runners hand their providers over. It must be called before the first request.
//
// unstored must be nil if another machine could execute the later phases of a run. If it is not nil, plans do not
// wait until their providers are stored. It must then be a buffered channel, and is signalled when
// [Control.StoreCachedProviders] has work.
func (c *Control) UseProviderCache(cache ProviderCache, unstored chan<- struct{}) {
	c.providers, c.unstored = cache, unstored
}

// HandOverProvider is like [Control.StoreProvider], but the server reads the package directly from the attempt's
// sandbox. If the error's code is NotFound, the runner uploads the package instead.
func (c *Control) HandOverProvider(ctx context.Context, a postgres.Attempt, digest string, from attempt.ProviderPlace) error {
	if err := c.UseProvider(ctx, a, digest); err == nil || problem.Code(err) != api.NotFound || c.providers == nil {
		return err
	}
	if err := c.providers.TakeProvider(a.ID, a.Organisation, digest, from); err != nil {
		return notHandedOver(err)
	}
	if c.unstored == nil {
		stored, err := c.storeCachedProvider(ctx, a.Organisation, digest)
		if err != nil {
			return notHandedOver(err)
		}
		return c.store.UseProvider(ctx, a, postgres.ProviderPackage{Digest: digest, Artifact: stored})
	}

	err := c.store.UseCachedProvider(ctx, a, digest)
	select {
	case c.unstored <- struct{}{}:
	default:
	}
	return err
}

// notHandedOver returns the error for a failed handover. It hides the cause from the runner, because the cause names
// the server's files.
func notHandedOver(cause error) error {
	p := problem.New(api.NotFound, "the server cannot take the provider package from the sandbox")
	p.Cause = cause
	return p
}

// storeCachedProvider stores a provider package from the cache as an artifact, and returns the artifact's digest. The
// artifact is not referenced yet.
func (c *Control) storeCachedProvider(ctx context.Context, organisation, digest string) (string, error) {
	stored, err, _ := c.providerStores.Do(organisation+digest, func() (any, error) {
		packed, w := io.Pipe()
		packing := make(chan error, 1)
		go func() {
			err := c.providers.PackProvider(ctx, w, organisation, digest)
			w.CloseWithError(err)
			packing <- err
		}()
		stop := context.AfterFunc(ctx, func() { packed.Close() })
		defer stop()
		name, _, err := c.addArtifact(ctx, postgres.KindProvider, organisation, packed)
		packed.Close()
		if failure := <-packing; errors.Is(failure, fs.ErrNotExist) {
			return "", errNotCached
		}
		return name.Digest, err
	})
	return stored.(string), err
}

var errNotCached = errors.New("the provider package is no longer cached")

// StoreCachedProviders stores the packages that runs use and that are only in the cache, so that they are
// part of backups and outlast the cache. A run whose package has left the cache by then cannot be applied.
func (c *Control) StoreCachedProviders(ctx context.Context) error {
	all, err := c.store.UnstoredProviders(ctx)
	for _, p := range all {
		if failure := c.attachProvider(ctx, p); !errors.Is(failure, errNotCached) {
			err = errors.Join(err, failure)
		}
	}
	return err
}

func (c *Control) attachProvider(ctx context.Context, p postgres.UnstoredProvider) error {
	if done, err := c.store.AttachProvider(ctx, p, ""); done || err != nil {
		return err
	}
	stored, err := c.storeCachedProvider(ctx, p.Organisation, p.Digest)
	if err == nil {
		_, err = c.store.AttachProvider(ctx, p, stored)
	}
	return err
}
