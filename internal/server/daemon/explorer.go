package daemon

import (
	"context"
	"time"

	"github.com/assize-iac/assize/internal/support/retry"
)

const (
	// indexDelay is how long indexing waits after a change, so that the state writes of one apply are indexed together.
	indexDelay = time.Second
	// While writes are frequent, the indexer pauses after a pass for indexPauseFactor times the duration of that pass.
	indexPauseFactor = 19
	indexPauseMax    = 10 * time.Second
)

// runIndexer keeps the Explorer's index current until ctx ends. Every replica runs it.
func (s *Server) runIndexer(ctx context.Context) {
	for ctx.Err() == nil {
		started := time.Now()
		pass, err := s.control.IndexNext(ctx, indexDelay)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("cannot update the Explorer's index; will retry", "stack", pass.Stack, "error", err)
		}
		switch {
		case pass.Stack == "":
			s.store.AwaitPoll(ctx, indexDelay)
		case pass.Busy:
			retry.Sleep(ctx, min(indexPauseFactor*time.Since(started), indexPauseMax))
		}
	}
}
