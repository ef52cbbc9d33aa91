package daemon

import (
	"context"
	"time"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// The first sweep is delayed so that a briefly started server deletes nothing, since removal is
// irreversible.
const (
	firstSweep = time.Hour
	sweepEvery = 24 * time.Hour
)

// runBackgroundJobs runs background work until ctx ends: queued jobs, the Explorer's index, and a daily sweep of
// unreferenced artifacts. Every replica runs all of it, and the database prevents duplicate work.
func (s *Server) runBackgroundJobs(ctx context.Context) {
	s.working.Go(func() {
		if err := s.control.EncryptNotificationURLs(ctx); err != nil && ctx.Err() == nil {
			s.log.Error("cannot encrypt notification URLs; the next start tries again", "error", err)
		}
		for ; ctx.Err() == nil; executor.Sleep(ctx, time.Second) {
			if err := s.store.Work(ctx); err != nil {
				s.log.Error("job worker failed", "error", err)
			}
		}
	})
	s.working.Go(func() { s.runIndexer(ctx) })
	s.working.Go(func() {
		for executor.Sleep(ctx, firstSweep); ctx.Err() == nil; executor.Sleep(ctx, sweepEvery) {
			swept, err := s.control.Sweep(ctx, control.SweepGrace)
			if err != nil {
				s.log.Error("artifact sweep failed", "error", err)
				continue
			}
			s.log.Info("swept", "artifacts", swept.Artifacts, "bodies", swept.Bodies)
		}
	})
}
