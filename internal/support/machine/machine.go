// Package machine derives defaults from the processors and memory that this process may use.
package machine

import (
	"runtime"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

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

// totalMemory returns the memory that this process may use, in bytes, or 0 if it is unknown. The result is the lowest of
// the physical memory and the limits of the process's cgroup and its ancestors.
func totalMemory() uint64 {
	physical, _ := memlimit.FromSystem() // 0 after an error
	if limit, err := memlimit.FromCgroup(); err == nil {
		return min(limit, physical)
	}
	return physical
}

// parallelismFor returns the number of stacks to run at once on a machine. memory is in bytes, or 0 if it is unknown.
func parallelismFor(cores int, memory uint64) int {
	if memory == 0 {
		return min(cores, stacksMax)
	}
	return max(1, min(cores*stacksPerCore, int(memory/stackMemory), stacksMax))
}
