package hosted

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
)

// A ServerStack is a stack of a repository with its pull request lock.
type ServerStack struct {
	v1.RepositoryStack
	Applied bool // the pull request that holds the lock has applied the stack
	Unlocks int

	// Unmerged holds what each unmerged pull request has applied to the stack, by the pull request's number. An
	// entry outlasts the lock, until the merge or another complete apply.
	Unmerged map[int]run.UnmergedApply

	State stack.State // the state that identifies the stack across renames; see [Identity]
}

// A RunProgress is the progress of one run in a rollout.
type RunProgress struct {
	ID, Stack string
	Stage     run.Stage
	Events    int
	Released  bool
}
