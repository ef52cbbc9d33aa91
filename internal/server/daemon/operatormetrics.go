package daemon

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/machine"
)

// A sampler reports one value of a gauge.
type sampler func(value float64, labels ...string)

// A scrapedGauge reads its values at each scrape.
type scrapedGauge struct {
	desc *prometheus.Desc
	read func(context.Context, sampler) error
}

func (g scrapedGauge) Describe(out chan<- *prometheus.Desc) { out <- g.desc }

func (g scrapedGauge) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	err := g.read(ctx, func(value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, value, labels...)
	})
	if err != nil {
		out <- prometheus.NewInvalidMetric(g.desc, err)
	}
}

// registerOperatorMetrics registers the gauges that tell an operator why work stands still.
func (s *Server) registerOperatorMetrics() {
	register := func(name, help string, read func(context.Context, sampler) error, labels ...string) {
		s.metrics.registry.MustRegister(scrapedGauge{prometheus.NewDesc(name, help, labels, nil), read})
	}
	register("assize_pause", "1 for each pause in force.", s.samplePauses, "id", "scope", "set_by", "reason")
	register("assize_oldest_wait_seconds", "The longest current wait of a run, by cause.", s.sampleWaits, "cause")
	register("assize_agents_online", "Agents that take the runs of a pool.",
		s.samplePools(func(p postgres.PoolLoad) int { return p.Online }), "organisation", "pool")
	register("assize_agent_queue", "Runs that are queued for a pool.",
		s.samplePools(func(p postgres.PoolLoad) int { return p.Queued }), "organisation", "pool")
	register("assize_recent_failed_applies", "Applies that failed in the last hour.", sampleCount(s.store.RecentFailedApplies))
	register("assize_surviving_states", "Stacks with a state that is newer than the restored database.", sampleCount(s.store.UndecidedStacks))
	register("assize_disk_free_ratio", "The free share of the fullest disk that this replica writes to.", s.sampleDisk)
}

func (s *Server) samplePauses(ctx context.Context, sample sampler) error {
	pauses, err := s.store.Pauses(ctx)
	for _, p := range pauses {
		sample(1, p.ID, wait.PauseScope(p), p.SetBy, p.Reason)
	}
	return err
}

func (s *Server) sampleWaits(ctx context.Context, sample sampler) error {
	oldest, err := s.store.OldestWaits(ctx)
	for cause, waited := range oldest {
		sample(waited.Seconds(), string(cause))
	}
	return err
}

func (s *Server) samplePools(count func(postgres.PoolLoad) int) func(context.Context, sampler) error {
	return func(ctx context.Context, sample sampler) error {
		pools, err := s.store.PoolLoads(ctx)
		for _, p := range pools {
			sample(float64(count(p)), p.Organisation, p.Name)
		}
		return err
	}
}

func sampleCount(count func(context.Context) (int, error)) func(context.Context, sampler) error {
	return func(ctx context.Context, sample sampler) error {
		n, err := count(ctx)
		if err == nil {
			sample(float64(n))
		}
		return err
	}
}

func (s *Server) sampleDisk(_ context.Context, sample sampler) error {
	free := 1.0
	for _, dir := range append(s.storageDirs(), SandboxDir(s.settings.Data)) {
		disk, err := machine.StatDisk(dir)
		if err != nil {
			return err
		}
		if disk.Size > 0 {
			free = min(free, float64(disk.Free)/float64(disk.Size))
		}
	}
	sample(free)
	return nil
}
