package daemon

import (
	"cmp"
	"context"
	"encoding/pem"
	"log/slog"
	"math"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/egress"
	"github.com/assize-iac/assize/internal/executor"
	"github.com/assize-iac/assize/internal/executor/daytona"
	"github.com/assize-iac/assize/internal/providerhost"
	"github.com/assize-iac/assize/internal/sandbox"
	"github.com/assize-iac/assize/internal/toolchain"
)

// SandboxDir returns the directory of a server's or an agent's sandboxes.
func SandboxDir(data string) string { return filepath.Join(data, "runs", "sandboxes") }

// ProviderCache returns the providers in a server's or an agent's data directory. It has
// no size limit, which only that process knows.
func ProviderCache(data string) providerhost.PackageCache {
	return executor.ProviderCache(filepath.Dir(SandboxDir(data)), math.MaxInt64)
}

// An executorProcess describes the server or agent in which an executor runs.
type executorProcess struct {
	queue   executor.Source
	log     *slog.Logger
	data    string   // directory
	hide    []string // other paths that runs must not see
	url, ca string   // of the server
	address string   // where the server listens, if not at url
}

func (s *ExecutorSettings) newExecutor(ctx context.Context, p executorProcess) (e *executor.Executor, err error) {
	e = &executor.Executor{Queue: p.queue, Log: p.log, Shared: s.Executor != executorLocal, HoldSlots: s.Executor == executorDaytona, EndsSandboxes: endsContainer(),
		Worker:    attempt.Worker{Placement: executor.Platform, Capacity: s.Capacity, Timeout: int(s.Timeout.Seconds())},
		Bootstrap: attempt.Bootstrap{Server: p.url, CA: p.ca, ToolMirror: s.ToolMirror, ToolKeyring: s.ToolKeyring, ProviderMirror: s.ProviderMirror, ProviderHost: s.ProviderHost}}
	switch s.Executor {
	case executorLocal:
		e.Backend, err = s.localBackend(p)
	case executorKubernetes:
		e.Backend, err = s.kubernetesBackend()
	case executorDaytona:
		e.Backend, err = daytona.New(s.Daytona)
	}
	if err != nil {
		return nil, err
	}
	if e.Worker.Host, err = e.Backend.Host(ctx); s.Executor == executorDaytona {
		e.Worker.Placement = e.Worker.Host // a run stays in its region
	}
	return e, err
}

// endsContainer reports whether this is the main process of a container, whose exit kills
// all others: process 1, or the child of one of the usual minimal init programs.
func endsContainer() bool {
	parent, _ := os.ReadFile("/proc/1/comm") // absent outside Linux
	return os.Getpid() == 1 ||
		os.Getppid() == 1 && slices.Contains([]string{"tini", "docker-init", "dumb-init", "catatonit", "podman-init"}, strings.TrimSpace(string(parent)))
}

func (s *ExecutorSettings) localBackend(p executorProcess) (*executor.Local, error) {
	allow, errAllow := egress.Parse(s.AllowNetwork)
	server, err := url.Parse(p.url)
	if err := cmp.Or(err, errAllow); err != nil {
		return nil, err
	}
	box := sandbox.Options{Dir: SandboxDir(p.data), ServerHost: net.JoinHostPort(server.Hostname(), cmp.Or(server.Port(), "443")), ServerAddress: p.address,
		Allow: allow, Memory: int64(s.Memory) << 20, Processes: s.Processes, Unconfined: s.Unconfined}
	for _, path := range append([]string{p.data}, p.hide...) {
		if abs, err := filepath.Abs(path); err == nil && path != "" && !strings.Contains(path, "://") {
			box.Hide = append(box.Hide, abs)
		}
	}
	dir := filepath.Dir(box.Dir)
	return &executor.Local{Source: p.queue, Sandboxes: sandbox.New(box), Dir: dir, CacheSize: int64(s.ProviderCache) << 20, Log: p.log,
		Tools: toolchain.New(toolchain.Options{Dir: filepath.Join(dir, "tools"), Mirror: s.ToolMirror, Keyring: s.ToolKeyring,
			Warn: func(text string) { p.log.Warn(text) }})}, nil
}

// runnerCertificates returns the certificates that a runner may need to trust the server
// or its proxy. The files can also hold private keys.
func runnerCertificates(files ...string) string {
	var out []byte
	for _, file := range append(files, os.Getenv("SSL_CERT_FILE")) {
		text, _ := os.ReadFile(file) // each is optional
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" {
				out = append(out, pem.EncodeToMemory(block)...)
			}
		}
	}
	return string(out)
}
