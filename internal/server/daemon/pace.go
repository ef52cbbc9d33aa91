package daemon

import (
	"errors"
	"io"
	"net/http"
	"time"
)

// A pace is a client's minimum transfer rate (docs/operations/server.md#timeouts). An idle client
// is disconnected after idleTimeout. The total wait for a body is idleTimeout plus one second per minRate
// bytes.
type pace struct {
	idleTimeout time.Duration
	minRate     int64
}

// defaultPace lets 300 MB take hours on a slow link, but disconnects a client that sends one byte a second after
// 30 seconds.
func defaultPace() pace { return pace{idleTimeout: 30 * time.Second, minRate: 16 << 10} }

// chunk is the number of response bytes that a client must read within idleTimeout.
const chunk = 64 << 10

// limitSlowClients lets no client hold a request open by being slow.
func (p pace) limitSlowClients(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := http.NewResponseController(w)
		b := &pacedBody{ReadCloser: r.Body, pace: p, control: c}
		r.Body = b
		next.ServeHTTP(&pacedWriter{ResponseWriter: w, pace: p, control: c}, r)
		if !b.ended {
			// net/http still reads the rest of the request body, up to a limit, so give that read a deadline.
			_ = c.SetReadDeadline(time.Now().Add(p.idleTimeout / 6))
		}
	})
}

// A pacedBody is a request body with a minimum transfer rate.
type pacedBody struct {
	io.ReadCloser
	pace    pace
	control *http.ResponseController
	waited  time.Duration // time spent waiting for the client, not for the handler
	read    int64
	ended   bool
}

func (b *pacedBody) Read(p []byte) (int, error) {
	begin := time.Now()
	left := b.pace.idleTimeout + time.Duration(b.read/b.pace.minRate)*time.Second - b.waited
	// The error is ignored, because setting a deadline fails only in handler tests.
	_ = b.control.SetReadDeadline(begin.Add(left))
	n, err := b.ReadCloser.Read(p)
	// Clear the deadline between reads, or it would expire and close the connection while the handler is busy.
	_ = b.control.SetReadDeadline(time.Time{})
	b.read += int64(n)
	b.waited += time.Since(begin)
	b.ended = errors.Is(err, io.EOF)
	return n, err
}

// A pacedWriter is a response writer that enforces a minimum transfer rate.
type pacedWriter struct {
	http.ResponseWriter
	pace    pace
	control *http.ResponseController
}

func (w *pacedWriter) Write(p []byte) (written int, err error) {
	for len(p) > 0 && err == nil {
		n := min(len(p), chunk)
		_ = w.control.SetWriteDeadline(time.Now().Add(w.pace.idleTimeout))
		n, err = w.ResponseWriter.Write(p[:n])
		written, p = written+n, p[n:]
	}
	return written, err
}

// Unwrap is for http.ResponseController.
func (w *pacedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
