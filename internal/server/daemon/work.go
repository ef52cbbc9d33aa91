package daemon

import (
	"context"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/retry"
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
		for ; ctx.Err() == nil; retry.Sleep(ctx, time.Second) {
			if err := s.store.Work(ctx); err != nil {
				s.log.Error("job worker failed", "error", err)
			}
		}
	})
	s.repeatTask(ctx, "claim the artifact store", control.ClaimInterval, s.holdOutdatedStacks)
	s.working.Go(func() { s.runIndexer(ctx) })
	s.working.Go(func() { s.releaseMemory(ctx) })
	s.working.Go(func() {
		for retry.Sleep(ctx, firstSweep); ctx.Err() == nil; retry.Sleep(ctx, sweepEvery) {
			swept, err := s.control.Sweep(ctx, control.SweepGrace)
			if err != nil {
				s.log.Error("artifact sweep failed", "error", err)
				continue
			}
			s.log.Info("swept", "artifacts", swept.Artifacts, "bodies", swept.Bodies)
		}
	})
}

// releaseAfter is how long a server is idle before it gives memory back, which makes its next run a little slower.
const releaseAfter = 30 * time.Second

// releaseMemory gives the memory of past runs back to the system, once in each idle period.
// Go's collector runs when a program allocates, so an idle server would keep its heap.
func (s *Server) releaseMemory(ctx context.Context) {
	for wasIdle := false; retry.Sleep(ctx, 5*time.Second); {
		idle := s.store.IdleTime() > releaseAfter
		if idle && !wasIdle {
			s.store.RenewConnections()
			runtime.GC() // buffers in a sync.Pool outlive one collection
			debug.FreeOSMemory()
		}
		wasIdle = idle
	}
}
