//go:build !linux && !darwin

package machine

// totalMemory returns 0, because the amount of memory is unknown on this operating system.
func totalMemory() uint64 { return 0 }
