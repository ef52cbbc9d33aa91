package daemontest

import (
	"os"

	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// A server starts its own binary to scan repositories and for sandboxes. Here that is a test binary, which
// would otherwise run its tests again.
func init() {
	if code, handled := sandbox.Main(os.Args[1:]); handled {
		os.Exit(code)
	}
	if len(os.Args) > 2 && os.Args[1] == confine.Argument && os.Args[2] == commits.ScanWork {
		os.Exit(confine.Child(map[string]confine.Work{commits.ScanWork: commits.Scan}))
	}
}
