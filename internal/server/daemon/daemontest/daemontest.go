// Package daemontest starts a complete TLS server for a test, with its own database
// and data directory.
package daemontest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// Options override the server's defaults.
type Options struct {
	Settings func(*daemon.Settings) // changes them before the start; may be nil
	Log      *slog.Logger           // nil discards the log
}

// A Server runs until the test ends.
type Server struct {
	*daemon.Server
	URL          string // such as https://localhost:41234
	Host         string // such as localhost:41234, as a cloud block names it
	CA           string // path of the certificate authority: SSL_CERT_FILE
	Token        string // of the administrator, who owns Organisation
	Organisation string
	Data         string // directory
	Database     string // URL
	ArtifactKey  string
}

// Start starts a server.
func Start(t testing.TB, o Options) *Server {
	t.Helper()
	data := t.TempDir()
	s := daemon.Defaults(func(string) string { return "" })
	s.Data, s.Listen, s.Database = data, "localhost:0", postgrestest.URL(t)
	s.Artifacts, s.ArtifactKey = filepath.Join(data, "artifacts"), artifact.NewKey()
	s.Grace = 10 * time.Second
	mirror := httptest.NewServer(http.NotFoundHandler()) // tests must not download releases
	t.Cleanup(mirror.Close)
	s.Runs.ToolMirror = mirror.URL
	if o.Settings != nil {
		o.Settings(&s)
	}
	log := o.Log
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	running, err := daemon.Start(t.Context(), s, log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(running.Stop(context.Background()), DeleteSandboxes(s.Data)); err != nil {
			t.Error(err)
		}
	})
	token, err := os.ReadFile(filepath.Join(s.Data, "admin-token"))
	if err != nil {
		t.Fatal(err)
	}
	return &Server{Server: running, URL: running.URL(), Host: running.Address(), CA: filepath.Join(s.Data, "ca.pem"),
		Token: strings.TrimSpace(string(token)), Organisation: s.Organisation, Data: s.Data,
		Database: s.Database, ArtifactKey: s.ArtifactKey}
}

// DeleteSandboxes ends a server's sandboxes, which outlive it.
func DeleteSandboxes(data string) error {
	sandboxes := sandbox.New(sandbox.Options{Dir: daemon.SandboxDir(data)})
	names, err := sandboxes.List(context.Background())
	for _, name := range names {
		err = errors.Join(err, sandboxes.Delete(context.Background(), name))
	}
	return err
}

// Client trusts the server's authority, and follows no redirect.
func (s *Server) Client(t testing.TB) *http.Client {
	t.Helper()
	pem, err := os.ReadFile(s.CA)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &http.Client{
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
