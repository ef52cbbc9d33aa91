package confine

import (
	"os/exec"
	"syscall"
)

// detachChild keeps the terminal's signals from the child.
func detachChild(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// apply cannot limit memory or filter system calls. The child watches its own memory, and
// only the engines block access to files and the network.
func (l Limits) apply() error { return l.setRlimits() }
