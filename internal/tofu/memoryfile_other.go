//go:build !linux

package tofu

import (
	"errors"
	"os"
)

// openMemoryFile returns nil, because only Linux has files in memory.
func openMemoryFile([]byte) *os.File { return nil }

func openMemorySpool() (file, reader *os.File, err error) { return nil, nil, errors.ErrUnsupported }

func (*spoolPart) releaseForwarded() {}
