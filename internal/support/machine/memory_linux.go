package machine

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

func totalMemory() uint64 { return memoryIn(os.DirFS("/")) }

// memoryIn returns the memory that this process may use, in bytes, or 0 if it is unknown. The result is the lowest of the
// physical memory and the limits of the process's cgroup and its ancestors.
func memoryIn(root fs.FS) (lowest uint64) {
	read := func(name string) string {
		data, _ := fs.ReadFile(root, name) // a missing file sets no limit
		return strings.TrimSpace(string(data))
	}
	var kilobytes uint64
	_, _ = fmt.Sscanf(read("proc/meminfo"), "MemTotal: %d", &kilobytes)
	lowest = kilobytes << 10
	for line := range strings.Lines(read("proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		var mount, file string
		switch {
		case len(fields) < 3:
			continue
		case fields[1] == "":
			mount, file = "sys/fs/cgroup", "memory.max"
		case slices.Contains(strings.Split(fields[1], ","), "memory"):
			mount, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
		default:
			continue
		}
		// Check every ancestor up to the mount's root. In a container, the cgroup's path may be that of the host, while the
		// mount's root is the container's own cgroup.
		for dir := path.Join("/", fields[2]); ; dir = path.Dir(dir) {
			if limit, err := strconv.ParseUint(read(path.Join(mount, dir, file)), 10, 64); err == nil && limit > 0 && (limit < lowest || lowest == 0) {
				lowest = limit
			}
			if dir == "/" {
				break
			}
		}
	}
	return lowest
}
