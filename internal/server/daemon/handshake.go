package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A forge that rejects the server's certificate never sends its request, and Gitea's API does not report the failure.
// So the server notes who aborts a TLS handshake, and compares those addresses with the addresses of its forges.
// Any program on the forge's host has that address too, so where the forge can send a test event, a rejection counts only
// if another one follows that event.

const (
	rejectionsInterval = 2 * time.Second  // limits how often addresses are compared, because any client can abort a TLS handshake
	probeWait          = 8 * time.Second  // for the forge to send a test event
	probeInterval      = 30 * time.Second // between two test events that one forge is asked for
	rejectionsMax      = 1000             // addresses in one interval
)

// rejections holds the addresses of the clients that have recently aborted a handshake.
type rejections struct {
	mu    sync.Mutex
	peers []netip.Addr

	probed map[string]time.Time // by connection ID, when a test event was last asked for; only recordRejections uses it
}

// observeConnection is an [http.Server.ConnState] function.
func (r *rejections) observeConnection(conn net.Conn, state http.ConnState) {
	secure, ok := conn.(*tls.Conn)
	// On a closed connection, Handshake only returns the result of the earlier handshake.
	if !ok || state != http.StateClosed || !isRejection(secure.Handshake()) {
		return
	}
	peer := parseIP(conn.RemoteAddr().String())
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.peers) < rejectionsMax && !slices.Contains(r.peers, peer) {
		r.peers = append(r.peers, peer)
	}
}

// isRejection reports whether a handshake has ended with an alert, and not merely with a closed connection as after a probe.
// OpenSSL sends its alert unencrypted, which crypto/tls reports as a local error.
func isRejection(err error) bool {
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && (failure.Op == "remote error" || failure.Op == "local error")
}

func (r *rejections) takePeers() []netip.Addr {
	r.mu.Lock()
	defer r.mu.Unlock()
	peers := r.peers
	r.peers = nil
	return peers
}

// recordRejections stores a failure for each forge from whose address a handshake was aborted.
func (s *Server) recordRejections(ctx context.Context) error {
	peers := s.rejections.takePeers()
	if len(peers) == 0 {
		return nil
	}
	forges, err := s.store.FindConnections(ctx, postgres.ConnectionFilter{All: true})
	for _, f := range forges {
		if hasAddress(ctx, f, peers) {
			err = errors.Join(err, s.recordRejection(ctx, f))
		}
	}
	return err
}

func (s *Server) recordRejection(ctx context.Context, f forge.Connection) error {
	since := time.Since(s.rejections.probed[f.ID])
	if since < probeWait {
		return s.store.MarkWebhookFailure(ctx, f.ID, forge.RejectedCertificate)
	}
	if since < probeInterval {
		return nil
	}
	canProbe, err := s.control.ProbeWebhook(ctx, f.ID)
	if err != nil {
		return err
	}
	if !canProbe {
		return s.store.MarkWebhookFailure(ctx, f.ID, forge.RejectedCertificate)
	}
	if s.rejections.probed == nil {
		s.rejections.probed = map[string]time.Time{}
	}
	s.rejections.probed[f.ID] = time.Now()
	return nil
}

// hasAddress reports whether a forge's host name resolves to one of the addresses. All loopback addresses count as one.
func hasAddress(ctx context.Context, f forge.Connection, peers []netip.Addr) bool {
	u, err := url.Parse(f.URL)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname()) // a name that does not resolve matches nothing
	for _, address := range addresses {
		if slices.Contains(peers, address.Unmap()) || address.IsLoopback() && slices.ContainsFunc(peers, netip.Addr.IsLoopback) {
			return true
		}
	}
	return false
}
