package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// StacksMax is the number of stacks that a rollout on a server can have.
const StacksMax = 2000

// ForkMessage explains why a fork's rollout has no plans.
const ForkMessage = "pull requests from forks are not planned, because a plan runs their code with credentials"

// A Selection says which stacks of which commit to plan.
type Selection struct {
	Commit    string
	MergeWith string   // a commit of the base to merge Commit into first, or ""
	Trusted   string   // the commit that supplies settings and policies
	Diff      bool     // select the stacks that differ from trusted
	Named     []string // further keys or patterns
	Tracked   []string // further keys, whose stacks are selected under any key that they have now
	Fork      bool     // refuse to plan anything

	States States // of the keys that the server knows

	OfDeleted bool // Commit is the base, for the stacks that the pull request deletes

	EnvBranch EnvBranch // selects its stacks, and is compared instead of Trusted
}

// CheckPlannable refuses to plan a fork's stacks, or too many.
func CheckPlannable(stacks int, fork bool) error {
	switch {
	case fork && stacks > 0:
		return problem.New(api.Refused, ForkMessage).WithHint("review it and push it to a branch of this repository")
	case stacks > StacksMax:
		return problem.New(api.TooLarge, "%d stacks are affected; the limit is %d", stacks, StacksMax).WithHint("split the change")
	}
	return nil
}

// StateFile returns the path of a local backend's state, or "".
func StateFile(s stack.State) string {
	if s.Type != "local" {
		return ""
	}
	return s.ID
}

// CheckApplied refuses a pull request that has applied a stack and no longer has it under any key.
func CheckApplied(applied []string, states States, members []*Member) error {
	for _, key := range applied {
		isSame := func(m *Member) bool {
			renamed := m.Renames && m.MovedFrom == key
			sameState := m.State.ID != "" && m.State == states[key]
			return m.Key == key || renamed || sameState
		}
		if !slices.ContainsFunc(members, isSame) {
			return absentAppliedStack(key)
		}
	}
	return nil
}

func absentAppliedStack(key string) error {
	return problem.New(api.Conflict, "this pull request applied %s, but no longer contains it", key).
		WithHint("if this pull request added it, remove its resources with the comment: assize destroy %[1]s; "+
			"to leave them behind, comment: assize unlock %[1]s; "+
			"if it was renamed, merge it under its former name first", key)
}

// Fail leaves a new rollout without stacks.
func (r *Rollout) Fail(reason string) {
	r.Members = nil
	r.Error = reason
}
