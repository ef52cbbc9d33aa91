package commits

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// A relay proxies a Git remote at a secret loopback address. Git fetches from that address, so its requests follow the
// server's network rules and it never sees the forge's credentials.
type relay struct {
	address string
	server  *http.Server
	failure atomic.Pointer[error] // the error of the last failed request, which is clearer than Git's message
}

// startRelay returns a relay whose requests end with ctx.
func (all *Mirrors) startRelay(ctx context.Context, remote forge.Remote) (*relay, error) {
	target, err := url.Parse(remote.URL)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	secret := "/" + rand.Text()
	r := &relay{address: "http://" + listener.Addr().String() + secret}
	proxy := &httputil.ReverseProxy{
		Transport: all.Outbound,
		ErrorLog:  slog.NewLogLogger(all.Log.Handler(), slog.LevelWarn),
		Rewrite: func(request *httputil.ProxyRequest) {
			request.SetURL(target)
			if remote.Authorization != "" {
				request.Out.Header.Set("Authorization", remote.Authorization)
			}
		},
		ModifyResponse: func(response *http.Response) error {
			if response.StatusCode != http.StatusOK {
				r.failure.Store(new(forgehttp.FetchError(remote.URL, response.StatusCode)))
			}
			response.Body = http.MaxBytesReader(nil, response.Body, forgehttp.FetchMax)
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			all.Log.Warn("cannot reach a Git server", "url", remote.URL, "error", err)
			r.failure.Store(new(forgehttp.Unreachable(target.Host, err)))
			w.WriteHeader(http.StatusBadGateway)
		},
	}
	r.server = &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.StripPrefix(secret, proxy),
		BaseContext: func(net.Listener) context.Context { return ctx }}
	go func() { _ = r.server.Serve(listener) }() // if the relay fails, the Git command reports the error
	return r, nil
}

func (r *relay) stop() { _ = r.server.Close() }
