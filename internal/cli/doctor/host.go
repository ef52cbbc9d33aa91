package doctor

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// Sandbox starts an empty sandbox as the current user, with the limits and mounts of the
// server or agent that this environment configures.
func Sandbox(ctx context.Context) Result {
	if runtime.GOOS != "linux" {
		return Result{Status: Warning, Detail: "sandboxes need Linux", Fix: "run servers and agents on Linux"}
	}
	host, err := daemon.ReadHost()
	if err != nil {
		return FromError(Warning, err, "correct that setting")
	}
	dir, err := os.MkdirTemp("", "assize-doctor-")
	if err != nil {
		return FromError(Warning, err, "set TMPDIR to a writable directory")
	}
	defer os.RemoveAll(dir)
	host.Sandbox.Dir = dir
	sandboxes := sandbox.New(host.Sandbox)
	if err := sandboxes.Check(ctx); err != nil {
		return FromError(Warning, err, cmp.Or(sandbox.Diagnose(), "see docs/operations/sandbox.md#requirements"))
	}
	return Result{Status: OK, Detail: "started a sandbox; " + sandboxes.Enforcement()}
}

// Disk checks that the data directory has the space to start a run.
func Disk(context.Context) Result {
	host, _ := daemon.ReadHost() // the Sandbox check reports invalid host settings, so the error is ignored here
	for _, dir := range []string{host.Data, daemon.SandboxDir(host.Data)} {
		if err := machine.CheckDisk(dir, host.Sandbox.DiskReserve); errors.Is(err, os.ErrPermission) {
			return Result{Status: Skipped, Detail: "this user cannot read " + host.Data}
		} else if err != nil {
			return FromError(Warning, err, "free space there, set ASSIZE_DATA to a larger disk, or lower ASSIZE_DISK_RESERVE")
		}
	}
	disk, err := machine.StatDisk(host.Data)
	if err != nil || disk.Size == 0 {
		return Result{Status: Skipped, Detail: "the file system of " + host.Data + " reports no size"}
	}
	return Result{Status: OK, Detail: fmt.Sprintf("%d MiB free for %s", disk.Free>>20, host.Data)}
}

// Certificates checks the files that add a private CA, which Go ignores if they are invalid.
func Certificates(context.Context) Result {
	const fix = "set it to the absolute path of a readable file with PEM certificates; convert a DER file with openssl x509 -inform der"
	file, dirs := os.Getenv("SSL_CERT_FILE"), filepath.SplitList(os.Getenv("SSL_CERT_DIR"))
	if file != "" {
		text, err := os.ReadFile(file)
		if err == nil && !x509.NewCertPool().AppendCertsFromPEM(text) {
			err = fmt.Errorf("%s has no PEM certificate", file)
		}
		if err != nil {
			return FromError(Warning, fmt.Errorf("invalid SSL_CERT_FILE: %w", err), fix)
		}
	}
	for _, dir := range dirs {
		if _, err := os.ReadDir(dir); err != nil && dir != "" {
			return FromError(Warning, fmt.Errorf("invalid SSL_CERT_DIR: %w", err), "unset it, or list readable directories of PEM certificates")
		}
	}
	if roots, err := x509.SystemCertPool(); err != nil || roots.Equal(x509.NewCertPool()) {
		return Result{Status: Warning, Detail: "no certificate authority is trusted", Fix: "install the ca-certificates package"}
	}
	if file == "" && len(dirs) == 0 {
		return Result{Status: OK, Detail: "using the system's roots"}
	}
	return Result{Status: OK, Detail: "using " + strings.Trim(file+", "+strings.Join(dirs, ", "), ", ")}
}

// Proxy sends a request through HTTPS_PROXY under the network rules of a run: to the tool
// mirror, or else to the OpenTofu registry.
func Proxy(ctx context.Context) Result {
	if cmp.Or(os.Getenv("HTTPS_PROXY"), os.Getenv("https_proxy")) == "" {
		if egress.HasProxy() {
			return Result{Status: Warning, Detail: "HTTP_PROXY does not apply to HTTPS", Fix: "set HTTPS_PROXY too"}
		}
		return Result{Status: Skipped, Detail: "HTTPS_PROXY is not set"}
	}
	host, _ := daemon.ReadHost() // the Sandbox check reports invalid host settings, so the error is ignored here
	return checkProxy(ctx, host.Sandbox.Allow, cmp.Or(host.ToolMirror, "https://registry.opentofu.org"))
}

func checkProxy(ctx context.Context, rules egress.Rules, address string) Result {
	target, err := url.Parse(address)
	if err != nil || target.Scheme != "https" {
		return Result{Status: Skipped, Detail: "the tool mirror does not use HTTPS"}
	}
	// Connect through the same tunnel as a run does, so that a refusal by the proxy gives the same message.
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, to string) (net.Conn, error) {
		return rules.Tunnel(ctx, to)
	}}
	request := &http.Request{Method: http.MethodHead, URL: target, Header: http.Header{}}
	response, err := transport.RoundTrip(request.WithContext(ctx))
	switch {
	case err == nil:
		response.Body.Close()
		return Result{Status: OK, Detail: "runs can reach " + target.Host}
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return FromError(Warning, err, "if the proxy inspects TLS, set SSL_CERT_FILE to its CA certificate")
	case errors.Is(err, egress.ErrBlocked):
		return FromError(Warning, err, "add the address to ASSIZE_ALLOW_NETWORK")
	case errors.Is(err, egress.ErrUnresolved):
		return FromError(Warning, err, "if this host has no public DNS, add *:443 to ASSIZE_ALLOW_NETWORK")
	}
	return FromError(Warning, err, "check HTTPS_PROXY, which has the form http://USER:PASSWORD@HOST:PORT, and that the proxy allows "+target.Host)
}
