package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// observeRequests gives each request an ID and a span, logs and counts it, and converts panics to error
// responses.
func (s *Server) observeRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		begin := time.Now()
		id := requestID(r)
		w.Header().Set("X-Request-Id", id)
		seen := &responseRecorder{ResponseWriter: w}
		body := &countingReader{ReadCloser: r.Body}
		r.Body = body
		ctx, span := s.tracer.beginSpan(r)
		r = r.WithContext(context.WithValue(ctx, idKey{}, id))
		s.metrics.running.Inc()
		defer func() {
			caught := recover()
			abort := caught == http.ErrAbortHandler || caught != nil && seen.begun
			if caught != nil {
				s.handlePanic(seen, r, caught)
			}
			took := time.Since(begin)
			s.logRequest(seen, r, body.bytes, took)
			s.metrics.countRequest(r, seen.statusCode(), body.bytes, took)
			s.metrics.running.Dec()
			s.tracer.endSpan(span, r, seen.statusCode())
			if abort {
				panic(http.ErrAbortHandler) // abort the connection, so that a partial response does not look complete
			}
		}()
		next.ServeHTTP(seen, r)
	})
}

// handlePanic responds to a request whose handler panicked, if nothing was sent yet. A panic value may
// contain anything, so only runtime errors are logged.
func (s *Server) handlePanic(w *responseRecorder, r *http.Request, caught any) {
	if caught == http.ErrAbortHandler {
		w.cut = true
		return
	}
	description := fmt.Sprintf("%T", caught)
	var known runtime.Error
	if err, ok := caught.(error); ok && errors.As(err, &known) {
		description = known.Error()
	}
	s.log.LogAttrs(r.Context(), slog.LevelError, "panic", slog.String("id", requestIDOf(r)), slog.String("panic", description), slog.String("stack", string(debug.Stack())))
	if w.begun {
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusInternalServerError)
	fmt.Fprintf(w, `{"errors":[{"status":"500","title":%q,"detail":"internal server error; see the server log for request %s"}]}`+"\n", api.Internal, requestIDOf(r))
}

// logRequest logs one line about a request. The line omits the query, the headers, the body, and any part of the path
// that could be a secret (docs/operations/server.md#logs).
func (s *Server) logRequest(w *responseRecorder, r *http.Request, received int64, took time.Duration) {
	attrs := []slog.Attr{
		slog.String("id", requestIDOf(r)), slog.String("method", methodLabel(r)), slog.String("path", shownPath(r)), slog.Int("status", w.statusCode()),
		slog.Int64("received", received), slog.Int64("sent", w.sent), slog.Duration("took", took), slog.String("from", s.settings.clientIP(r).String()),
	}
	if w.cut {
		attrs = append(attrs, slog.Bool("cut", true))
	}
	severity := slog.LevelInfo
	if strings.HasPrefix(r.URL.Path, "/runner/") && w.statusCode() < http.StatusBadRequest {
		severity = slog.LevelDebug // heartbeats and log chunks would flood the log
	}
	s.log.LogAttrs(r.Context(), severity, "request", attrs...)
	for _, text := range w.Header().Values("Warning") {
		s.log.WarnContext(r.Context(), "request warning", "id", requestIDOf(r), "path", shownPath(r), "warning", strings.Trim(strings.TrimPrefix(text, "299 - "), `"`))
	}
}

// routePattern returns the pattern that a request has matched, or "" if none.
func routePattern(r *http.Request) string {
	_, path, ok := strings.Cut(r.Pattern, " ")
	if !ok {
		path = r.Pattern
	}
	return path
}

// methodLabel returns the request's method if it is a known one, since clients can send anything.
func methodLabel(r *http.Request) string {
	switch r.Method {
	case "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "LOCK", "UNLOCK":
		return r.Method
	}
	return "OTHER"
}

// secretName matches the route wildcards whose values are credentials.
var secretName = lazy.Regexp(`\{(secret|ticket)(\.\.\.)?\}`)

// shownPath returns a path without secrets. A path that matched no route may contain anything.
func shownPath(r *http.Request) string {
	pattern := routePattern(r)
	switch {
	case pattern == "" || strings.HasSuffix(pattern, "/") && pattern != r.URL.Path:
		return pattern + "?"
	case secretName().MatchString(pattern):
		return pattern
	}
	return r.URL.Path
}

// errorAttr returns the log attributes of an error, including its causes.
func errorAttr(r *http.Request, err error) []slog.Attr {
	attrs := []slog.Attr{slog.String("id", requestIDOf(r)), slog.String("code", string(problem.Code(err))), slog.String("error", err.Error())}
	var p *problem.Error
	if errors.As(err, &p) && p.Cause != nil && (p.Code == api.Internal || p.Code == api.Unavailable) {
		attrs = append(attrs, slog.String("cause", p.Cause.Error()))
	}
	return attrs
}

// logLevel returns an error's log level, which is low for client errors.
func logLevel(code api.Code) slog.Level {
	switch code {
	case api.Internal:
		return slog.LevelError
	case api.Unavailable, api.Limited:
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

type idKey struct{}

// requestIDOf returns a request's ID.
func requestIDOf(r *http.Request) string {
	text, _ := r.Context().Value(idKey{}).(string)
	return text
}

var goodID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9A-Za-z_.-]{8,64}$`) })

// requestID returns the ID that a proxy supplied, or a new one.
func requestID(r *http.Request) string {
	if given := r.Header.Get("X-Request-Id"); goodID().MatchString(given) {
		return given
	}
	return rand.Text()
}

// A responseRecorder records the response that was sent.
type responseRecorder struct {
	http.ResponseWriter
	status int
	sent   int64
	begun  bool
	cut    bool
}

func (a *responseRecorder) WriteHeader(status int) {
	if !a.begun && status >= 200 {
		a.status, a.begun = status, true
	}
	a.ResponseWriter.WriteHeader(status)
}

func (a *responseRecorder) Write(p []byte) (int, error) {
	if !a.begun {
		a.status, a.begun = http.StatusOK, true
	}
	n, err := a.ResponseWriter.Write(p)
	a.sent += int64(n)
	return n, err
}

// Unwrap is for http.ResponseController.
func (a *responseRecorder) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func (a *responseRecorder) statusCode() int {
	if !a.begun {
		return http.StatusOK
	}
	return a.status
}

// countingReader counts the bytes read from a body.
type countingReader struct {
	io.ReadCloser
	bytes int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.bytes += int64(n)
	return n, err
}
