// Package daemon runs the server process: settings, data directory, database startup,
// TLS, routing, monitoring and shutdown. See docs/operations/server.md.
package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

// A Server serves requests until it is stopped.
type Server struct {
	settings     Settings
	log          *slog.Logger
	adminFile    string    // "" when another replica has the token
	adminExpires time.Time // of the token in adminFile; zero: never
	signInLink   string    // secret of the one-time link; "" unless this start issued the token

	administrator identity.Principal
	forgeSetup    forgeSetup // outcome of the first attempt to connect the configured forge
	rejections    rejections
	searched      bool // the search for surviving states has run during the present pause

	cluster   *cluster.Cluster // nil with an external database
	store     *postgres.Store
	keys      *artifact.Ring
	artifacts *artifact.Store
	control   *control.Control
	health    *health
	metrics   *metrics
	tracer    *tracer

	listener net.Listener
	http     *http.Server
	ended    chan error // receives the listener's error
	stopWork func()     // stops taking new jobs
	working  sync.WaitGroup

	stopExecutor func(context.Context) // interrupts runs and waits for them
}

// Start starts a server and returns once it serves requests. On error it stops everything it
// started, but leaves the files that it created in the data directory.
func Start(ctx context.Context, settings Settings, log *slog.Logger) (_ *Server, err error) {
	if err := settings.Check(); err != nil {
		return nil, err
	}
	forgeRequest, err := settings.Forge.readRequest(settings.Organisation)
	if err != nil {
		return nil, err
	}
	log.Info("starting", "settings", settings)
	s := &Server{settings: settings, log: log, ended: make(chan error, 1)}
	defer func() {
		if err != nil {
			s.releaseResources()
		}
	}()
	if err := makeData(settings.Data); err != nil {
		return nil, err
	}
	if err := s.openStores(ctx); err != nil {
		return nil, err
	}
	if err := s.setUpAdministrator(ctx); err != nil {
		return nil, err
	}
	if err := s.holdOutdatedStacks(ctx); err != nil {
		return nil, err
	}
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.stopWork = stop
	if err := s.listenAndServe(ctx, working); err != nil {
		return nil, err
	}
	s.setUpForge(ctx, working, forgeRequest)
	return s, nil
}

// openStores opens the server's storage: the database, with this build's schema, and the artifacts.
func (s *Server) openStores(ctx context.Context) error {
	url, err := s.databaseURL(ctx)
	if err != nil {
		return err
	}
	if err := postgres.Migrate(ctx, url); err != nil {
		return err
	}
	if id := s.settings.RestoreID; id != "" {
		if err := postgres.PauseRestored(ctx, url, id); err != nil {
			return err
		}
	}
	if err := s.settings.ensureKey(); err != nil {
		return err
	}
	return s.connectStores(ctx, url)
}

// databaseURL returns the database's URL, starting a private one if needed.
func (s *Server) databaseURL(ctx context.Context) (url string, err error) {
	if s.settings.Database != "" {
		return s.settings.Database, nil
	}
	return s.startPrivateDatabase(ctx)
}

// connectStores opens a database that has the schema of this build, and the artifacts.
func (s *Server) connectStores(ctx context.Context, url string) (err error) {
	if s.store, err = postgres.Open(ctx, url); err != nil {
		return err
	}
	s.store.SetLogger(s.log)
	if s.keys, err = s.settings.loadKeys(ctx); err != nil {
		return err
	}
	if s.artifacts, err = createArtifacts(ctx, s.settings.artifactLocation(), s.keys); err != nil {
		return err
	}
	s.control = control.New(s.store, s.artifacts, s.keys)
	mail, err := s.settings.Mail.mailServer()
	if err != nil {
		return err
	}
	s.control.ConfigureMail(mail)
	if s.settings.ShortenOldIDs {
		if err := s.control.ShortenOldIDs(ctx); err != nil {
			return err
		}
	}
	s.health = &health{store: s.store, artifacts: s.artifacts}
	s.metrics = newMetrics(s.store, s.health, s.settings.Version)
	return nil
}

// startPrivateDatabase starts a private Postgres. A binary in a checkout finds the one that tools/build linked
// next to it.
func (s *Server) startPrivateDatabase(ctx context.Context) (url string, err error) {
	programs, err := cluster.Find()
	if err != nil {
		return "", err
	}
	if s.cluster, err = cluster.Start(ctx, programs, filepath.Join(s.settings.Data, dirPostgres)); err != nil {
		return "", err
	}
	return s.cluster.URL("postgres"), nil
}

// listenAndServe starts serving requests and running background jobs. The jobs stop when the context working ends.
func (s *Server) listenAndServe(ctx, working context.Context) error {
	tls, err := s.settings.tlsConfig(time.Now())
	if err != nil {
		return err
	}
	s.listener, err = net.Listen("tcp", s.settings.Listen)
	if err != nil {
		return problem.New(api.Unavailable, "cannot listen on %s: %w", s.settings.Listen, err).
			WithHint("is another server running? choose another address: --listen localhost:9443")
	}
	if s.tracer, err = newTracer(ctx, s.settings.Traces); err != nil {
		return err
	}
	idleTimeout := defaultPace().idleTimeout
	s.http = &http.Server{
		Handler: s.rootHandler(), TLSConfig: tls, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
		ConnState: s.rejections.observeConnection,
		// Idle clients must not hold connections. The body's deadline depends on its size: see pace.
		ReadHeaderTimeout: idleTimeout, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 64 << 10,
		HTTP2: &http.HTTP2Config{WriteByteTimeout: idleTimeout, SendPingTimeout: idleTimeout, PingTimeout: idleTimeout / 2},
	}
	s.startIssuer(working)
	if err := s.startRuns(working); err != nil {
		return err
	}
	s.runBackgroundJobs(working)
	go func() {
		if tls == nil {
			s.ended <- s.http.Serve(s.listener)
			return
		}
		s.ended <- s.http.ServeTLS(s.listener, "", "")
	}()
	return nil
}

// URL returns the server's URL, without a trailing slash.
func (s *Server) URL() string {
	if s.settings.PublicURL != "" {
		return s.settings.PublicURL
	}
	scheme := "https://"
	if s.settings.InsecureHTTP {
		scheme = "http://"
	}
	return scheme + s.Address()
}

// Address returns the host and port that the server listens on. If the configured port is 0, it is the one that
// the OS assigned.
func (s *Server) Address() string {
	host, _, err := net.SplitHostPort(s.settings.Listen)
	_, port, errPort := net.SplitHostPort(s.listener.Addr().String())
	if err != nil || errPort != nil {
		return s.listener.Addr().String()
	}
	return net.JoinHostPort(host, port)
}

// Wait blocks until ctx is done and returns nil, or until the server fails and returns the error.
func (s *Server) Wait(ctx context.Context) error {
	for ctx.Err() == nil {
		var ended <-chan struct{}
		if s.cluster != nil {
			ended = s.cluster.Ended()
		}
		select {
		case <-ctx.Done():
		case err := <-s.ended:
			return problem.New(api.Unavailable, "cannot accept connections: %w", err)
		case <-ended:
			if err := s.restartPostgres(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// Stop shuts a server down gracefully (docs/operations/server.md#shutdown): it reports not ready,
// interrupts runs, drains requests, then stops the jobs and the database. When ctx ends first,
// requests are cut off. A second call does nothing.
func (s *Server) Stop(ctx context.Context) error {
	if !s.health.markStopping() {
		return nil
	}
	retry.Sleep(ctx, s.settings.Drain)
	// Runs stop first, because their tools need the API to save state and unlock. Runs and requests share the grace
	// period, and its last part is reserved for requests.
	deadline := time.Now().Add(s.settings.Grace)
	runs, cancel := context.WithDeadline(ctx, deadline.Add(-min(s.settings.Grace/4, 5*time.Second)))
	defer cancel()
	s.stopExecutor(runs)
	ending, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	err := s.http.Shutdown(ending)
	if err != nil {
		err = problem.New(api.Limited, "shutdown aborted requests in progress: %w", errors.Join(err, s.http.Close()))
	}
	s.releaseResources()
	s.log.Info("stopped")
	return err
}

// releaseResources frees the resources that the server has acquired so far.
func (s *Server) releaseResources() {
	if s.stopWork != nil {
		s.stopWork()
		s.working.Wait()
	}
	if s.listener != nil {
		_ = s.listener.Close()
	}
	if s.tracer != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = s.tracer.close(ctx) // the trace collector may be gone
	}
	if s.store != nil {
		s.store.Close()
	}
	if s.artifacts != nil {
		_ = s.artifacts.Close()
	}
	if s.cluster != nil {
		s.cluster.Stop()
	}
}
