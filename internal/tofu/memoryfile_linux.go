package tofu

import (
	"io"
	"os"
	"strconv"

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

// openMemorySpool returns the two ends of a spool that a full disk cannot cut off. A tool that can write its state
// nowhere prints it, and that may be the only copy.
func openMemorySpool() (file, reader *os.File, err error) {
	fd, err := unix.MemfdCreate("output", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, nil, err
	}
	reader = os.NewFile(uintptr(fd), "output")
	if file, err = os.OpenFile("/proc/self/fd/"+strconv.Itoa(fd), os.O_WRONLY|os.O_APPEND, 0); err != nil {
		reader.Close()
	}
	return file, reader, err
}

// forwardedKept is how much forwarded output a spool keeps, because a [Relay] looks there for the start of a secret.
const forwardedKept = 16 << 20

// releaseForwarded frees the space of old output, so that a long apply does not fill the memory.
func (p *spoolPart) releaseForwarded() {
	if offset, err := p.reader.Seek(0, io.SeekCurrent); err == nil && offset > forwardedKept {
		_ = unix.Fallocate(int(p.reader.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, offset-forwardedKept)
	}
}
