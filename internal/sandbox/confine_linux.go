package sandbox

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// nobody is the command's user and group ID. On the host it is the server's user, unless
// that is root: even without capabilities, root owns the host's files and sysctls.
const nobody = 65534

func addNamespaces(attr *syscall.SysProcAttr) {
	attr.Cloneflags = unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWPID | unix.CLONE_NEWNET |
		unix.CLONE_NEWIPC | unix.CLONE_NEWUTS | unix.CLONE_NEWCGROUP
	if os.Geteuid() == 0 {
		identity := []syscall.SysProcIDMap{{Size: nobody + 1}}
		attr.UidMappings, attr.GidMappings, attr.GidMappingsEnableSetgroups = identity, identity, true
		return
	}
	attr.UidMappings = []syscall.SysProcIDMap{{ContainerID: nobody, HostID: os.Geteuid(), Size: 1}}
	attr.GidMappings = []syscall.SysProcIDMap{{ContainerID: nobody, HostID: os.Getegid(), Size: 1}}
	attr.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_SYS_RESOURCE, unix.CAP_NET_ADMIN, unix.CAP_NET_BIND_SERVICE}
}

// startConfined sets up init's namespaces and starts cmd in them without privileges.
func startConfined(cfg config, cmd *exec.Cmd) error {
	if os.Getpid() != 1 {
		return fmt.Errorf("%s is for internal use", argument)
	}
	if err := unix.Sethostname([]byte(hostname)); err != nil {
		return fmt.Errorf("set the host name: %w. %s", err, setupHint)
	}
	if err := setUpNetwork(cfg); err != nil {
		return fmt.Errorf("network: %w", err)
	}
	cmd.Path, cmd.Dir = filepath.Join(binDir, filepath.Base(cfg.Executable)), WorkDir
	cmd.Args[0] = cmd.Path
	if err := setUpFiles(cfg, cmd.Path); err != nil {
		return err
	}
	if err := dropPrivileges(); err != nil {
		return fmt.Errorf("drop privileges: %w. %s", err, setupHint)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	// The kernel counts processes per user namespace. Init stays exempt, because Go crashes
	// if it cannot start a thread. The command gets its input only after this.
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NPROC, &limit); err != nil {
		return err
	}
	n := min(limit.Max, uint64(cfg.Processes))
	return os.NewSyscallError("prlimit", unix.Prlimit(cmd.Process.Pid, unix.RLIMIT_NPROC, &unix.Rlimit{Cur: n, Max: n}, nil))
}

// dropPrivileges restricts the children of the calling thread.
func dropPrivileges() error {
	return cmp.Or(
		// A nested user namespace would grant capabilities again.
		writeControl("/proc/sys/user", "max_user_namespaces", "0"),
		unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}),
		// Descriptors that the server inherited must not reach the command.
		unix.CloseRange(3, ^uint(0)>>1, unix.CLOSE_RANGE_CLOEXEC),
		unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0),
		unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0),
		unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
		filterSyscalls(),
	)
}

func listProcesses() []int {
	entries, _ := os.ReadDir("/proc")
	var pids []int
	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}
