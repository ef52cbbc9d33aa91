package tofu

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/windows"
)

// processAttributes starts a new process group, which ignores the console's Ctrl-C.
func processAttributes(bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// A processGroup is a started command and its descendants, tracked by a Windows job object. The job outlives
// this process, because killing even a plan would leave the state locked.
type processGroup struct {
	leader *os.Process
	job    windows.Handle
}

// newProcessGroup puts a process into a new job object. It ignores errors, because kill still ends the process
// itself without a job.
func newProcessGroup(p *os.Process) processGroup {
	job, _ := windows.CreateJobObject(nil, nil)
	_ = p.WithHandle(func(handle uintptr) { _ = windows.AssignProcessToJobObject(job, windows.Handle(handle)) })
	return processGroup{p, job}
}

func (g processGroup) release() { _ = windows.CloseHandle(g.job) }

// interrupt sends Ctrl-Break, the only event that can target one group. The tool handles
// it as an interrupt, and providers ignore it.
func (g processGroup) interrupt(call) {
	_ = windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(g.leader.Pid))
}

func (g processGroup) kill() {
	_ = windows.TerminateJobObject(g.job, uint32(windows.STATUS_CONTROL_C_EXIT))
	_ = g.leader.Kill()
}

// killedBy reports whether a process was killed. On Windows, an exit code that is an NTSTATUS error counts as a kill.
func killedBy(exit *exec.ExitError) (cause string, killed bool) {
	return exit.String(), uint32(exit.ExitCode()) >= 0xC0000000
}

// scriptCommand runs a script through sh, which interprets its #! line.
func scriptCommand(path string) *exec.Cmd {
	shells := []string{"sh"}
	// Also look for sh in the bin directory of Git for Windows, which adds only its cmd directory to PATH.
	if git, err := exec.LookPath("git"); err == nil {
		shells = append(shells, filepath.Join(filepath.Dir(git), "..", "bin", "sh"))
	}
	for _, name := range shells {
		if shell, err := exec.LookPath(name); err == nil {
			return exec.Command(shell, "-c", `exec "$0" "$@"`, filepath.ToSlash(path))
		}
	}
	return &exec.Cmd{Path: path, Err: errors.New("hooks need sh on PATH; install Git for Windows")}
}
