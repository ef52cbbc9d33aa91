package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// This file keeps a rollout from locking, or waiting for, the stacks that only read its stacks and that it does not change.

// IsUnchangedReader reports whether a stack is planned only because it depends on another stack, and neither the stack nor
// an output that it reads has changes. Such a stack is locked only if it has changes after its dependency's apply.
func (members Members) IsUnchangedReader(m *Member) bool {
	if len(m.Reasons) == 0 || m.HasEditedInput() || !m.Is(api.StackUnchanged) {
		return false
	}
	return len(members.previewedUpstreams(m)) == 0
}

// ListSettledReaders returns the stacks that [Members.IsUnchangedReader] reports, once the rollout has nothing
// left to apply. From then on, other changes to those stacks do not concern the rollout.
func (r *Rollout) ListSettledReaders() []*Member {
	if r.Busy() || len(r.Unfinished()) > 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *Member) bool { return !r.Members.IsUnchangedReader(m) })
}

// HasEditedInput reports whether a stack is in the rollout for any reason other than a change in its dependencies.
func (m *Member) HasEditedInput() bool {
	return slices.ContainsFunc(m.Reasons, func(why api.Reason) bool { return why != api.ReasonReadsState && why != api.ReasonDependent })
}

// SpareReader marks a stack as unchanged, without a plan, if another pull request holds its lock and this pull
// request changes nothing that it reads. A plan could only undo the lock holder's changes. SpareReader reports
// whether the stack is spared, or left out because it is held; it stays spared after the lock is released.
func (r *Rollout) SpareReader(m *Member) bool {
	isOpen := r.Kind == v1.RolloutPullRequest && !r.isMerged()
	isHeld := isOpen && m.LockedBy > 0
	if m.isHeld() && r.Kind == v1.RolloutPullRequest && m.Is(v1.StackPending) && r.keepsInputsOf(m) {
		m.leaveOut("no output that it reads changes")
	}
	if isHeld && !m.LeftOut && m.Is(v1.StackPending, api.StackUnchanged) && r.keepsInputsOf(m) {
		m.Spared = true
		m.Status = api.StackUnchanged
		m.SkipReason = "left to " + HolderName(m.LockedBy) + "; no output that it reads changes"
	}
	// Another pull request may promote the release, and an edit that undoes it then has changes after all.
	if !r.isSpared(m) || (m.LeftOut && m.HasEditedInput()) {
		return false
	}
	m.LockedBy = 0
	return true
}

// isSpared reports whether [Rollout.SpareReader] has spared a stack. It becomes false if a later plan of a
// dependency changes an output after all.
func (r *Rollout) isSpared(m *Member) bool { return m.LeftOut || (m.Spared && r.keepsInputsOf(m)) }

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
