package daemon

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A health holds the status of the server's dependencies.
type health struct {
	store     *postgres.Store
	artifacts *artifact.Store

	stopping atomic.Bool

	mu     sync.Mutex // held while probing the artifact store
	probed time.Time  // time of the last probe
	kept   error      // result of the last probe of the artifact store
}

// probeEvery is the interval between test writes to the artifact store.
const probeEvery = 30 * time.Second

// serveLiveness serves the liveness check. It checks no dependency, since restarting the process would not
// fix a database.
func (h *health) serveLiveness(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, "ok\n")
}

// serveReadiness serves the readiness check. It reveals only which component is unhealthy.
func (h *health) serveReadiness(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), 10*time.Second)
	defer cancel()
	parts := map[string]string{"server": "ok", "database": statusWord(h.store.Ready(ctx)), "artifacts": statusWord(h.checkArtifactStore(ctx))}
	if h.stopping.Load() {
		parts["server"] = "stopping"
	}
	status := http.StatusOK
	for _, partStatus := range parts {
		if partStatus != "ok" {
			status = http.StatusServiceUnavailable
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(parts) // the client has disconnected
}

func statusWord(err error) string {
	if err != nil {
		return "unavailable"
	}
	return "ok"
}

// markStopping permanently marks the server not ready, and reports whether this is the first call.
func (h *health) markStopping() bool { return !h.stopping.Swap(true) }

// checkArtifactStore returns an error unless a test artifact can be written and read back. A success is cached for
// probeEvery.
func (h *health) checkArtifactStore(ctx context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.kept != nil || time.Since(h.probed) > probeEvery {
		h.kept = probeArtifactStore(ctx, h.artifacts)
		h.probed = time.Now()
	}
	return h.kept
}

// probeArtifactStore writes, reads and removes a unique artifact.
func probeArtifactStore(ctx context.Context, artifacts *artifact.Store) error {
	name, _, err := artifacts.Add(ctx, artifact.KindProbe, "server", strings.NewReader(rand.Text()))
	if err != nil {
		return err
	}
	r, err := artifacts.Open(ctx, name)
	if err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, r); err != nil {
		return err
	}
	if err := r.Close(); err != nil {
		return err
	}
	return artifacts.Delete(ctx, name)
}
