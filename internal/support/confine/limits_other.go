//go:build !linux

package confine

import "os"

func executablePath() (string, error) { return os.Executable() }

// peakMemory returns 0, because the unit of peak memory differs between systems.
func peakMemory(*os.ProcessState) uint64 { return 0 }
