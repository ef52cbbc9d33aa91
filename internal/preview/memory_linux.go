package preview

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// openMemoryFile returns an empty file that the user's other processes can open by its name, or nil.
func openMemoryFile() *os.File {
	pid, err := os.Readlink("/proc/self")
	readable, _ := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0)
	if err != nil || readable != 1 {
		return nil
	}
	fd, err := unix.MemfdCreate("preview", unix.MFD_CLOEXEC)
	if err != nil {
		return nil
	}
	return os.NewFile(uintptr(fd), fmt.Sprintf("/proc/%s/fd/%d", pid, fd))
}
