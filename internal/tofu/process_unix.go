//go:build unix

package tofu

import (
	"os"
	"os/exec"
	"syscall"
)

// A processGroup is a started command and its descendants.
type processGroup struct{ leader *os.Process }

func newProcessGroup(p *os.Process) processGroup { return processGroup{p} }

func (processGroup) release() {}

// interrupt sends SIGINT to the command. It also sends SIGCONT, because a stopped process would not handle the interrupt.
func (g processGroup) interrupt(c call) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGCONT} {
		if !c.signalsGroup {
			_ = g.leader.Signal(signal)
			continue
		}
		_ = syscall.Kill(-g.leader.Pid, signal)
		if c.hostPID != 0 {
			_ = syscall.Kill(-c.hostPID, signal)
		}
	}
}

func (g processGroup) kill() { _ = syscall.Kill(-g.leader.Pid, syscall.SIGKILL) }

func killedBy(exit *exec.ExitError) (cause string, killed bool) {
	status, _ := exit.Sys().(syscall.WaitStatus)
	return status.Signal().String(), status.Signaled()
}

func scriptCommand(path string) *exec.Cmd { return exec.Command(path) }
