//go:build integration

package daemon_test

import (
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestMain points servers at the Postgres that is linked into .bin.
func TestMain(m *testing.M) {
	linked, err := tooltest.Join("postgres")
	if err == nil && os.Getenv("ASSIZE_POSTGRES_BIN") == "" {
		if _, err := os.Stat(linked); err == nil {
			os.Setenv("ASSIZE_POSTGRES_BIN", linked)
		}
	}
	os.Exit(m.Run())
}

// httpGet returns the server's response to a GET.
func httpGet(t *testing.T, s *daemontest.Server, path, token string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), "GET", s.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := s.Client(t).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res.StatusCode, string(body)
}

// TestServer checks that a server serves TLS, accepts the administrator's token, and restricts access
// to its secrets.
func TestServer(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	for _, c := range []struct {
		path, token string
		status      int
		want        string
	}{
		{"/healthz", "", 200, "ok"},
		{"/readyz", "", 200, `"database":"ok"`},
		{"/.well-known/terraform.json", "", 200, `"tfe.v2"`},
		{"/api/v2/organizations", "", 401, "unauthenticated"},
		{"/api/registry/v1/modules/default/network/aws/versions", "", 401, "unauthenticated"},
		{"/api/registry/v1/modules/default/network/aws/versions", s.Token, 404, "not_found"},
		{"/api/v2/organizations/default", s.Token, 200, `"id":"default"`},
		{"/nothing", s.Token, 404, "not_found"},
	} {
		if status, body := httpGet(t, s, c.path, c.token); status != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%s: %d %s, want %d and %s", c.path, status, body, c.status, c.want)
		}
	}
	for file, mode := range map[string]os.FileMode{"ca.pem": 0o644, "ca-key.pem": 0o600, "admin-token": 0o600} {
		if info, err := os.Stat(filepath.Join(s.Data, file)); err != nil || info.Mode() != mode {
			t.Errorf("%s: %v %v, want %v", file, info, err, mode)
		}
	}
}

// TestTwoReplicas checks that two servers on one database agree, and that only the first creates an
// admin token.
func TestTwoReplicas(t *testing.T) {
	t.Parallel()
	one := daemontest.Start(t, daemontest.Options{})
	data := t.TempDir()
	two := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) {
		s.Database, s.Artifacts, s.ArtifactKey = one.Database, filepath.Join(one.Data, "artifacts"), one.ArtifactKey
		s.Data = data
		if err := os.WriteFile(filepath.Join(data, "admin-token"), []byte("assize_u_something_else\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}})
	if two.Token != "assize_u_something_else" {
		t.Error("the second replica made a token of its own")
	}
	if status, body := httpGet(t, two, "/api/v2/organizations/default", one.Token); status != 200 {
		t.Errorf("%d %s", status, body)
	}
}

// TestOtherDatabase checks that a server refuses to start on another database's artifacts, which it
// would sweep.
func TestOtherDatabase(t *testing.T) {
	t.Parallel()
	one := daemontest.Start(t, daemontest.Options{})
	s := daemon.Defaults(func(string) string { return "" })
	s.Data, s.Listen, s.Database = t.TempDir(), "localhost:0", postgrestest.URL(t)
	s.Artifacts, s.ArtifactKey = filepath.Join(one.Data, "artifacts"), one.ArtifactKey
	if _, err := daemon.Start(t.Context(), s, slog.New(slog.DiscardHandler)); problem.Code(err) != api.Refused || !strings.Contains(err.Error(), "another database") {
		t.Errorf("%v", err)
	}
}
