package pullrequest

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics count the work of an [Engine].
type Metrics struct {
	rollouts, commands *prometheus.CounterVec
	passes             *prometheus.HistogramVec
}

// RegisterMetrics returns the metrics of an engine with that store.
func RegisterMetrics(registry prometheus.Registerer, store Store) *Metrics {
	m := &Metrics{
		prometheus.NewCounterVec(prometheus.CounterOpts{Name: "assize_rollouts_total", Help: "Statuses that rollouts have entered."}, []string{"kind", "status"}),
		prometheus.NewCounterVec(prometheus.CounterOpts{Name: "assize_commands_total", Help: "Commands in pull request comments."}, []string{"verb", "accepted"}),
		prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "assize_reconcile_seconds", Help: "Time to reconcile a pull request or repository."}, []string{"result"}),
	}
	gauges := []*prometheus.Desc{
		prometheus.NewDesc("assize_pull_request_locks", "Stacks that pull requests hold.", nil, nil),
		prometheus.NewDesc("assize_drifted_stacks", "Repository stacks whose last drift check found changes.", nil, nil),
		prometheus.NewDesc("assize_reconcile_queue", "Reconciliations that wait for a replica.", nil, nil),
	}
	registry.MustRegister(m.rollouts, m.commands, m.passes, prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		locked, drifted, due, err := store.RolloutGauges(ctx)
		for i, n := range []int{locked, drifted, due} {
			if err != nil {
				out <- prometheus.NewInvalidMetric(gauges[i], err)
			} else {
				out <- prometheus.MustNewConstMetric(gauges[i], prometheus.GaugeValue, float64(n))
			}
		}
	}))
	return m
}
