package providerhost

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// ownProgram returns the path that starts this program as a host. The path still works after an upgrade has
// replaced the binary, and gives the process a name that "killall assize" does not match.
func ownProgram() string { return "/proc/self/exe" }

// peerPID returns the ID of the process at the other end of a socket.
func peerPID(fd int) (int, error) {
	peer, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return 0, err
	}
	return int(peer.Pid), nil
}

// peerEnviron returns the environment of the process at the other end of a socket. It fails unless that
// process sees the same files and network as the host, and has the same user, groups and umask.
func peerEnviron(fd int) ([]string, error) {
	peer, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return nil, err
	}
	process := fmt.Sprintf("/proc/%d/", peer.Pid)
	for _, link := range []string{"cwd", "root", "ns/mnt", "ns/net"} {
		theirs, err := os.Readlink(process + link)
		if ours, _ := os.Readlink("/proc/self/" + link); err != nil || theirs != ours || int(peer.Uid) != os.Geteuid() {
			return nil, errElsewhere
		}
	}
	if readPermissions(process) != readPermissions("/proc/self/") {
		return nil, errors.New("the tool's wrapper changes its umask or groups")
	}
	environ, err := os.ReadFile(process + "environ")
	return strings.Split(string(environ), "\x00"), err
}

// startTime returns when a process started, or "" if it has ended. A zombie counts as ended, because a
// container's init may never reap it.
func startTime(pid int) string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	// The fields after the program's name start with the third field of the stat file, which is the process's state.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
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
		// Compare only the start of the process's name, because version managers add a suffix to "tofu" or "terraform".
		if !bytes.HasPrefix(name, []byte("tofu")) && !bytes.HasPrefix(name, []byte("terraform")) {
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
		if err != nil { // the process has ended, or belongs to another user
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

// readPermissions returns the lines of a process's status that decide who can use the files that it creates.
func readPermissions(process string) (lines string) {
	status, _ := os.ReadFile(process + "status")
	for line := range strings.Lines(string(status)) {
		if name, _, _ := strings.Cut(line, ":"); name == "Umask" || name == "Gid" || name == "Groups" {
			lines += line
		}
	}
	return lines
}
