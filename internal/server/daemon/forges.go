package daemon

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/webhook"
	"github.com/assize-iac/assize/internal/support/retry"
)

// startForges starts the periodic sync, and returns forges that are reached through outbound.
func (s *Server) startForges(ctx context.Context, outbound http.RoundTripper) *control.Forges {
	took := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "assize_forge_request_seconds", Help: "Duration of requests to forge APIs."}, []string{"method", "code"})
	left := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "assize_forge_rate_limit_remaining", Help: "Requests left, as last reported by a forge."}, []string{"forge"})
	sent := prometheus.NewCounter(prometheus.CounterOpts{Name: "assize_forge_requests_total", Help: "Requests to forge APIs."})
	failed := prometheus.NewCounter(prometheus.CounterOpts{Name: "assize_forge_errors_total", Help: "Requests that a forge refused, failed or did not answer."})
	s.metrics.registry.MustRegister(took, left, sent, failed)
	s.working.Go(func() {
		for ; ctx.Err() == nil; retry.Sleep(ctx, time.Hour) {
			if err := s.control.MaintainForges(ctx); err != nil && ctx.Err() == nil {
				s.log.Warn("cannot queue forge syncs", "error", err)
			}
		}
	})
	return &control.Forges{Find: kinds.Find, Outbound: outbound, Transport: func(c forge.Connection) http.RoundTripper {
		measured := promhttp.InstrumentRoundTripperDuration(took, promhttp.RoundTripperFunc(func(r *http.Request) (*http.Response, error) {
			res, err := outbound.RoundTrip(r)
			sent.Inc()
			if err != nil || isForgeFailure(res.StatusCode) {
				failed.Inc()
			}
			if err == nil && c.Sealed != nil { // a connection that has not been saved gets no metric series
				if n, err := strconv.Atoi(cmp.Or(res.Header.Get("X-RateLimit-Remaining"), res.Header.Get("RateLimit-Remaining"))); err == nil {
					left.WithLabelValues(c.ID).Set(float64(n))
				}
			}
			return res, err
		}))
		return forgehttp.WriteGuard{Next: measured, URL: c.URL, Check: s.store.CheckResumed}
	}}
}

func (s *Server) forgeRoutes(mux *http.ServeMux) {
	received := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "assize_webhooks_total", Help: "Webhooks received from forges."}, []string{"result"})
	s.metrics.registry.MustRegister(received)
	receiver := &webhook.Receiver{Control: s.control, Store: s.store, Failed: s.logFailure, Count: func(result string) { received.WithLabelValues(result).Inc() }}
	receiver.Register(mux)
}

// isForgeFailure reports whether an HTTP status means that a request to the forge failed. Statuses that are ordinary
// answers, such as 404, do not count.
func isForgeFailure(status int) bool {
	return status >= 500 || status == http.StatusUnauthorized || status == http.StatusForbidden || status == http.StatusTooManyRequests
}
