package daemon

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// observeRuns registers the metrics of runs, and returns the function that records a
// finished attempt. A run's attempts share a trace whose ID is the run's.
func (s *Server) observeRuns() func(postgres.Attempt) {
	histogram := func(name, help string) *prometheus.HistogramVec {
		return prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: prometheus.ExponentialBuckets(0.125, 4, 9)}, []string{"phase"})
	}
	queued := histogram("assize_attempt_queue_seconds", "Time that attempts waited for a sandbox.")
	took := histogram("assize_attempt_seconds", "Time that attempts held a sandbox.")
	runs := prometheus.NewDesc("assize_runs", "Unfinished runs across all replicas.", []string{"status"}, nil)
	s.metrics.registry.MustRegister(queued, took, prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		counts, err := s.store.RunCounts(ctx)
		if err != nil {
			out <- prometheus.NewInvalidMetric(runs, err)
			return
		}
		for _, stage := range slices.DeleteFunc(run.Stages(), run.Stage.Final) {
			out <- prometheus.MustNewConstMetric(runs, prometheus.GaugeValue, float64(counts[stage]), string(stage))
		}
	}))
	return func(a postgres.Attempt) {
		queued.WithLabelValues(string(a.Phase)).Observe(a.Started.Sub(a.Queued).Seconds())
		took.WithLabelValues(string(a.Phase)).Observe(time.Since(a.Started).Seconds())
		id, _ := trace.TraceIDFromHex(strings.TrimPrefix(a.Run, "run_")) // the attempt of a deleted run gets a random trace ID
		ctx := trace.ContextWithSpanContext(context.Background(), trace.NewSpanContext(trace.SpanContextConfig{TraceID: id}))
		_, span := s.tracer.Start(ctx, "attempt "+string(a.Phase), trace.WithTimestamp(a.Started),
			trace.WithAttributes(attribute.String("assize.run", a.Run), attribute.String("assize.attempt", a.ID)))
		span.End()
	}
}
