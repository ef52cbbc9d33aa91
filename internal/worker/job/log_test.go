//go:build integration

package job

import (
	"bytes"
	"crypto/sha256"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/tofu/stateguard"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestLargeLogSurvivesOutage(t *testing.T) {
	up, got, want := make(chan struct{}), sha256.New(), sha256.New()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-up:
			io.CopyN(got, r.Body, attempt.LogChunkMax)
		default:
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()
	address, _ := url.Parse(server.URL)
	log, err := newLog(t.TempDir(), &client{http: server.Client(), url: address, deadline: time.Now().Add(time.Hour)})
	testkit.Must(t, err)
	redacted := redact.New([]string{"canary"}).Writer(log)
	w := io.MultiWriter(want, &stateguard.Guard{To: redacted})
	for i := range byte(50) {
		w.Write(append(bytes.Repeat([]byte{'Z' + i}, 1<<20), '\n'))
	}
	close(up)
	testkit.Must(t, redacted.Close())
	testkit.Must(t, log.Close())
	if !bytes.Equal(got.Sum(nil), want.Sum(nil)) {
		t.Error("the server received other bytes than were written")
	}
}
