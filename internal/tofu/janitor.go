package tofu

import "os/exec"

// RemoveAfterKill removes dir if this process dies before it calls stop. It does nothing without a shell.
func RemoveAfterKill(dir string) (stop func()) {
	cmd := exec.Command("/bin/sh", "-c", `read -r line; command -p rm -rf -- "$0"`, dir)
	cmd.Env = []string{}
	cmd.SysProcAttr = processAttributes(true)
	if _, err := cmd.StdinPipe(); err != nil || cmd.Start() != nil { // the pipe ends with this process
		return func() {}
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}
