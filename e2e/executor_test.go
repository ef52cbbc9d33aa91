//go:build e2e

package e2e

import (
	"bytes"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// An executorServer is one server behind a proxy that can lose responses.
type executorServer struct {
	*deployment
	target executortest.Target
	stop   func()
	lose   atomic.Pointer[string] // drops the next response that contains this text
}

// newExecutorServer prepares a server; restart starts it.
func newExecutorServer(t *testing.T) *executorServer {
	s := &executorServer{deployment: &deployment{t: t, dir: t.TempDir(), env: testEnvironment(t, tofu)}, stop: func() {}}
	s.addresses[0] = s.freeAddress()
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.addresses[0]})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy.ModifyResponse = func(res *http.Response) error {
		text := s.lose.Load()
		if text == nil {
			return nil
		}
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		res.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte(*text)) && s.lose.CompareAndSwap(text, nil) {
			return io.ErrUnexpectedEOF
		}
		return err
	}
	front := httptest.NewTLSServer(proxy)
	t.Cleanup(front.Close)
	s.host, s.client = front.Listener.Addr().String(), front.Client()
	s.setenv("HOME="+s.dir, "DATABASE_URL="+postgrestest.Empty(t), "ASSIZE_SERVER_URL="+front.URL,
		"ASSIZE_ARTIFACTS="+t.TempDir(), "ASSIZE_ARTIFACT_KEY="+s.run(*assize, "server", "keygen"),
		"ASSIZE_TOOL_MIRROR="+front.URL, "ASSIZE_PROVIDER_MIRROR="+installedPath(t, "../.bin/e2e/providers"),
		"SSL_CERT_FILE="+s.writeFile("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}))))
	return s
}

// restart kills the server and starts it with extra arguments.
func (s *executorServer) restart(args ...string) {
	s.stop()
	s.stop = s.start(*assize, append([]string{"server", "--data", filepath.Join(s.dir, "server"), "--listen", s.addresses[0],
		"--insecure-http", "--trusted-proxies", "127.0.0.1", "--public-url", "https://" + s.host}, args...)...)
	s.await("the server", func() bool {
		status, _ := s.request("GET", "https://"+s.host+"/readyz", "", "")
		return status == http.StatusOK
	})
	s.token = strings.TrimSpace(s.readFile(filepath.Join(s.dir, "server/admin-token")))
	s.setenv("ASSIZE_API_KEY=" + s.token)
	var err error
	s.target.Client, err = client.New(client.Server{URL: "https://" + s.host, Token: s.token, CA: filepath.Join(s.dir, "ca.pem")})
	s.check(err)
}

// useSandboxes sets the contract's hooks for the local sandboxes of a data directory.
// The response that starts a runner contains marker.
func (s *executorServer) useSandboxes(data, marker string) {
	data = filepath.Join(s.dir, data)
	s.t.Cleanup(func() { s.check(daemontest.DeleteSandboxes(data)) })
	boxes := sandbox.New(sandbox.Options{Dir: daemon.SandboxDir(data)})
	s.target.LoseCreate = func(*testing.T) func() bool {
		s.lose.Store(&marker)
		return func() bool { return s.lose.Load() == nil }
	}
	s.target.Kill = func(t *testing.T, a v1.Attempt) {
		if status, err := boxes.Inspect(t.Context(), a.ID); status.PID <= 0 || syscall.Kill(status.PID, syscall.SIGKILL) != nil {
			t.Fatalf("cannot kill the sandbox: %+v, %v", status, err)
		}
	}
	s.target.Leftovers = func(t *testing.T) []string {
		names, err := boxes.List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return names
	}
}

func TestLocalExecutor(t *testing.T) {
	t.Parallel()
	s := newExecutorServer(t)
	s.useSandboxes("server", `"stack_id"`) // the manifest: creating a local sandbox is not a request
	s.restart()
	s.target.ShortenTimeout = func(*testing.T) { s.restart("--run-timeout", "3s") }
	executortest.Contract(t, s.target)
}
