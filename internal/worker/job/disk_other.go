//go:build !linux

package job

import "os"

// diskSignals is empty, because only Linux has sandboxes with a disk limit.
var diskSignals map[os.Signal]error
