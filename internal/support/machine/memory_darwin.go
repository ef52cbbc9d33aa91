package machine

import "golang.org/x/sys/unix"

func totalMemory() uint64 {
	size, _ := unix.SysctlUint64("hw.memsize") // after an error, the size is 0
	return size
}
