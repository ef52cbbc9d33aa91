//go:build unix

package sandbox

import (
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// sumFields adds up the values of the lines that start with one of the keys.
func sumFields(text string, keys ...string) (sum int64) {
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 1 && slices.Contains(keys, f[0]) {
			n, _ := strconv.ParseInt(f[1], 10, 64)
			sum += n
		}
	}
	return sum
}

// watchMemory enforces the memory limit from inside the PID namespace when there is no cgroup. Like the kernel, it kills
// the largest process, so the runner usually survives and can report the failure.
func watchMemory(limit int64, killed *atomic.Bool) {
	for range time.Tick(100 * time.Millisecond) {
		var total, most int64
		var largest int
		for _, pid := range listProcesses() {
			used := sumFields(readText("/proc", strconv.Itoa(pid), "status"), "RssAnon:", "RssShmem:", "VmSwap:") << 10
			total += used
			if pid != 1 && used > most {
				largest, most = pid, used
			}
		}
		if total > limit && largest != 0 {
			killed.Store(true)
			_ = syscall.Kill(largest, syscall.SIGKILL)
		}
	}
}
