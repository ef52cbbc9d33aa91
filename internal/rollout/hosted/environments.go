package hosted

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// This file orders a rollout's stacks by whole environments (docs/reference/rollouts.md#promotion). A list of the earlier
// stacks in each member would be quadratic, so the order follows from the environments and the waves.

// precedes reports whether a change reaches the stack's environment before that of later.
func (m *Member) precedes(later *Member) bool {
	return m.Promoted && later.Promoted && m.EnvironmentOrder < later.EnvironmentOrder
}

// ObservePushes records which of a branch's pushes have changed the stack. nil stands for any.
func (m *Member) ObservePushes(pushes []string) { m.Pushes = pushes }

func (m *Member) sharesChange(other *Member) bool {
	return m.Pushes == nil || other.Pushes == nil || slices.ContainsFunc(m.Pushes, func(push string) bool { return slices.Contains(other.Pushes, push) })
}

// listPredecessors returns the keys of the stacks that are applied before m: its nearest dependencies, those of its after
// setting, and those that the same change affects in earlier environments.
func (members Members) listPredecessors(m *Member) []string {
	keys := m.predecessors()
	if !m.Promoted {
		return keys
	}
	for _, earlier := range members {
		if earlier.Wave < m.Wave && earlier.precedes(m) && earlier.sharesChange(m) {
			keys = append(keys, earlier.Key)
		}
	}
	return keys
}

// OrderWaves numbers the waves again, and sorts the stacks. A stack goes before one of an earlier environment only if
// that one waits for it.
func (r *Rollout) OrderWaves() {
	r.followFormerReaders()
	placed := map[string]bool{}
	isPlaced := func(key string) bool { return placed[key] || r.Member(key) == nil }
	left := slices.Clone(r.Members)
	for wave := 0; len(left) > 0; wave++ {
		ready := slices.DeleteFunc(slices.Clone(left), func(m *Member) bool {
			return slices.ContainsFunc(m.predecessors(), func(key string) bool { return !isPlaced(key) })
		})
		for _, m := range left.selectInTurn(ready) {
			m.Wave = wave
			placed[m.Key] = true
		}
		left = slices.DeleteFunc(left, func(m *Member) bool { return placed[m.Key] })
	}
	slices.SortFunc(r.Members, func(a, b *Member) int { return cmp.Or(cmp.Compare(a.Wave, b.Wave), cmp.Compare(a.Key, b.Key)) })
}

// selectInTurn returns the stacks of the next wave, which is never empty. ready are those of the members whose dependencies have a wave.
func (members Members) selectInTurn(ready Members) Members {
	first := &Member{}
	for _, m := range members {
		if m.Promoted && (!first.Promoted || m.precedes(first)) {
			first = m
		}
	}
	if inTurn := slices.DeleteFunc(slices.Clone(ready), first.precedes); len(inTurn) > 0 {
		return inTurn
	}

	needed := map[string]bool{}
	members.markAwaited(first, needed)
	if awaited := slices.DeleteFunc(slices.Clone(ready), func(m *Member) bool { return !needed[m.Key] }); len(awaited) > 0 {
		return awaited
	}
	return members // they form a cycle, which the scan reports
}

func (members Members) markAwaited(m *Member, awaited map[string]bool) {
	for _, key := range m.predecessors() {
		if next := members.Find(key); next != nil && !awaited[key] {
			awaited[key] = true
			members.markAwaited(next, awaited)
		}
	}
}

// followFormerReaders lets a stack stop reading one of an earlier environment before that one changes.
func (r *Rollout) followFormerReaders() {
	for _, reader := range r.Members {
		for _, key := range slices.Concat(reader.FormerDependencies, r.PendingCutovers[reader.Key]) {
			m := r.Member(key)
			if m != nil && m.precedes(reader) && !slices.Contains(m.Follows, reader.Key) && !r.Members.waitsFor(reader, key, map[string]bool{}) {
				m.Follows = append(m.Follows, reader.Key)
			}
		}
	}
}

// HasEnvironments reports whether the order of environments concerns any of the stacks.
func (members Members) HasEnvironments() bool {
	return slices.ContainsFunc(members, func(m *Member) bool { return m.Promoted })
}

// describeWaysOn returns the ways to go on once an open pull request has applied its first environments, or "".
func (r *Rollout) describeWaysOn() string {
	if r.Kind != v1.RolloutPullRequest || r.isMerged() {
		return ""
	}
	unapplied := r.Unapplied()
	var left []string
	isBegun := false
	for _, m := range slices.SortedStableFunc(slices.Values(r.Members), func(a, b *Member) int { return a.EnvironmentOrder - b.EnvironmentOrder }) {
		flag := "--environment " + wordOr(m.Environment, "NAME")
		switch {
		case slices.Contains(unapplied, m.Key) && !m.Promoted:
			return ""
		case slices.Contains(unapplied, m.Key) && !slices.Contains(left, flag):
			left = append(left, flag)
		case len(left) == 0 && m.Promoted && (m.Is(api.StackApplied) || slices.Contains(r.AppliedBefore, m.Key)):
			isBegun = true
		}
	}
	if !isBegun || len(left) == 0 {
		return ""
	}
	text := " For one environment, add `" + left[0] + "`."
	if len(left) == 1 {
		text = " That applies the last environment."
	}
	text += " To wait, leave this pull request open."
	if len(r.Members.SkipRefusals(unapplied, "")) > 0 {
		return text
	}
	return text + " To merge now and promote later, comment `assize skip " + strings.Join(left, " ") + " --reason TEXT`."
}
