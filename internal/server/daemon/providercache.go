package daemon

import (
	"context"
	"time"

	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// storeDelayMax is how long a new provider is left unstored while runs need the processors.
const storeDelayMax = 2 * time.Minute

// shareProviderCache lets the server read provider packages from the cache of the sandboxes on its own machine
// (docs/concepts/execution.md#providers).
func (s *Server) shareProviderCache(ctx context.Context, backend executor.Backend) {
	local, ok := backend.(*executor.Local)
	if !ok {
		return
	}
	unstored := make(chan struct{}, 1)
	if s.cluster != nil { // a private database means a single replica, so runs need not wait until their providers are stored
		s.control.UseProviderCache(local, unstored)
	} else {
		s.control.UseProviderCache(local, nil)
	}
	s.working.Go(func() { s.storeCachedProviders(ctx, unstored) })
}

// storeCachedProviders stores the providers that an earlier process has left unstored, and then each new provider.
func (s *Server) storeCachedProviders(ctx context.Context, unstored <-chan struct{}) {
	for {
		var retry <-chan time.Time
		if err := s.control.StoreCachedProviders(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("cannot store a cached provider; will retry", "error", err)
			retry = time.After(time.Minute)
		}
		select {
		case <-ctx.Done():
			return
		case <-retry:
		case <-unstored:
			s.awaitNoAttempts(ctx)
		}
	}
}

func (s *Server) awaitNoAttempts(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, storeDelayMax)
	defer cancel()
	for retry.Sleep(ctx, time.Second/2) {
		if busy, err := s.store.HasAttempts(ctx); !busy || err != nil {
			return
		}
	}
}
