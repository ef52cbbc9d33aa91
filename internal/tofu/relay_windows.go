package tofu

import (
	"os"
	"os/exec"
	"syscall"
)

// passTo lets the relay inherit the spool's reader, and returns the handle that the reader has in the relay.
func (p *spoolPart) passTo(relay *exec.Cmd) uintptr {
	handle := syscall.Handle(p.reader.Fd())
	// Ignore the error: if the file handle cannot be made inheritable, starting the relay process fails.
	_ = syscall.SetHandleInformation(handle, syscall.HANDLE_FLAG_INHERIT, syscall.HANDLE_FLAG_INHERIT)
	relay.SysProcAttr.AdditionalInheritedHandles = append(relay.SysProcAttr.AdditionalInheritedHandles, handle)
	return uintptr(handle)
}

// watchTool returns a function that waits until the tool exits. It opens the process at
// once, before its PID can be reused.
func watchTool(pid int) (wait func(*spool)) {
	tool, err := os.FindProcess(pid)
	return func(*spool) {
		if err == nil {
			_, _ = tool.Wait()
		}
	}
}
