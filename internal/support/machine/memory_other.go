//go:build !linux && !darwin

package machine

// totalMemory is unknown on this system.
func totalMemory() uint64 { return 0 }
