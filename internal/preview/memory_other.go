//go:build !linux

package preview

import "os"

func openMemoryFile() *os.File { return nil }
