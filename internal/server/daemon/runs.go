package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/egress"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/sandbox"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/executor"
	"github.com/assize-iac/assize/internal/toolchain"
)

// SandboxDir returns the directory of a server's sandboxes.
func SandboxDir(data string) string { return filepath.Join(data, "runs", "sandboxes") }

// startRuns starts the executor and the periodic work of runs, until ctx ends.
func (s *Server) startRuns(ctx context.Context) error {
	o := s.settings.Runs
	allow, err := egress.Parse(o.AllowNetwork)
	if err != nil {
		return err
	}
	stopping := make(chan struct{})
	s.http.RegisterOnShutdown(sync.OnceFunc(func() { close(stopping) }))
	s.control.ConfigureRuns(control.RunOptions{URL: s.URL(), Engines: o.Engines, DefaultExecutionMode: o.DefaultMode, Stopping: stopping, Outbound: allow,
		Forges: s.startForges(ctx, allow)})
	changes, err := s.store.TakeModeChanges(ctx)
	if err != nil {
		return err
	}
	for _, c := range changes {
		s.log.Warn("stack set to local execution, as it ran before the upgrade", "organisation", c.Organisation, "stack", c.Stack, "was", c.Mode)
	}
	e, err := s.newExecutor(allow)
	if err != nil {
		return problem.New(api.Unavailable, "cannot prepare remote runs: %w", err).WithHint("check that %s is writable", s.settings.Data)
	}
	s.working.Go(func() { e.Run(ctx) })
	s.startRollouts(ctx, allow)
	s.startActions(ctx)
	s.repeat(ctx, "reconcile runs", time.Second, s.runReconciler())
	s.repeat(ctx, "start drift runs", min(o.DriftInterval/10, time.Minute), func(ctx context.Context) error { return s.control.StartDriftRuns(ctx, o.DriftInterval) })
	if o.Retention > 0 {
		s.repeat(ctx, "expire runs", min(o.Retention, 5*time.Minute), func(ctx context.Context) error {
			err := s.store.ExpireRuns(ctx, o.Retention)
			_, errDelete := s.control.DeleteReleased(ctx)
			return errors.Join(err, errDelete)
		})
	}
	return nil
}

func (s *Server) repeat(ctx context.Context, task string, every time.Duration, do func(context.Context) error) {
	s.working.Go(func() {
		for wait(ctx, every); ctx.Err() == nil; wait(ctx, every) {
			if err := do(ctx); err != nil && ctx.Err() == nil {
				s.log.Warn("cannot "+task, "error", err)
			}
		}
	})
}

// runnerSilence is how long an attempt can go unheard before it counts as lost.
const runnerSilence = 2 * time.Minute

// runReconciler counts silence only while the database is reachable: runners cannot
// report during an outage.
func (s *Server) runReconciler() func(context.Context) error {
	reachable := time.Now()
	return func(ctx context.Context) error {
		err := s.store.AdvanceRuns(ctx)
		if err != nil && problem.Code(err) == api.Unavailable {
			reachable = time.Now()
		}
		if time.Since(reachable) < runnerSilence {
			return err
		}
		return errors.Join(err, s.store.AbandonSilentAttempts(ctx, runnerSilence))
	}
}

func (s *Server) newExecutor(allow egress.Rules) (*executor.Executor, error) {
	o, dir := s.settings.Runs, filepath.Dir(SandboxDir(s.settings.Data))
	host, err := hostID(dir)
	if err != nil {
		return nil, err
	}
	public, err := url.Parse(s.URL())
	if err != nil {
		return nil, err
	}
	box := sandbox.Options{Dir: SandboxDir(s.settings.Data), ServerHost: net.JoinHostPort(public.Hostname(), cmp.Or(public.Port(), "443")),
		Allow: allow, Memory: int64(o.Memory) << 20, Processes: o.Processes, Unconfined: o.Unconfined}
	for _, path := range []string{s.settings.Data, s.settings.Artifacts, s.settings.ArtifactKeyFile, s.settings.CertificateKey} {
		if abs, err := filepath.Abs(path); err == nil && path != "" && !strings.Contains(path, "://") {
			box.Hide = append(box.Hide, abs)
		}
	}
	if s.settings.PublicURL == "" {
		box.ServerAddress = s.listener.Addr().String()
	}
	return &executor.Executor{Control: s.control, Store: s.store, Log: s.log, Sandboxes: sandbox.New(box),
		Tools: toolchain.New(toolchain.Options{Dir: filepath.Join(dir, "tools"), Mirror: o.ToolMirror}),
		Dir:   dir, Host: host, Capacity: o.Capacity, Timeout: o.Timeout, Observe: s.observeRuns(),
		Bootstrap: attempt.Bootstrap{Server: s.URL(), CA: s.runnerCertificates(), ProviderMirror: o.ProviderMirror}}, nil
}

// hostID returns the name under which the sandboxes in dir hold their leases.
func hostID(dir string) (string, error) {
	file := filepath.Join(dir, "host")
	if id, err := os.ReadFile(file); len(id) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return string(id), err
	}
	id := rand.Text()
	return id, cmp.Or(os.MkdirAll(dir, 0o700), os.WriteFile(file, []byte(id), 0o600))
}

// runnerCertificates returns the certificates that a runner may need to trust the server
// or its proxy. The files can also hold private keys.
func (s *Server) runnerCertificates() string {
	var out []byte
	for _, file := range []string{filepath.Join(s.settings.Data, "ca.pem"), s.settings.Certificate, os.Getenv("SSL_CERT_FILE")} {
		text, _ := os.ReadFile(file) // each is optional
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" {
				out = append(out, pem.EncodeToMemory(block)...)
			}
		}
	}
	return string(out)
}
