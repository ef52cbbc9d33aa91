package job

import (
	"os"
	"syscall"
)

// diskSignals maps the signals with which package sandbox reports a lack of disk space to the error for each.
var diskSignals = map[os.Signal]error{syscall.SIGXFSZ: errDiskLimit, syscall.SIGUSR1: errDiskFull}
