package sandbox

import (
	"errors"
	"net"
	"os/exec"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// macOS supports only unconfined sandboxes.

func addNamespaces(*syscall.SysProcAttr) {}

func relayNetwork(config, *net.UnixConn) error { return nil }

func startConfined(config, *exec.Cmd, *atomic.Int32) error {
	return errors.New("macOS has no namespaces: run the server on Linux, or pass --unconfined-runs, which lets runs read its data")
}

func listProcesses() []int {
	processes, _ := unix.SysctlKinfoProcSlice("kern.proc.all")
	var pids []int
	for _, p := range processes {
		pids = append(pids, int(p.Proc.P_pid))
	}
	return pids
}
