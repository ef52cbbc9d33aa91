//go:build unix

package tofu

import (
	"os/exec"

	"github.com/assize-iac/assize/internal/support/filelock"
)

// passTo lets the relay inherit the spool's reader, and returns the descriptor that the reader has in the relay.
func (p *spoolPart) passTo(relay *exec.Cmd) uintptr {
	// Lock the file that the tool writes its output to. The tool inherits the lock, so the relay process can wait for
	// the tool to exit by waiting for the lock.
	_ = filelock.Lock(p.file, filelock.Exclusive)
	relay.ExtraFiles = append(relay.ExtraFiles, p.reader)
	return uintptr(2 + len(relay.ExtraFiles))
}

// watchTool returns a function that waits until the tool stops writing.
func watchTool(int) (wait func(*spool)) {
	return func(p *spool) {
		for _, part := range p.parts {
			_ = filelock.Lock(part.reader, filelock.Shared)
		}
	}
}
