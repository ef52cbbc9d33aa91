//go:build unix

package tofu

import (
	"os/exec"

	"github.com/assize-iac/assize/internal/support/filelock"
)

// passTo lets the relay inherit the reader, and returns its descriptor there.
func (p *spoolPart) passTo(relay *exec.Cmd) uintptr {
	// The tool inherits this lock, so the relay can wait for it to exit.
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
