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

	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// SandboxDir returns the directory of a server's or an agent's sandboxes.
func SandboxDir(data string) string { return filepath.Join(data, "runs", "sandboxes") }

// ProviderCache returns the provider cache in a server's or an agent's data directory. The result has no size limit,
// because only the server or agent process knows the configured limit.
func ProviderCache(data string) providerhost.PackageCache {
	return executor.ProviderCache(filepath.Dir(SandboxDir(data)), math.MaxInt64)
}

// An executorProcess describes the server or agent in which an executor runs.
type executorProcess struct {
	queue   executor.Source
	log     *slog.Logger
	data    string   // directory
	hide    []string // other paths that runs must not see
	url, ca string   // the server's URL, and the certificates needed to trust it
	address string   // where the server listens, if not at url
	agent   bool     // an agent reaches the server through the agent's proxy, if it has one
}

func (s *ExecutorSettings) newExecutor(ctx context.Context, p executorProcess) (e *executor.Executor, err error) {
	e = &executor.Executor{Queue: p.queue, Log: p.log, Shared: s.Executor != executorLocal, HoldSlots: s.Executor == executorDaytona, EndsSandboxes: endsContainer(),
		Worker:    attempt.Worker{Placement: executor.Platform, Capacity: s.Capacity, Timeout: int(s.Timeout.Seconds())},
		Bootstrap: attempt.Bootstrap{Server: p.url, CA: p.ca, ToolMirror: s.ToolMirror, ToolKeyring: s.ToolKeyring, ProviderMirror: s.ProviderMirror, ProviderHost: s.ProviderHost}}
	if e.Bootstrap.Env, err = s.Host.exposedVariables(); err != nil {
		return nil, err
	}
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
	e.Worker.Host, err = e.Backend.Host(ctx)
	if s.Executor == executorDaytona {
		e.Worker.Placement = e.Worker.Host // keeps all of a run's attempts in one Daytona region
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

// sandboxOptions takes the data directory and the other paths that runs must not see.
func (s *ExecutorSettings) sandboxOptions(data string, hide []string) (box sandbox.Options, err error) {
	box = sandbox.Options{Dir: SandboxDir(data), Memory: int64(s.Memory) << 20, Disk: int64(s.Host.Disk) << 20, DiskReserve: s.Host.reserveBytes(),
		CPUs: s.Host.CPUs, Processes: s.Processes, Expose: s.Host.mountPaths(), Unconfined: s.Unconfined}
	if box.Allow, err = egress.Parse(s.AllowNetwork); err != nil {
		return box, err
	}
	for _, path := range append([]string{data}, hide...) {
		if abs, err := filepath.Abs(path); err == nil && path != "" && !strings.Contains(path, "://") {
			box.Hide = append(box.Hide, abs)
		}
	}
	for _, path := range box.Expose {
		if err := sandbox.CheckExposed(path, box.Hide); err != nil {
			return box, invalidSetting("--run-mount %s: %w", path, err)
		}
	}
	return box, nil
}

func (s *ExecutorSettings) localBackend(p executorProcess) (*executor.Local, error) {
	box, err := s.sandboxOptions(p.data, p.hide)
	if err != nil {
		return nil, err
	}
	server, err := url.Parse(p.url)
	if err != nil {
		return nil, err
	}
	box.ServerHost = net.JoinHostPort(server.Hostname(), cmp.Or(server.Port(), "443"))
	box.ServerAddress, box.ServerProxy = p.address, p.agent
	dir := filepath.Dir(box.Dir)
	return &executor.Local{Source: p.queue, Sandboxes: sandbox.New(box), Dir: dir, Mirror: s.ProviderMirror, CacheSize: int64(s.ProviderCache) << 20, Log: p.log,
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
