package daemon

import (
	"context"
	"net/http"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// tracer creates a span per request if tracing is enabled. It uses no global state, so servers in one process are
// independent.
type tracer struct {
	trace.Tracer
	close func(context.Context) error
}

// newTracer sends spans to the collector at this URL; "" means none. The OpenTelemetry library
// reads other settings, such as headers, from its environment variables.
func newTracer(ctx context.Context, collector string) (*tracer, error) {
	if collector == "" {
		return &tracer{Tracer: noop.NewTracerProvider().Tracer(""), close: func(context.Context) error { return nil }}, nil
	}
	exporter, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(strings.TrimRight(collector, "/")+"/v1/traces"))
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot configure trace export: %w", err).WithHint("OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4318")
	}
	provider := sdktrace.NewTracerProvider(sdktrace.WithBatcher(exporter),
		sdktrace.WithResource(resource.NewSchemaless(attribute.String("service.name", "assize"))))
	return &tracer{Tracer: provider.Tracer("github.com/assize-iac/assize"), close: provider.Shutdown}, nil
}

// beginSpan begins the span of a request, as part of the client's trace if it has one.
func (t *tracer) beginSpan(r *http.Request) (context.Context, trace.Span) {
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	return t.Start(ctx, "request", trace.WithSpanKind(trace.SpanKindServer))
}

// endSpan ends a span with only the attributes that the log also has (docs/operations/server.md#monitoring).
func (t *tracer) endSpan(span trace.Span, r *http.Request, status int) {
	span.SetName(methodLabel(r) + " " + routePattern(r))
	span.SetAttributes(attribute.String("http.request.method", methodLabel(r)), attribute.String("http.route", routePattern(r)),
		attribute.Int("http.response.status_code", status), attribute.String("assize.request_id", requestIDOf(r)))
	if status >= http.StatusInternalServerError {
		span.SetStatus(codes.Error, "")
	}
	span.End()
}
