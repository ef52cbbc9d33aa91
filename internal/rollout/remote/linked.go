package remote

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// ownMembers omits the linked stacks, which a rollout only plans (docs/reference/vcs.md#pull-requests).
func (r *Rollout) ownMembers() []*Member {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *Member) bool { return m.Linked })
}

// OwnKeys returns the keys of the stacks that the rollout can apply.
func (r *Rollout) OwnKeys() []string {
	return r.matchingKeys(func(m *Member) bool { return !m.Linked })
}

// linkedVerdict returns "" unless a linked stack has changes.
func (r *Rollout) linkedVerdict() string {
	changed := r.matchingKeys(func(m *Member) bool { return m.Linked && m.Is(api.StackPlanned) })
	if len(changed) == 0 {
		return ""
	}
	return "Changes in " + problem.Count(len(changed), "linked stack", "linked stacks")
}

// linkedOverrideAdvice returns "" unless only soft-mandatory failures deny a linked stack.
func (r *Rollout) linkedOverrideAdvice() string {
	if !slices.ContainsFunc(r.Members, func(m *Member) bool { return m.OnlySoft && m.Is(api.StackRefused) }) {
		return ""
	}
	return " A linked stack's soft-mandatory failure can be overridden only on its run after the merge."
}
