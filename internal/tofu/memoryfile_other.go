//go:build !linux

package tofu

import "os"

// openMemoryFile returns nil, because only Linux has files in memory.
func openMemoryFile([]byte) *os.File { return nil }
