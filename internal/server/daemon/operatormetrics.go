package daemon

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/assize-iac/assize/internal/run/wait"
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
}

func (s *Server) samplePauses(ctx context.Context, sample sampler) error {
	pauses, err := s.store.Pauses(ctx)
	for _, p := range pauses {
		sample(1, p.ID, wait.PauseScope(p), p.SetBy, p.Reason)
	}
	return err
}
