//go:build unix && !linux

package tofu

import "syscall"

// processAttributes puts the tool into a process group of its own. Only Linux can signal the tool when Assize dies.
// Here, an orphaned command that only reads, such as show, ends at its next write to the closed pipe.
func processAttributes(bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true}
}
