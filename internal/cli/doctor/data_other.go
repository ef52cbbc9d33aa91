//go:build !unix

package doctor

import "context"

// Data is skipped where files have no Unix owner.
func Data(context.Context) Result {
	return Result{Status: Skipped, Detail: "owners are checked only on Linux and macOS"}
}
