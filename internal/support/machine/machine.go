// Package machine derives defaults from the processors and memory that this process may use.
package machine

import "runtime"

const (
	// stackMemory is roughly the peak memory, in bytes, of the tool and the AWS provider for a small stack.
	stackMemory = 1 << 30
	// stacksPerCore is above one because a stack spends much of its time waiting for APIs.
	stacksPerCore = 2
	stacksMax     = 64
)

// Parallelism returns the default number of stacks to run at once
// (docs/reference/rollouts.md#parallelism). GOMAXPROCS follows the CPU limit of the cgroup.
func Parallelism() int { return parallelismFor(runtime.GOMAXPROCS(0), totalMemory()) }

// parallelismFor returns the number of stacks to run at once on a machine. memory is in bytes, or 0 if it is unknown.
func parallelismFor(cores int, memory uint64) int {
	if memory == 0 {
		return min(cores, stacksMax)
	}
	return max(1, min(cores*stacksPerCore, int(memory/stackMemory), stacksMax))
}
