package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// This file keeps a rollout from holding, or waiting for, the readers that it does not change.

// IsUnchangedReader reports whether a stack is planned only because it depends on another, and neither it nor an
// output that it reads has changes. Such a stack is locked only if it has changes after its dependency's apply.
func (members Members) IsUnchangedReader(m *Member) bool {
	if len(m.Reasons) == 0 || m.HasEditedInput() || !m.Is(api.StackUnchanged) {
		return false
	}
	return len(members.previewedUpstreams(m)) == 0
}

// ListSettledReaders returns the unchanged readers once nothing is left to apply. Other changes to them are then
// no concern of the rollout.
func (r *Rollout) ListSettledReaders() []*Member {
	if r.Busy() || len(r.Unfinished()) > 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *Member) bool { return !r.Members.IsUnchangedReader(m) })
}

// HasEditedInput reports whether a stack is selected for more than its dependencies.
func (m *Member) HasEditedInput() bool {
	return slices.ContainsFunc(m.Reasons, func(why api.Reason) bool { return why != api.ReasonReadsState && why != api.ReasonDependent })
}

// SpareReader leaves a stack to the other pull request that holds it, if this one changes nothing that it reads. A plan
// could only undo the holder's changes. It reports whether the stack is spared, which outlasts that lock.
func (r *Rollout) SpareReader(m *Member) bool {
	isOpen := r.Kind == v1.RolloutPullRequest && !r.isMerged()
	isHeld := isOpen && m.LockedBy > 0
	if isHeld && m.Is(v1.StackPending, api.StackUnchanged) && r.keepsInputsOf(m) {
		m.Spared = true
		m.Status = api.StackUnchanged
		m.SkipReason = "left to " + HolderName(m.LockedBy) + "; no output that it reads changes"
	}
	if !r.isSpared(m) {
		return false
	}
	m.LockedBy = 0
	return true
}

// isSpared becomes false if a later plan of a dependency changes an output after all.
func (r *Rollout) isSpared(m *Member) bool { return m.Spared && r.keepsInputsOf(m) }

// keepsInputsOf reports whether a stack is affected only through states whose outputs stay the same.
func (r *Rollout) keepsInputsOf(m *Member) bool {
	onlyReads := slices.Equal(m.Reasons, []api.Reason{api.ReasonReadsState}) && len(m.After) > 0
	if !onlyReads || m.Operation != nil || len(m.Moved) > 0 {
		return false
	}
	return !slices.ContainsFunc(m.After, func(key string) bool {
		upstream := r.Member(key)
		if upstream == nil {
			return true
		}
		wasPlanned := upstream.Summary != nil || r.isSpared(upstream)
		mayDiffer := upstream.NewOutputs || slices.Contains(r.AppliedBefore, key)
		return !wasPlanned || mayDiffer || !slices.Contains(m.Reads, key)
	})
}
