//go:build unix

package sandbox

import (
	"cmp"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Inherited file descriptors. The supervisor and init both get aliveFD; only init gets controlFD, its
// socket to the supervisor.
const (
	aliveFD   = 3
	controlFD = 4
)

const (
	maxGrace  = 30 * time.Second
	maxStderr = 2048
)

const setupHint = "Sandboxes need Linux 5.14 or later with user namespaces: set the sysctl user.max_user_namespaces above 0, " +
	"allow userns for assize in AppArmor (Ubuntu), or lift the container's seccomp and /proc restrictions. " +
	"See docs/operations/sandbox.md#requirements. --unconfined-runs works without them, but lets runs read the server's data."

// A hostError is a failure to set up a sandbox that the host's kernel or security settings can cause.
type hostError struct{ error }

func (e hostError) Unwrap() error { return e.error }

func isHostError(err error) bool { return errors.As(err, new(hostError)) }

// addSetupHint appends to the text of a [hostError] the fixes for this host, or else the general requirements.
// Only the supervisor may call it, because init no longer sees the host's files and user ID.
func addSetupHint(reason string) string {
	if fix := Diagnose(); fix != "" {
		return reason + ". " + fix + " See docs/operations/sandbox.md#requirements."
	}
	return reason + ". " + setupHint
}

func runSupervisor() error {
	var cfg config
	if err := gob.NewDecoder(os.Stdin).Decode(&cfg); err != nil {
		return err
	}
	// Keep the inherited descriptor of aliveFile open, which marks the sandbox as running, until the exit status is
	// written. Child processes must not inherit it.
	syscall.CloseOnExec(aliveFD)
	alive, err := os.OpenFile(filepath.Join(cfg.Path, aliveFile), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	status, err := superviseSandbox(cfg, alive)
	if err != nil {
		status = Status{State: Exited, ExitCode: exitSetup, Reason: "cannot set up the sandbox: " + err.Error()}
	}
	if isHostError(err) {
		status.Reason = addSetupHint(status.Reason)
	}
	data, _ := json.Marshal(status)
	return os.WriteFile(filepath.Join(cfg.Path, statusFile), data, 0o600)
}

func superviseSandbox(cfg config, alive *os.File) (Status, error) {
	for _, dir := range []string{"root", "work", "home", "tmp"} {
		if err := os.Mkdir(filepath.Join(cfg.Path, dir), 0o700); err != nil {
			return Status{}, err
		}
	}
	var stdout, stderr tail
	cmd := exec.Command(cfg.Executable, argument, "init")
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = ownProcessEnv, &stdout, &stderr, time.Second
	control, err := startInit(cmd, cfg, alive)
	if err != nil {
		return Status{}, err
	}
	defer control.Close()
	if cfg.Cgroup != "" {
		defer syscall.Rmdir(cfg.Cgroup)
		if joinCgroup(cfg.Cgroup, cfg.Memory, cmd.Process.Pid) != nil {
			cfg.Cgroup = ""
		} else {
			cfg.CgroupCPU = limitCPU(cfg.Cgroup, cfg.CPUs) == nil
		}
	}
	cfg.Env = cfg.commandEnv()
	interrupted := make(chan string, 4)
	interrupt := func(reason string, signal os.Signal) {
		interrupted <- reason
		_ = cmd.Process.Signal(signal)
	}
	go func() {
		if gob.NewEncoder(control).Encode(cfg) != nil || cfg.Unconfined {
			return
		}
		if err := relayNetwork(cfg, control); err != nil {
			interrupt("cannot set up the sandbox's network: "+err.Error(), os.Kill)
		}
	}()
	go func() {
		awaitKillRequest(alive, cmd.Process)
		interrupt("the sandbox was deleted", os.Kill)
	}()
	go func() {
		awaitRemoval(cfg.Path)
		interrupt("the sandbox's directory was removed", os.Kill)
	}()
	time.AfterFunc(cfg.Timeout, func() {
		interrupt(fmt.Sprintf("the run exceeded its time limit of %s", cfg.Timeout), syscall.SIGTERM)
		time.Sleep(min(cfg.Timeout, maxGrace))
		_ = cmd.Process.Kill()
	})
	if err := cmd.Wait(); cmd.ProcessState == nil {
		return Status{}, err
	}
	cfg.killSession(cmd.Process.Pid)
	var res result
	if json.Unmarshal(stdout, &res) != nil {
		res.ExitCode = cmp.Or(exitCode(cmd.ProcessState.Sys().(syscall.WaitStatus)), exitSetup)
	}
	if len(interrupted) > 0 {
		return Status{State: Exited, ExitCode: cmp.Or(res.ExitCode, exitKilled), Reason: <-interrupted}, nil
	}
	res.OutOfMemory = res.OutOfMemory || cfg.Cgroup != "" && cgroupKilled(cfg.Cgroup)
	return Status{State: Exited, ExitCode: res.ExitCode, Reason: explainExit(cfg, res, string(stderr)), OutOfMemory: res.OutOfMemory, OutOfDisk: res.Disk != 0}, nil
}

// awaitKillRequest reads requests from the FIFO, and returns at the first that is not an interrupt. It
// sends init a SIGTERM for every interrupt, because init misses the signals that arrive while it
// starts. Init forwards only one signal to the command.
func awaitKillRequest(alive *os.File, init *os.Process) {
	for request := make([]byte, 1); ; {
		if _, err := alive.Read(request); err != nil || string(request) != requestInterrupt {
			return
		}
		_ = init.Signal(syscall.SIGTERM)
	}
}

// awaitRemoval returns once the sandbox's directory is gone. Without the directory, nothing could find
// or stop the sandbox.
func awaitRemoval(dir string) {
	for range time.Tick(time.Second) {
		if _, err := os.Stat(dir); os.IsNotExist(err) {
			return
		}
	}
}

// startInit starts cmd and returns a socket to it. Init exits when the socket closes.
func startInit(cmd *exec.Cmd, cfg config, alive *os.File) (*net.UnixConn, error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, err
	}
	syscall.CloseOnExec(pair[0])
	syscall.CloseOnExec(pair[1])
	ours, theirs := os.NewFile(uintptr(pair[0]), "control"), os.NewFile(uintptr(pair[1]), "control")
	defer ours.Close()
	defer theirs.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		return nil, err
	}
	cmd.ExtraFiles = []*os.File{alive, theirs}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if !cfg.Unconfined {
		addNamespaces(cmd.SysProcAttr)
	}
	if err := cmd.Start(); err != nil {
		return nil, hostError{err}
	}
	return conn.(*net.UnixConn), nil
}

func explainExit(cfg config, res result, stderr string) string {
	switch {
	case res.Disk == overLimit:
		return fmt.Sprintf("out of disk space: the run exceeded its limit of %d MiB", cfg.Disk>>20)
	case res.Disk == intoReserve:
		return "out of disk space: the run kept writing while its host's disk was nearly full"
	case res.OutOfMemory:
		return fmt.Sprintf("out of memory: the run exceeded its limit of %d MiB", cfg.Memory>>20)
	case res.ExitCode == 0:
		return ""
	}
	// Remove NUL bytes and invalid UTF-8, because the reason for the exit is stored as text. Only the end of standard
	// error was kept, so it may start in the middle of a character.
	stderr = strings.TrimSpace(strings.ToValidUTF8(strings.ReplaceAll(stderr, "\x00", ""), ""))
	if res.HostError {
		return addSetupHint(stderr)
	}
	return cmp.Or(stderr, fmt.Sprintf("the runner exited with code %d", res.ExitCode))
}

// A tail holds the last maxStderr bytes written to it.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	all := append(*t, p...)
	*t = append(all[:0], all[max(0, len(all)-maxStderr):]...)
	return len(p), nil
}
