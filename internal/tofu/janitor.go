package tofu

import "os/exec"

// RemoveAfterKill removes dir if this process dies before it calls stop. It does nothing if the machine has no /bin/sh.
func RemoveAfterKill(dir string) (stop func()) {
	cmd := exec.Command("/bin/sh", "-c", `read -r line; command -p rm -rf -- "$0"`, dir)
	cmd.Env = []string{}
	cmd.SysProcAttr = processAttributes(true)
	// The shell waits on this pipe, which closes when this process ends.
	if _, err := cmd.StdinPipe(); err != nil || cmd.Start() != nil {
		return func() {}
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}
