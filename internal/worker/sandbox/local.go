//go:build unix

package sandbox

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/support/retry"
)

// Files in a sandbox's directory. The command cannot see them.
const (
	// aliveFile is a FIFO that the supervisor and init hold open while the sandbox runs. Unlike a PID, it cannot come to
	// mean another process. Writing a request to the FIFO stops the sandbox.
	aliveFile  = "alive"
	pidFile    = "pid"
	cgroupFile = "cgroup"
	statusFile = "status.json"
)

// The requests that a sandbox's supervisor process reads from the named pipe aliveFile.
const (
	requestKill      = "\x00"
	requestInterrupt = "i"
)

const checkPrefix = "_check-"

var validName = lazy.Regexp(`^\w[\w.-]*$`)

// Local manages sandboxes on this machine. All of its state is in Options.Dir.
type Local struct {
	opts         Options
	cgroupParent string
	nameservers  func() []string
}

// New returns a Local, which also manages the sandboxes already in opts.Dir.
func New(opts Options) *Local {
	opts.Memory = cmp.Or(opts.Memory, DefaultMemory)
	opts.Disk = cmp.Or(opts.Disk, DefaultDisk)
	opts.CPUs = cmp.Or(opts.CPUs, DefaultCPUs)
	opts.Processes = cmp.Or(opts.Processes, DefaultProcesses)
	l := &Local{opts: opts, nameservers: hostNameservers}
	if !opts.Unconfined {
		l.cgroupParent = findCgroup("/proc/self/cgroup", "/sys/fs/cgroup")
	}
	return l
}

func (l *Local) sandboxPath(name string) (string, error) {
	if len(name) > 128 || !validName().MatchString(name) {
		return "", fmt.Errorf("invalid sandbox name %q: must be 1 to 128 letters, digits, '_', '.' or '-'", name)
	}
	if l.opts.Dir == "" {
		return "", errors.New("no sandbox directory is configured")
	}
	return filepath.Abs(filepath.Join(l.opts.Dir, name))
}

// OpenWorkDir opens the working directory of a sandbox on this machine. The sandbox's command controls the content.
func (l *Local) OpenWorkDir(name string) (*os.Root, error) {
	path, err := l.sandboxPath(name)
	if err != nil {
		return nil, err
	}
	return os.OpenRoot(filepath.Join(path, "work"))
}

// Check runs an empty sandbox. Its error tells the operator how to enable sandboxes.
func (l *Local) Check(ctx context.Context) error {
	name := checkPrefix + rand.Text()
	var status Status
	err := l.Create(ctx, Spec{Name: name, Args: []string{argument, "check"}, Network: Public, Timeout: time.Minute})
	if err == nil {
		status, err = l.Wait(ctx, name)
	}
	if status.ExitCode != 0 {
		err = errors.New(status.Reason)
	}
	return cmp.Or(err, l.Delete(context.WithoutCancel(ctx), name))
}

// CheckDisk returns an error while the disk is too full to start a sandbox.
func (l *Local) CheckDisk() error { return machine.CheckDisk(l.opts.Dir, l.opts.DiskReserve) }

// RestrictsNetwork reports whether the egress rules apply to the connections of a sandbox.
func (l *Local) RestrictsNetwork() bool { return !l.opts.Unconfined }

// Create starts a sandbox, unless one of that name exists in any state. It does not
// wait for the command: Inspect reports a failed setup as an exit.
func (l *Local) Create(ctx context.Context, spec Spec) error {
	cfg, err := l.buildConfig(spec)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer w.Close()
	err = l.startSupervisor(cfg, r)
	r.Close()
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err == nil {
		// Send the sandbox's settings to its supervisor process. If this process dies first, the supervisor reads EOF
		// and starts nothing.
		err = gob.NewEncoder(w).Encode(cfg)
	}
	if err != nil {
		return fmt.Errorf("create sandbox %s: %w", spec.Name, err)
	}
	return nil
}

func (l *Local) buildConfig(spec Spec) (cfg config, err error) {
	cfg = config{Spec: spec, Options: l.opts, Nameservers: l.nameservers()}
	cfg.Timeout = cmp.Or(spec.Timeout, DefaultTimeout)
	if cfg.Timeout < 0 || cfg.Memory < 0 || cfg.Disk < 0 || cfg.CPUs < 0 || cfg.Processes < 0 {
		return cfg, errors.New("invalid sandbox limits: time, memory, disk, CPUs and processes must be positive")
	}
	if cfg.Path, err = l.sandboxPath(spec.Name); err != nil {
		return cfg, err
	}
	if _, err = cfg.serverEndpoint(); err != nil {
		return cfg, err
	}
	if l.cgroupParent != "" {
		cfg.Cgroup = filepath.Join(l.cgroupParent, "assize-"+rand.Text())
	}
	if spec.Network == Public {
		cfg.ReadOnly = slices.Concat(spec.ReadOnly, l.opts.Expose)
	}
	cfg.inheritCertificates()
	cfg.Executable, err = os.Executable()
	return cfg, err
}

// lockDir locks the directory of all sandboxes, so that other goroutines and processes never see a half-started sandbox.
func (l *Local) lockDir(how int) (unlock func(), err error) {
	dir, err := os.Open(l.opts.Dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(dir.Fd()), how); err != nil {
		dir.Close()
		return nil, err
	}
	return func() { dir.Close() }, nil
}

func (l *Local) startSupervisor(cfg config, stdin *os.File) error {
	if err := os.MkdirAll(l.opts.Dir, 0o700); err != nil {
		return fmt.Errorf("%v", err) // not wrapped, because callers take ErrExist to mean that the sandbox's name is in use
	}
	unlock, err := l.lockDir(syscall.LOCK_EX)
	if err != nil {
		return err
	}
	defer unlock()
	if err := os.Mkdir(cfg.Path, 0o700); err != nil {
		return err
	}
	fifo := filepath.Join(cfg.Path, aliveFile)
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(cfg.Path, cgroupFile), []byte(cfg.Cgroup), 0o600); err != nil {
		return err
	}
	alive, err := os.OpenFile(fifo, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer alive.Close()
	cmd := exec.Command(cfg.Executable, argument, "supervise")
	cmd.Env = append(inheritEnv(hostVariables...), ownProcessEnv...)
	cmd.Stdin, cmd.ExtraFiles = stdin, []*os.File{alive}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	pid := strconv.Itoa(cmd.Process.Pid)
	go cmd.Wait()
	return os.WriteFile(filepath.Join(cfg.Path, pidFile), []byte(pid), 0o600)
}

// Inspect returns the status of a sandbox.
func (l *Local) Inspect(_ context.Context, name string) (Status, error) {
	return l.inspectSandbox(name, "")
}

// inspectSandbox returns a sandbox's status. If the sandbox is running and request is not "", it also sends the request to
// the sandbox's supervisor.
func (l *Local) inspectSandbox(name, request string) (Status, error) {
	path, err := l.sandboxPath(name)
	if err != nil {
		return Status{}, err
	}
	unlock, err := l.lockDir(syscall.LOCK_SH)
	if err == nil {
		defer unlock()
		_, err = os.Stat(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Status{State: Absent}, nil
	} else if err != nil {
		return Status{}, err
	}
	alive, err := syscall.Open(filepath.Join(path, aliveFile), syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err == nil {
		defer syscall.Close(alive)
		if request != "" {
			// ignore the error, because the caller repeats the request until the sandbox exits
			_, _ = syscall.Write(alive, []byte(request))
		}
		pid, _ := strconv.Atoi(readText(path, pidFile))
		return Status{State: Running, PID: pid}, nil
	}
	if err != syscall.ENXIO && err != syscall.ENOENT {
		return Status{}, fmt.Errorf("inspect sandbox %s: %w", name, err)
	}
	var status Status
	if json.Unmarshal([]byte(readText(path, statusFile)), &status) != nil {
		status = Status{State: Exited, ExitCode: exitKilled, Reason: "the sandbox was killed, or its machine restarted"}
	}
	return status, nil
}

// readText returns the contents of a file, or "" if it cannot be read.
func readText(path ...string) string {
	data, _ := os.ReadFile(filepath.Join(path...))
	return string(data)
}

// Wait returns the status of a sandbox once it is not running.
func (l *Local) Wait(ctx context.Context, name string) (Status, error) {
	return l.waitForExit(ctx, name, "")
}

// Interrupt sends the command one SIGTERM, and waits as Wait does. It kills nothing.
func (l *Local) Interrupt(ctx context.Context, name string) (Status, error) {
	return l.waitForExit(ctx, name, requestInterrupt)
}

func (l *Local) waitForExit(ctx context.Context, name, request string) (status Status, err error) {
	if !pollUntil(ctx, func() bool { status, err = l.inspectSandbox(name, request); return status.State != Running }) {
		err = fmt.Errorf("sandbox %s is still running as process %d: %w", name, status.PID, ctx.Err())
	}
	return status, err
}

// pollUntil reports whether done returned true before ctx ended.
func pollUntil(ctx context.Context, done func() bool) bool {
	for delay := 2 * time.Millisecond; !done(); delay = min(delay+time.Millisecond, 200*time.Millisecond) {
		if !retry.Sleep(ctx, delay) {
			return false
		}
	}
	return true
}

// Delete kills a sandbox. If it returns nil, the processes, cgroup and files are gone
// and the name is free.
func (l *Local) Delete(ctx context.Context, name string) error {
	path, err := l.sandboxPath(name)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if status, err := l.waitForExit(ctx, name, requestKill); err != nil || status.State == Absent {
		return err
	}
	// Keep trying to remove the sandbox: if its supervisor was killed, the kernel may still be ending its last
	// processes.
	if !pollUntil(ctx, func() bool { err = removeSandbox(path); return err == nil }) {
		return fmt.Errorf("delete sandbox %s: %w", name, err)
	}
	return nil
}

func removeSandbox(path string) error {
	if cgroup := readText(path, cgroupFile); cgroup != "" {
		if _, err := os.Stat(cgroup); err == nil {
			if err := syscall.Rmdir(cgroup); err != nil {
				return fmt.Errorf("remove cgroup %s: %w", cgroup, err)
			}
		}
	}
	if err := os.RemoveAll(path); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if root, err := os.OpenRoot(path); err == nil {
		makeWritable(root)
	}
	return os.RemoveAll(path)
}

// makeWritable restores the owner's access to the directories below dir, and closes dir.
func makeWritable(dir *os.Root) {
	defer dir.Close()
	entries, _ := fs.ReadDir(dir.FS(), ".")
	for _, e := range entries {
		if e.IsDir() && dir.Chmod(e.Name(), 0o700) == nil {
			if sub, err := dir.OpenRoot(e.Name()); err == nil {
				makeWritable(sub)
			}
		}
	}
}

// List returns the sorted names of all sandboxes, running or exited.
func (l *Local) List(context.Context) ([]string, error) {
	entries, err := os.ReadDir(l.opts.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range entries {
		// Omit the test sandbox of a [Local.Check] in progress, so that the caller does not delete it as an orphan.
		if info, err := e.Info(); err != nil || strings.HasPrefix(e.Name(), checkPrefix) && time.Since(info.ModTime()) < 2*time.Minute {
			continue
		}
		if e.IsDir() && validName().MatchString(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, err
}
