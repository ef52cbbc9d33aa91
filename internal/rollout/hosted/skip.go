package hosted

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// IsSkipped reports whether the pull request leaves the stack unapplied
// (docs/reference/pull-requests.md#skip-a-stack). A skipped stack is still planned, and still needs its approvals.
func (m *Member) IsSkipped() bool { return m.Skip != nil }

// SkippedKeys returns the keys of the stacks that the pull request skips.
func (members Members) SkippedKeys() []string { return members.matchingKeys((*Member).IsSkipped) }

// ApplicableKeys returns the keys that an apply can select.
func (members Members) ApplicableKeys() []string {
	return members.matchingKeys(func(m *Member) bool { return !m.Linked && !m.IsSkipped() })
}

// activeKeys is [Members.Keys] without the skipped stacks.
func (members Members) activeKeys(statuses ...api.StackStatus) []string {
	return members.matchingKeys(func(m *Member) bool { return m.Is(statuses...) && !m.IsSkipped() })
}

// WithDependents returns keys and the stacks that cannot be applied without them.
func (members Members) WithDependents(keys []string) []string {
	reached := map[string]bool{}
	return members.matchingKeys(func(m *Member) bool {
		reached[m.Key] = slices.Contains(keys, m.Key) || slices.ContainsFunc(m.After, func(key string) bool { return reached[key] })
		return reached[m.Key]
	})
}

// SetSkips marks the stacks in skips and their dependents as skipped, and clears the mark of every other stack.
func (members Members) SetSkips(skips map[string]v1.StackSkip) {
	marked := map[string]v1.StackSkip{}
	for _, m := range members.ownMembers() {
		skip, found := skips[m.Key]
		for _, key := range m.After {
			if inherited, ok := marked[key]; ok && !found {
				skip = inherited
				found = true
				skip.Via = cmp.Or(skip.Via, key)
			}
		}

		m.Skip = nil
		if found {
			m.Skip = &skip
			marked[m.Key] = skip
		}
	}
}

// SkipperRefusals returns the reasons why a user may not skip some planned and some deleted stacks. The user must be
// allowed to apply them all.
func (r *Rollout) SkipperRefusals(people require.People, login string, planned, deleted []string) []problem.Notice {
	all := *r
	for _, m := range r.DestroyPreview.Members {
		if slices.ContainsFunc(deleted, func(key string) bool { return stack.Selects(key, m.Key) }) {
			all.Members = append(slices.Clip(all.Members), m)
			planned = append(slices.Clip(planned), m.Key)
		}
	}
	return all.RequesterRefusals(people, login, planned)
}

// SkipRefusals returns the reasons why some of the given stacks cannot be skipped, that is, left unapplied
// until after the merge.
func (members Members) SkipRefusals(keys []string, hint string) []problem.Notice {
	var out refusals
	out.addFault(members.matchingKeys(func(m *Member) bool {
		special := m.Operation != nil || m.MovedFrom != ""
		unknown := m.Unreadable || m.Is(v1.StackUncertain)
		return slices.Contains(keys, m.Key) && (special || unknown || members.hasHalfMove(m))
	}), "skip", "an operation, a rename, invalid syntax or an interrupted apply rules out skipping", hint)
	return out
}

// skipBlockers returns the refusals for skipped stacks that have since changed in a way that rules out skipping.
func (r *Rollout) skipBlockers() []problem.Notice {
	if r.Kind == v1.RolloutPush { // its stacks are held, which nothing rules out
		return nil
	}
	return r.Members.SkipRefusals(r.Members.SkippedKeys(), "to withdraw the skip, comment `assize reset`")
}

// ResumeAdvice says how to apply the skipped stacks, if there are any.
func (r *Rollout) ResumeAdvice() string {
	switch {
	case len(r.Members.SkippedKeys()) == 0:
		return ""
	case !r.isMerged():
		return "To apply the skipped stacks, comment `assize reset`, review their plans, then comment `assize apply`."
	}
	return "To promote the change to the skipped stacks, comment `assize apply`."
}
