package sandbox

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/assize-iac/assize/internal/support/machine"
)

// nobody is the user and group ID of the sandboxed command. On the host it maps to the server's user, unless the server
// runs as root: even without capabilities, root owns the host's files and sysctls.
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
	// CAP_DAC_OVERRIDE lets init measure directories that the command has made unreadable.
	attr.AmbientCaps = []uintptr{unix.CAP_DAC_OVERRIDE, unix.CAP_SYS_ADMIN, unix.CAP_SYS_RESOURCE, unix.CAP_NET_ADMIN, unix.CAP_NET_BIND_SERVICE}
}

// startConfined sets up init's namespaces and starts cmd in them without privileges.
func startConfined(cfg config, cmd *exec.Cmd, breach *atomic.Int32) error {
	if os.Getpid() != 1 {
		return fmt.Errorf("%s is for internal use", argument)
	}
	if err := unix.Sethostname([]byte(hostname)); err != nil {
		return hostError{fmt.Errorf("set the host name: %w", err)}
	}
	if err := setUpNetwork(cfg); err != nil {
		return fmt.Errorf("network: %w", err)
	}
	cmd.Path, cmd.Dir = filepath.Join(binDir, filepath.Base(cfg.Executable)), WorkDir
	cmd.Args[0] = cmd.Path
	hostDir, err := openHostDirectory(cfg.Path)
	if err != nil {
		return err
	}
	if err := setUpFiles(cfg, cmd.Path); err != nil {
		return err
	}
	denied, err := restrictCPUs(cfg)
	if err != nil {
		return fmt.Errorf("limit the CPUs: %w", err)
	}
	if err := dropPrivileges(denied); err != nil {
		return hostError{fmt.Errorf("drop privileges: %w", err)}
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	return enforceLimits(cfg, &diskWatch{dir: hostDir, limit: cfg.Disk, command: cmd.Process.Pid, breach: breach})
}

// enforceLimits applies the process, disk and CPU limits to the sandboxed command, which gets its input only afterwards.
// The sandbox's init process stays exempt, because Go crashes if it cannot start a thread.
func enforceLimits(cfg config, watch *diskWatch) error {
	// The kernel counts processes per user namespace, so RLIMIT_NPROC limits this sandbox alone.
	if err := lowerLimit(watch.command, unix.RLIMIT_NPROC, uint64(cfg.Processes)); err != nil {
		return err
	}
	if err := lowerLimit(watch.command, unix.RLIMIT_FSIZE, uint64(cfg.Disk)); err != nil {
		return err
	}
	disk, err := machine.StatDisk(WorkDir)
	if err != nil {
		return fmt.Errorf("read the free disk space: %w", err)
	}
	watch.reserve = disk.Reserve(cfg.DiskReserve)
	go watch.run()
	if !cfg.CgroupCPU {
		go watchCPU(cfg.CPUs)
	}
	return nil
}

// lowerLimit sets a resource limit of a process. If the process already has a lower hard limit, that limit stays.
func lowerLimit(pid, resource int, value uint64) error {
	var limit unix.Rlimit
	if err := unix.Prlimit(pid, resource, nil, &limit); err != nil {
		return os.NewSyscallError("prlimit", err)
	}
	value = min(limit.Max, value)
	return os.NewSyscallError("prlimit", unix.Prlimit(pid, resource, &unix.Rlimit{Cur: value, Max: value}, nil))
}

// restrictCPUs applies the CPU limit by affinity if no cgroup enforces it. It returns the system calls that must be
// denied, because they would undo the limit.
func restrictCPUs(cfg config) (denied []uint32, err error) {
	if cfg.CgroupCPU {
		return nil, nil
	}
	pinned, err := pinToCPUs(cfg.CPUs)
	if pinned {
		denied = []uint32{unix.SYS_SCHED_SETAFFINITY}
	}
	return denied, err
}

// dropPrivileges takes away the capabilities, inherited descriptors and denied system calls of the
// processes that the calling thread starts.
func dropPrivileges(denied []uint32) error {
	// Forbid nested user namespaces, in which the sandboxed command would regain capabilities.
	if err := writeControl("/proc/sys/user", "max_user_namespaces", "0"); err != nil {
		return err
	}
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		return err
	}
	// Descriptors that the server inherited must not reach the command.
	if err := unix.CloseRange(3, ^uint(0)>>1, unix.CLOSE_RANGE_CLOEXEC); err != nil {
		return err
	}
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return err
	}
	if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err != nil {
		return err
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	return filterSyscalls(denied)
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
