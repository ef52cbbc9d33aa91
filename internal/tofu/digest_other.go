//go:build !linux

package tofu

import "io/fs"

// versionOf always fails on systems other than Linux. Without a tamper-proof timestamp, every program is hashed again.
func versionOf(fs.FileInfo) (version, bool) { return version{}, false }
