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

// ObserveHolder records the other pull request or branch that the stack must wait for. 0 means none.
func (m *Member) ObserveHolder(holder int) { m.LockedBy = holder }

// ObserveOwnUnlock raises the unlock counts after the rollout's own pull request or branch has released the stack s,
// which has the given key. Otherwise the unlock would look like another's, and would outdate the plans.
func (r *Rollout) ObserveOwnUnlock(key string, s ServerStack) {
	for _, m := range r.Members {
		if s.State.ID != "" && s.State == m.State && s.Stack != m.Stack {
			m.AliasUnlocks++
		}
		switch key {
		case m.Key:
			m.Unlocks = s.Unlocks
		case m.MovedFrom:
			m.FormerUnlocks = s.Unlocks
		}
	}
}
