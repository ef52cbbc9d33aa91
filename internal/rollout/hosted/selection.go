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
	MergeWith string   // a commit of the base branch to merge with Commit before planning, or ""
	HeadOnly  bool     // the base branch may not be merged; see [Baseline]
	Trusted   string   // the commit that supplies settings and policies
	Diff      bool     // select the stacks that differ between Commit and Trusted
	Named     []string // keys or patterns of further stacks to select
	Tracked   []string // keys of further stacks to select, even if they have been renamed since
	Fork      bool     // the commit comes from a fork, so nothing may be planned

	States States // the states of the stacks that the server knows, by key

	OfDeleted bool // Commit is the base commit, which is read for the stacks that the pull request deletes

	EnvBranch EnvBranch // if set, this branch's stacks are selected, and compared with the branch instead of with Trusted
}

// CheckPlannable refuses to plan any stack of a fork, or more than [StacksMax] stacks.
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

// Fail records why a new rollout cannot be planned, and removes its stacks.
func (r *Rollout) Fail(reason string) {
	r.Members = nil
	r.Error = reason
}
