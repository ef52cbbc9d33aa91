package providerhost

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Supported reports whether this system can run a host.
const Supported = true

// hostAttributes keeps a Ctrl-C at the terminal from reaching the host and its providers.
func hostAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// providerAttributes ends a provider with the host. The signal is tied to the starting
// thread, which lasts because no goroutine of the host locks one.
func providerAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

func killGroup(leader int) { _ = syscall.Kill(-leader, syscall.SIGKILL) }

// controlFile returns the pipe from Assize, which providers must not inherit.
func controlFile() *os.File {
	syscall.CloseOnExec(3)
	return os.NewFile(3, "control")
}

// startTime returns when a process started, or "" if it has ended. A container's init
// may never reap it, so a zombie counts as ended.
func startTime(pid int) string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) // from the third, the state
	if len(fields) < 20 || string(fields[0]) == "Z" {
		return ""
	}
	return string(fields[19])
}

// runningDataDirs returns the data directories of the visible tofu and terraform processes.
func runningDataDirs() (dirs []string) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		name, _ := os.ReadFile(filepath.Join(process, "comm"))
		if !bytes.HasPrefix(name, []byte("tofu")) && !bytes.HasPrefix(name, []byte("terraform")) { // version managers add a suffix
			continue
		}
		dir := ".terraform"
		environ, _ := os.ReadFile(filepath.Join(process, "environ"))
		for entry := range strings.SplitSeq(string(environ), "\x00") {
			if value, found := strings.CutPrefix(entry, "TF_DATA_DIR="); found && value != "" {
				dir = value
			}
		}
		cwd, err := os.Readlink(filepath.Join(process, "cwd"))
		if err != nil { // it has ended, or is another user's
			continue
		}
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(cwd, dir)
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

// fileIdentity returns the file's device and inode, and its change time, which no user can set.
func fileIdentity(info fs.FileInfo) (string, time.Time) {
	s := info.Sys().(*syscall.Stat_t)
	return fmt.Sprint(s.Dev, s.Ino), time.Unix(s.Ctim.Unix())
}
