//go:build unix

package sandbox

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// findCgroup returns the directory in which to try creating cgroups, or "".
func findCgroup(membershipFile, mount string) string {
	var unified string
	for line := range strings.Lines(readText(membershipFile)) {
		switch f := strings.SplitN(strings.TrimSpace(line), ":", 3); {
		case len(f) != 3:
		case slices.Contains(strings.Split(f[1], ","), "memory"):
			return filepath.Join(mount, "memory", f[2])
		case f[0] == "0":
			unified = filepath.Join(mount, f[2])
		}
	}
	if unified == "" || strings.Contains(readText(unified, "cgroup.subtree_control"), "memory") {
		return unified
	}
	// In cgroup v2, a cgroup that has processes cannot limit child cgroups. Its parent can, and this process may use the
	// parent if systemd has delegated it.
	parent := filepath.Dir(unified)
	if _, err := unix.Getxattr(parent, "user.delegate", nil); err == nil && writeControl(parent, "cgroup.subtree_control", "+memory") == nil {
		// Ignore the error, because a systemd unit may delegate only the memory controller.
		_ = writeControl(parent, "cgroup.subtree_control", "+cpu")
		return parent
	}
	return ""
}

// writeControl writes to an existing kernel control file.
func writeControl(dir, name, value string) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return cmp.Or(err, f.Close())
}

// joinCgroup creates a v2 or v1 cgroup with a memory limit and moves pid into it.
func joinCgroup(dir string, memory int64, pid int) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	limit := strconv.FormatInt(memory, 10)
	if writeControl(dir, "memory.max", limit) != nil {
		if err := writeControl(dir, "memory.limit_in_bytes", limit); err != nil {
			return err
		}
	}
	// At most one of the two swap limit files exists, and only if the kernel accounts for swap.
	_ = writeControl(dir, "memory.swap.max", "0")
	_ = writeControl(dir, "memory.memsw.limit_in_bytes", limit)
	return writeControl(dir, "cgroup.procs", strconv.Itoa(pid))
}

// cgroupKilled reports whether the OOM killer has killed a process of the cgroup.
func cgroupKilled(dir string) bool {
	return sumFields(readText(dir, "memory.events")+readText(dir, "memory.oom_control"), "oom_kill") > 0
}

// limitCPU limits a v2 cgroup to a number of CPUs, and gives it half the scheduling weight of the server.
func limitCPU(dir string, cpus int) error {
	const period = 100_000 // microseconds
	if err := writeControl(dir, "cpu.max", fmt.Sprint(cpus*period, " ", period)); err != nil {
		return err
	}
	return writeControl(dir, "cpu.weight", "50")
}

// Enforcement describes how this process would enforce the memory and CPU limits.
func (l *Local) Enforcement() string {
	switch {
	case l.opts.Unconfined:
		return "unconfined runs have only a time limit"
	case l.cgroupParent == "" || unix.Access(l.cgroupParent, unix.W_OK) != nil:
		return "no cgroup is delegated, so memory is sampled and CPU is limited by affinity and priority"
	case !slices.Contains(strings.Fields(readText(l.cgroupParent, "cgroup.subtree_control")), "cpu"):
		return "a cgroup limits memory; CPU is limited by affinity and priority"
	}
	return "a cgroup limits memory and CPU"
}
