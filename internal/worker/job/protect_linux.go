package job

import (
	"cmp"
	"debug/elf"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// ProtectProcess closes this process's memory and descriptors to user code, which has
// the same user ID.
func ProtectProcess() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }

// protectProgram returns the path of an execute-only copy of a program. The kernel makes
// its processes non-dumpable, so a provider cannot write to the tool's memory or output.
func protectProgram(path string) (string, error) {
	program, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer program.Close()
	if _, err := elf.NewFile(program); err != nil {
		return "", fmt.Errorf("%s is not a binary; give the server the tool itself, not a wrapper script", path)
	}
	fd, err := unix.MemfdCreate("tool", unix.MFD_CLOEXEC) // open until the runner exits
	if err != nil {
		return "", err
	}
	path = fmt.Sprint("/proc/self/fd/", fd)
	clone, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return "", err
	}
	_, err = io.Copy(clone, program)
	if err == nil {
		err = clone.Chmod(0o100)
	}
	return path, cmp.Or(err, clone.Close())
}
