package confine

import (
	"os/exec"
	"syscall"
)

// detachChild puts the child into a session of its own, so that the terminal's signals do not reach it.
func detachChild(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// apply sets the resource limits of the calling process. macOS cannot limit memory or filter system calls, so the child
// watches its own memory, and only the policy engines block access to files and the network.
func (l Limits) apply() error { return l.setRlimits() }
