//go:build !linux && !darwin

package providerhost

import (
	"io/fs"
	"os"
	"syscall"
	"time"
)

// Supported reports whether this system can run a provider host. This system cannot, so the functions below
// that serve a host are never called.
const Supported = false

func hostAttributes() *syscall.SysProcAttr { return nil }
func ownProgram() string                   { return "" }
func peerPID(int) (int, error)             { return 0, errElsewhere }
func peerEnviron(int) ([]string, error)    { return nil, errElsewhere }
func killGroup(int)                        {}
func controlFile() *os.File                { return nil }
func startTime(int) string                 { return "" }

// runningDataDirs returns no directories on this system, which has no /proc in which to find running tools.
func runningDataDirs() []string { return nil }

// fileIdentity returns no identity on this system, so only a file's size and modification time show that it has changed.
func fileIdentity(info fs.FileInfo) (string, time.Time) { return "", info.ModTime() }
