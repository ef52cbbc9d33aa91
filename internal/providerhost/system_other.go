//go:build !linux

package providerhost

import (
	"io/fs"
	"os"
	"syscall"
	"time"
)

// Supported reports whether this system can run a host. Only Linux can end providers
// together with a host that is killed, so the functions below are never used.
const Supported = false

func hostAttributes() *syscall.SysProcAttr     { return nil }
func providerAttributes() *syscall.SysProcAttr { return nil }
func killGroup(int)                            {}
func controlFile() *os.File                    { return nil }
func startTime(int) string                     { return "" }

// runningDataDirs returns nothing, because there is no /proc to read.
func runningDataDirs() []string { return nil }

// fileIdentity leaves only the size and the modification time to tell that a file has changed.
func fileIdentity(info fs.FileInfo) (string, time.Time) { return "", info.ModTime() }
