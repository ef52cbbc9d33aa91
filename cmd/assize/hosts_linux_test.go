//go:build integration

package main

import (
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	apiclient "github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

func requireOK(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// openDir returns a directory that the users of Postgres and of runs can read.
func openDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "assize-host-")
	requireOK(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	requireOK(t, os.Chmod(dir, 0o755))
	return dir
}

// startHost starts a server with its own environment in data.
func startHost(t *testing.T, data string, env []string, flags ...string) (*site, executortest.Target) {
	s := &site{data: data, flags: flags, env: env, host: "localhost:0", ca: data + "/ca.pem", log: filepath.Join(t.TempDir(), "log")}
	requireOK(t, s.start())
	t.Cleanup(func() { (&replicaPair{t: t}).stopServer(s) })
	token, err := os.ReadFile(data + "/admin-token")
	requireOK(t, err)
	s.token = strings.TrimSpace(string(token))
	c, err := apiclient.New(apiclient.Server{URL: "https://" + s.host, Token: s.token, CA: s.ca})
	requireOK(t, err)
	return s, executortest.Target{Client: c}
}

// tunnelTo is a proxy that needs a password and sends every tunnel to one address.
func tunnelTo(address string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") == "" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		client, _, _ := http.NewResponseController(w).Hijack()
		defer client.Close()
		remote, err := net.Dial("tcp", address)
		if err != nil {
			return
		}
		fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(remote, client); remote.Close() }()
		_, _ = io.Copy(client, remote)
	}
}

const corporateConfig = `
module "git"     { source = "git::https://example.com/repo/.git" }
module "archive" { source = "https://example.com/module.tar.gz" }
resource "terraform_data" "a" {
  provisioner "local-exec" {
    command = "set -e; greet; echo token=$CORP_TOKEN other=$CORP_OTHER. $HTTPS_PROXY; test $(grep -c BEGIN $SSL_CERT_FILE) -gt 10"
  }
}`

// TestCorporateHost has no public DNS, a proxy with a password, a private CA, and programs outside /usr.
func TestCorporateHost(t *testing.T) {
	t.Parallel()
	files := openDir(t)
	setup := exec.Command("sh", "-ec", `umask 022; mkdir repo bin; printf '#!/bin/sh\necho hello from the host\n' >bin/greet; chmod +x bin/greet
		cd repo; echo 'output "a" { value = 1 }' >main.tf; tar czf ../module.tar.gz main.tf
		git init -q; git add .; git -c user.name=test -c user.email=test@example.com commit -qm test; git update-server-info`)
	setup.Dir = files
	requireOK(t, setup.Run())
	origin := httptest.NewTLSServer(http.FileServer(http.Dir(files)))
	t.Cleanup(origin.Close)
	proxy := httptest.NewServer(tunnelTo(origin.Listener.Addr().String()))
	t.Cleanup(proxy.Close)
	bin, err := tooltest.Dir()
	if err == nil {
		err = os.WriteFile(files+"/ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: origin.Certificate().Raw}), 0o644)
	}
	requireOK(t, err)

	env := []string{"HTTPS_PROXY=http://user:hunter22@" + proxy.Listener.Addr().String(), "NO_PROXY=", "no_proxy=", "SSL_CERT_FILE=" + files + "/ca.pem", "SSL_CERT_DIR=",
		"CORP_TOKEN=hunter33", "CORP_OTHER=hunter44", "PATH=" + files + "/bin:" + bin + ":/usr/bin:/bin"}
	_, target := startHost(t, openDir(t), env, "--allow-network", "*:443", "--run-mount", files+"/bin", "--run-env", "PATH,CORP_TOKEN")
	r := target.Start(t, corporateConfig)
	r.Ends("applied")
	if log := r.Log("plan") + r.Log("apply"); !strings.Contains(log, "hello from the host") || !strings.Contains(log, "token=(sensitive) other=.") || strings.Contains(log, "hunter") {
		t.Error(log)
	}
}
