package executor

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// Platform is this machine's operating system and architecture, in the form that providers and tools use.
const Platform = runtime.GOOS + "_" + runtime.GOARCH

// A Source is a [Queue] that also supplies what a local sandbox needs: the choice of tool, and the provider packages.
type Source interface {
	Queue
	Requirements(context.Context, attempt.ShowRequirements) (attempt.Requirements, error)
	PinTool(context.Context, attempt.PinTool) error
	OpenProvider(context.Context, attempt.OpenProvider) (io.ReadCloser, error)
}

// Local is the [Backend] for sandboxes on this machine.
type Local struct {
	Source    Source
	Sandboxes *sandbox.Local
	Tools     *toolchain.Store
	Dir       string // the directory for the executor's caches
	Mirror    string // the operator's provider mirror: a directory, a URL or ""
	CacheSize int64  // bounds the cached providers, in bytes; 0 is the default
	Log       *slog.Logger
}

// Host implements [Backend]. It returns a random name for this machine, which it stores in Dir so that
// the name survives a restart.
func (l *Local) Host(context.Context) (string, error) {
	file := filepath.Join(l.Dir, "host")
	id, err := os.ReadFile(file)
	if len(id) == 0 && (err == nil || errors.Is(err, fs.ErrNotExist)) {
		id = []byte("local/" + rand.Text())
		err = os.MkdirAll(l.Dir, 0o700)
		if err == nil {
			err = os.WriteFile(file, id, 0o600)
		}
	}
	if err != nil {
		return "", problem.New(api.Unavailable, "cannot prepare remote runs: %w", err).WithHint("check that %s is writable", l.Dir)
	}
	return string(id), nil
}

// Create starts a sandbox with the run's tool and providers mounted.
func (l *Local) Create(ctx context.Context, s Sandbox, boot attempt.Bootstrap, _ func(string) error) error {
	needs, err := l.Source.Requirements(ctx, attempt.ShowRequirements{Attempt: s.Attempt})
	if err != nil {
		return problem.New(api.Unavailable, "cannot read the run: %w", err)
	}
	if boot.Tool, err = l.installTool(ctx, s, needs); errors.Is(err, toolchain.ErrUnavailable) {
		return problem.New(api.Unavailable, "%w", err)
	} else if err != nil {
		return err
	}
	boot.ToolStamp = l.Tools.Stamp(boot.Tool)
	boot.RestrictedNetwork = l.Sandboxes.RestrictsNetwork()
	mounts, err := l.mountProviders(ctx, s, needs.Providers, &boot)
	if err != nil {
		return err
	}
	if boot.Terragrunt = installedTerragrunt(s.Phase); boot.Terragrunt != "" {
		mounts = append(mounts, boot.Terragrunt)
	}
	spec := sandbox.Spec{Name: s.Attempt, Args: []string{attempt.Argument}, ReadOnly: append(mounts, boot.Tool), Timeout: max(0, time.Until(s.Deadline)) + attempt.KillDelay}
	if s.Phase != run.PhasePolicy {
		spec.Network = sandbox.Public
	}
	if spec.Stdin, err = json.Marshal(boot); err != nil {
		return err
	}
	if err := l.Sandboxes.Create(ctx, spec); err != nil {
		return problem.New(api.Unavailable, "cannot create a sandbox: %w", err)
	}
	return nil
}

// installedTerragrunt returns the program that a sandbox gets for Terragrunt units, or "".
func installedTerragrunt(phase run.Phase) string {
	if phase == run.PhasePolicy {
		return ""
	}
	program := toolchain.InstalledTerragrunt(os.Getenv)
	if program != "" {
		// Resolve symbolic links, because the sandbox would mount only the link and not its target.
		program, _ = filepath.EvalSymlinks(program)
	}
	return program
}

// installTool installs a run's tool and returns its path. The run's first attempt also tells the server the tool's exact
// version and digest, which later attempts must use.
func (l *Local) installTool(ctx context.Context, s Sandbox, needs attempt.Requirements) (path string, err error) {
	pin := toolchain.Pin(needs.Tool)
	if pin.Digest == "" {
		if pin, err = l.Tools.ResolveRun(ctx, pin, needs.Choice); err != nil {
			return "", err
		}
		if err := l.Source.PinTool(ctx, attempt.PinTool{Attempt: s.Attempt, Pin: attempt.Pin(pin), Platform: Platform}); err != nil {
			return "", err
		}
	}
	return l.Tools.Install(ctx, pin)
}

// Wait returns once the sandbox is not running.
func (l *Local) Wait(ctx context.Context, s Sandbox) (Exit, error) {
	status, err := l.Sandboxes.Wait(ctx, s.Attempt)
	return Exit{Reason: status.Reason, Permanent: status.OutOfMemory || status.OutOfDisk}, err
}

// CheckDisk implements [DiskChecker].
func (l *Local) CheckDisk() error { return l.Sandboxes.CheckDisk() }

// Interrupt implements [Interrupter].
func (l *Local) Interrupt(ctx context.Context, s Sandbox) error {
	_, err := l.Sandboxes.Interrupt(ctx, s.Attempt)
	return err
}

// Delete kills the sandbox and removes its files.
func (l *Local) Delete(ctx context.Context, s Sandbox) error {
	return l.Sandboxes.Delete(ctx, s.Attempt)
}
