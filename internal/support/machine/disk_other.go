//go:build !linux && !darwin

package machine

// statDisk reports a size of zero, because the server does not run on this operating system.
func statDisk(string) (Disk, error) { return Disk{}, nil }
