//go:build !linux && !darwin

package machine

// memory is unknown on this system.
func memory() uint64 { return 0 }
