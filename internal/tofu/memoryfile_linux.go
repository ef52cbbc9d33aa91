package tofu

import (
	"os"

	"golang.org/x/sys/unix"
)

// openMemoryFile returns a file with content that never reaches a disk, or nil.
func openMemoryFile(content []byte) *os.File {
	fd, err := unix.MemfdCreate("relay", unix.MFD_CLOEXEC)
	if err != nil {
		return nil
	}
	file := os.NewFile(uintptr(fd), "relay")
	if _, err := file.WriteAt(content, 0); err != nil {
		file.Close()
		return nil
	}
	return file
}
