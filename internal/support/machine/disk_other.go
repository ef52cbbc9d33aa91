//go:build !linux && !darwin

package machine

// statDisk reports no size on a system that runs no server.
func statDisk(string) (Disk, error) { return Disk{}, nil }
