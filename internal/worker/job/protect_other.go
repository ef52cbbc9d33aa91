//go:build !linux

package job

// Systems other than Linux have no sandbox: their runs are unconfined and must be trusted.

// ProtectProcess does nothing on systems other than Linux.
func ProtectProcess() error { return nil }

func protectProgram(path string) (string, error) { return path, nil }
