//go:build !linux

package job

// Other systems have no sandbox: their runs are unconfined and must be trusted.

// ProtectProcess does nothing.
func ProtectProcess() error { return nil }

func protectProgram(path string) (string, error) { return path, nil }
