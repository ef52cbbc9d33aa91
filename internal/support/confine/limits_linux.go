package confine

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// executablePath returns a path to the running program that works even if the program's file has been replaced.
func executablePath() (string, error) { return "/proc/self/exe", nil }

// detachChild puts the child into a session of its own, where the terminal's
// signals do not reach it, and has the kernel kill it when its parent dies.
func detachChild(cmd *exec.Cmd) {
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}

// apply confines the calling process permanently.
//
// Memory is bounded by RLIMIT_DATA, which counts private writable memory. Go reserves far more address space than it uses,
// so RLIMIT_AS would have to be a guess. The kernel's limit is higher than the limit that the process monitors itself,
// because the runtime crashes when the kernel refuses memory. RLIMIT_DATA also counts the stacks that C libraries reserve,
// eight megabytes per thread.
func (l Limits) apply() error {
	if err := l.setRlimits(); err != nil {
		return err
	}
	if err := unix.Setrlimit(unix.RLIMIT_DATA, &unix.Rlimit{Cur: l.kernelMemory(), Max: l.kernelMemory()}); err != nil {
		return fmt.Errorf("RLIMIT_DATA: %w", err)
	}
	if l.HostAccess {
		return nil
	}
	// Prevent other processes, even of the same user, from inspecting this one.
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return fmt.Errorf("PR_SET_DUMPABLE: %w", err)
	}
	return filterCalls()
}

// peakMemory returns the largest resident size that a dead process had, in bytes.
func peakMemory(state *os.ProcessState) uint64 {
	usage, ok := state.SysUsage().(*syscall.Rusage)
	if !ok {
		return 0
	}
	return uint64(usage.Maxrss) << 10
}
