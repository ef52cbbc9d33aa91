package providerhost

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

func ownProgram() string {
	program, _ := os.Executable() // if this fails, the host does not start
	return program
}

// startTime returns when a process started, or "" if it has ended.
func startTime(pid int) string {
	const zombie = 5
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil || info.Proc.P_stat == zombie {
		return ""
	}
	return fmt.Sprint(info.Proc.P_starttime.Nano())
}

// peerPID returns the ID of the process at the other end of a socket.
func peerPID(fd int) (int, error) { return unix.GetsockoptInt(fd, unix.SOL_LOCAL, unix.LOCAL_PEERPID) }

// peerEnviron returns the environment of the process at the other end of a socket.
func peerEnviron(fd int) ([]string, error) {
	pid, err := peerPID(fd)
	if err != nil {
		return nil, err
	}
	data, err := unix.SysctlRaw("kern.procargs2", pid)
	if err != nil {
		return nil, errElsewhere
	}
	return parseProcessArguments(data)
}

// runningDataDirs returns no directories on macOS, which has no /proc in which to find running tools.
func runningDataDirs() []string { return nil }

// fileIdentity returns the file's device and inode, and its change time, which no user can set.
func fileIdentity(info fs.FileInfo) (string, time.Time) {
	s := info.Sys().(*syscall.Stat_t)
	return fmt.Sprint(s.Dev, s.Ino), time.Unix(s.Ctimespec.Unix())
}
