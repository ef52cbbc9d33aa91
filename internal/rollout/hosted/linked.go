package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ownMembers returns the members without the linked stacks, which are defined on the server and which a rollout plans
// but never applies (docs/reference/vcs.md#pull-requests).
func (members Members) ownMembers() Members {
	return slices.DeleteFunc(slices.Clone(members), func(m *Member) bool { return m.Linked })
}

// OwnKeys returns the keys of the stacks that the rollout can apply.
func (members Members) OwnKeys() []string {
	return members.matchingKeys(func(m *Member) bool { return !m.Linked })
}

// linkedVerdict returns the verdict that counts the linked stacks with changes, or "" if there are none.
func (members Members) linkedVerdict() string {
	changed := members.matchingKeys(func(m *Member) bool { return m.Linked && m.Is(api.StackPlanned) })
	if len(changed) == 0 {
		return ""
	}
	return "Changes in " + problem.Count(len(changed), "linked stack", "linked stacks")
}

// linkedOverrideAdvice explains when the policy failure of a linked stack can be overridden. It returns "" unless
// such a stack is denied only by soft-mandatory policies.
func (members Members) linkedOverrideAdvice() string {
	if !slices.ContainsFunc(members, func(m *Member) bool { return m.OnlySoft && m.Is(api.StackRefused) }) {
		return ""
	}
	return " A linked stack's soft-mandatory failure can be overridden only on its run after the merge."
}

// AddLinkedStack adds a linked stack to a new rollout. archive is the digest of the commit's files, which a rollout
// without stacks of its own has not stored before.
func (r *Rollout) AddLinkedStack(m *Member, archive string) {
	r.Archive = archive
	r.Members = append(r.Members, m)
	slices.SortStableFunc(r.Members, func(a, b *Member) int { return a.Wave - b.Wave })
}
