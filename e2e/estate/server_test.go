//go:build e2e

package estate

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	apiclient "github.com/assize-iac/assize/api/client"
)

// A server is a running assize server, whose sandboxes have the providers.
type server struct {
	*apiclient.Client
	env       []string // logs the CLI in
	authority []byte
}

// startServer lets the server and its runs reach only some addresses on loopback.
func startServer(t *testing.T, s shell, addresses ...string) *server {
	registries := []string{installedPath(t, "e2e/providers/registry.opentofu.org"), installedPath(t, "e2e/external-provider/registry.opentofu.org")}
	return startServerWith(t, s, registries, addresses...)
}

// startServerWith is [startServer] with a provider mirror that combines the directories of some registries.
func startServerWith(t *testing.T, s shell, registries []string, addresses ...string) *server {
	dir, err := os.MkdirTemp("", "assize-estate") // under root, Postgres and the runs have other users
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	data, mirror := filepath.Join(dir, "data"), filepath.Join(dir, "mirror")
	s.run(t, append([]string{"sh", "-ec", `chmod 755 "$0"; mkdir "$0/data" "$0/mirror"; for from; do cp -RLl "$from" "$0/mirror" || cp -RLf "$from" "$0/mirror"; done`,
		dir}, registries...)...)

	program, err := filepath.Abs(*assize)
	check(t, err)
	cmd := exec.Command(program, "server", "--data", data, "--listen", "localhost:0", "--provider-mirror", mirror,
		"--allow-network", strings.Join(addresses, ","), "--tool-mirror", "http://"+addresses[0]) // the tool on PATH is the only one
	var log strings.Builder
	cmd.Env, cmd.Stderr = s.with("HTTP_PROXY=", "HTTPS_PROXY=").env, &log
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // it may have ended
		if err := cmd.Wait(); err != nil || t.Failed() {
			t.Logf("the server ended with %v:\n%s", err, log.String()[max(0, log.Len()-6000):])
		}
	})

	var url string
	for lines := bufio.NewScanner(stdout); url == "" && lines.Scan(); {
		_, url, _ = strings.Cut(lines.Text(), "Assize is ready at ")
	}
	go func() { _, _ = io.Copy(io.Discard, stdout) }()

	text, err := os.ReadFile(filepath.Join(data, "admin-token"))
	check(t, err)
	token, ca := strings.TrimSpace(string(text)), filepath.Join(data, "ca.pem")
	started := &server{env: []string{"ASSIZE_SERVER_URL=" + url, "ASSIZE_API_KEY=" + token, "ASSIZE_CA=" + ca}}
	started.authority, err = os.ReadFile(ca)
	check(t, err)
	started.Client, err = apiclient.New(apiclient.Server{URL: url, Token: token, CA: ca})
	check(t, err)
	return started
}
