//go:build unix

package sandbox

import (
	"encoding/gob"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// result is the report that the sandbox's init process writes to its standard output for the supervisor.
type result struct {
	ExitCode    int
	OutOfMemory bool
	Disk        diskBreach
	HostError   bool // the setup failed with a [hostError], whose text is on standard error
}

// A diskBreach is the reason why init has stopped the command, or 0.
type diskBreach int32

const (
	overLimit diskBreach = iota + 1
	intoReserve
)

// runInit is the main function of the sandbox's init process, which sets up the sandbox and runs the command. When init
// exits, the kernel kills the other processes of its PID namespace.
func runInit() error {
	// Privileges are dropped per thread, and the command inherits the privileges of the thread that starts it.
	runtime.LockOSThread()
	syscall.CloseOnExec(aliveFD)
	syscall.CloseOnExec(controlFD)
	control := os.NewFile(controlFD, "control")
	var cfg config
	if err := gob.NewDecoder(control).Decode(&cfg); err != nil {
		return err
	}
	cmd := exec.Command(cfg.Executable, cfg.Args...)
	cmd.Dir, cmd.Env, cmd.Stderr = filepath.Join(cfg.Path, "work"), cfg.Env, os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	terminate := make(chan os.Signal, 1)
	signal.Notify(terminate, syscall.SIGTERM)
	var breach atomic.Int32
	if cfg.Unconfined {
		err = cmd.Start()
	} else {
		err = startConfined(cfg, cmd, &breach)
	}
	if isHostError(err) {
		// Tell the supervisor that the host may have caused the failure. If this write fails, the user only misses the
		// hint on how to fix the host.
		_ = json.NewEncoder(os.Stdout).Encode(result{ExitCode: exitSetup, HostError: true})
	}
	if err != nil {
		return err
	}
	go func() {
		_, _ = stdin.Write(cfg.Stdin) // ignore the error, because the command need not read its standard input
		stdin.Close()
	}()
	go func() { _ = cmd.Process.Signal(<-terminate) }()
	go func() {
		_, _ = io.Copy(io.Discard, control) // blocks until the supervisor process dies, which closes the socket
		_ = cmd.Process.Kill()
	}()
	var outOfMemory atomic.Bool
	if !cfg.Unconfined && cfg.Cgroup == "" {
		go watchMemory(cfg.Memory, &outOfMemory)
	}
	code, err := reapUntil(cmd.Process.Pid)
	if err != nil {
		return err
	}
	cfg.killSession(os.Getpid())
	if !cfg.Unconfined && os.Getpid() == 1 {
		// Kill all other processes of the PID namespace before this process exits and closes aliveFile, so that a
		// sandbox in the state Exited has no process left.
		_ = syscall.Kill(-1, syscall.SIGKILL)
		_, _ = reapUntil(0)
	}
	return json.NewEncoder(os.Stdout).Encode(result{ExitCode: code, OutOfMemory: outOfMemory.Load(), Disk: diskBreach(breach.Load())})
}

// reapUntil collects orphans until pid exits or no child is left, and returns the exit code.
func reapUntil(pid int) (int, error) {
	for {
		var status syscall.WaitStatus
		exited, err := syscall.Wait4(-1, &status, 0, nil)
		if exited == pid || err != nil && err != syscall.EINTR {
			return exitCode(status), err
		}
	}
}

func exitCode(status syscall.WaitStatus) int {
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

// killSession kills the other members of leader's session. An unconfined sandbox has no
// PID namespace, and the tool runs in a process group of its own.
func (c config) killSession(leader int) {
	if !c.Unconfined {
		return
	}
	killed := map[int]bool{leader: true}
	for {
		before := len(killed)
		for _, pid := range listProcesses() {
			if sid, err := unix.Getsid(pid); err == nil && sid == leader && pid > 0 && !killed[pid] {
				killed[pid] = true
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
		if len(killed) == before {
			return
		}
	}
}
