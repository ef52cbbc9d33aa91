package daemon

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

// storageDirs returns the directories on this machine in which the server keeps states and runs.
func (s *Server) storageDirs() (dirs []string) {
	if s.settings.Database == "" {
		dirs = append(dirs, filepath.Join(s.settings.Data, dirPostgres))
	}
	if artifacts := s.settings.artifactLocation(); !inBucket(artifacts) {
		dirs = append(dirs, artifacts)
	}
	return dirs
}

// checkStorage returns an error while the results of another run might not fit.
func (s *Server) checkStorage() error {
	for _, dir := range s.storageDirs() {
		if err := machine.CheckDisk(dir, s.settings.Runs.Host.reserveBytes()); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) sandboxDiskLow() bool {
	return s.settings.Runs.Executor == executorLocal && machine.CheckDisk(SandboxDir(s.settings.Data), s.settings.Runs.Host.reserveBytes()) != nil
}

// storageFull reports whether writes to the private Postgres or the artifacts may be failing.
func (s *Server) storageFull() bool {
	return slices.ContainsFunc(s.storageDirs(), isFull)
}

// isFull reports whether dir's disk has too little free space for Postgres to replay its write-ahead log and add some
// segments of 16 MiB.
func isFull(dir string) bool {
	disk, err := machine.StatDisk(dir)
	return err == nil && disk.Size > 0 && disk.Free < 64<<20
}

// watchStorage tells the operator when runs wait for disk space, in the log and in a metric.
func (s *Server) watchStorage(ctx context.Context) {
	s.metrics.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "assize_disk_low", Help: "1 while runs wait for free disk space."}, func() float64 {
		if s.checkStorage() != nil || s.sandboxDiskLow() {
			return 1
		}
		return 0
	}))
	low := false
	s.repeatTask(ctx, "check the disk", time.Second, func(context.Context) error {
		err := s.checkStorage()
		s.store.ReportDiskSpace(err != nil, s.sandboxDiskLow())
		if err != nil && !low {
			s.log.Warn("no run starts until disk space is freed", "error", err)
		} else if err == nil && low {
			s.log.Info("disk space is free again")
		}
		low = err != nil
		return nil
	})
}

// restartPostgres starts the private Postgres after it has given up by itself, as it does on a
// full disk. It waits for free space, and returns an error only if space was not the problem.
func (s *Server) restartPostgres(ctx context.Context) error {
	dir := filepath.Join(s.settings.Data, dirPostgres)
	if !s.cluster.GaveUp() {
		return problem.New(api.Unavailable, "the private Postgres stopped unexpectedly").WithHint("see its log: %s", filepath.Join(dir, "log"))
	}
	s.log.Error("the private Postgres stopped; it restarts once its disk has free space", "log", filepath.Join(dir, "log"))
	for failures := 0; retry.Sleep(ctx, time.Second); {
		if isFull(dir) {
			failures = 0
			continue
		}
		next, err := s.cluster.Restart(ctx)
		if err == nil {
			s.cluster = next
			s.log.Info("the private Postgres is running again")
			return nil
		}
		// Give up only after the third failed restart, because the disk may have been full for just a moment.
		failures++
		if failures == 3 && ctx.Err() == nil {
			return err
		}
	}
	return nil
}
