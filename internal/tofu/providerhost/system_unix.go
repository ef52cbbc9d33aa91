//go:build linux || darwin

package providerhost

import (
	"os"
	"syscall"
)

// Supported reports whether this system can run a host.
const Supported = true

// hostAttributes keeps a Ctrl-C at the terminal from reaching the host and its providers.
func hostAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func killGroup(leader int) { _ = syscall.Kill(-leader, syscall.SIGKILL) }

// controlFile returns the pipe from Assize, which providers must not inherit.
func controlFile() *os.File {
	syscall.CloseOnExec(3)
	return os.NewFile(3, "control")
}
