//go:build !linux && !darwin

package providerhost

import (
	"io/fs"
	"os"
	"syscall"
	"time"
)

// Supported reports whether this system can run a host. The functions for a host are never used here.
const Supported = false

func hostAttributes() *syscall.SysProcAttr { return nil }
func ownProgram() string                   { return "" }
func peerEnviron(int) ([]string, error)    { return nil, errElsewhere }
func killGroup(int)                        {}
func controlFile() *os.File                { return nil }
func startTime(int) string                 { return "" }

// runningDataDirs returns nothing, because there is no /proc to read.
func runningDataDirs() []string { return nil }

// fileIdentity leaves only the size and the modification time to tell that a file has changed.
func fileIdentity(info fs.FileInfo) (string, time.Time) { return "", info.ModTime() }
