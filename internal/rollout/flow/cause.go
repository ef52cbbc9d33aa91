package flow

import (
	"cmp"
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	plancause "github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file collects the evidence for the causes of a pull request's changes (docs/concepts/causes.md).

// DescribeHistory says how the resources of a stack came to differ from the base branch. base is that branch's record.
func (st *State) DescribeHistory(m *hosted.Member, base *Record) (h plancause.History) {
	r := st.Rollout
	if st.Kind != v1.RolloutPullRequest || !st.PullRequest.Open || m.Linked {
		return h
	}
	h.BaseUnapplied = base.Push.mayBeUnapplied(m.Key)
	// A branch has no scanned commit before its first push, and so nothing unapplied that the server could know of.
	h.Known = base.Push.Scanned == "" || base.Push.Scanned == cmp.Or(r.EnvBranch.Tip, r.Tip)

	unmerged := st.indexAliases().collectUnmerged(m)
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(unmerged))) {
		h.Leftovers = append(h.Leftovers, plancause.Leftover{PullRequest: number, Own: number == st.PullRequest.Number, Addresses: unmerged[number].Addresses})
	}

	h.UpstreamVariables = m.Inputs.Variables
	for _, key := range slices.Concat(m.Reads, m.After) {
		upstream := r.Member(key)
		if upstream != nil && upstream.Destroys() && !slices.Contains(m.Reads, key) {
			continue // a destroy reverses the order, so this is a reader of the stack
		}
		h.UpstreamApplied = h.UpstreamApplied || slices.Contains(r.AppliedBefore, key) || upstream != nil && upstream.AppliedAt > 0
		h.UpstreamChanged = h.UpstreamChanged || h.UpstreamApplied || upstream != nil && causesOutputChanges(upstream)
		h.UpstreamInDoubt = h.UpstreamInDoubt || upstream != nil && mayCauseOutputChanges(upstream)
	}
	return h
}

// causesOutputChanges reports whether the pull request changes a stack's outputs, by their code or through a resource.
func causesOutputChanges(m *hosted.Member) bool {
	return m.OutputChanges > 0 && (m.Causes == nil || m.Causes.Own > 0)
}

func mayCauseOutputChanges(m *hosted.Member) bool {
	return m.OutputChanges > 0 && m.Causes != nil && m.Causes.Unknown > 0
}

// SelectBasePlans returns the stacks whose plans of the base branch must start, and the selection that resolves them.
// Such a plan is made only if an approval rule has no other objection.
func (st *State) SelectBasePlans(users People) (due hosted.Members, s hosted.Selection) {
	r := st.Rollout
	if !st.PullRequest.Open || r.Selected != nil {
		return nil, s
	}
	s = hosted.Selection{Commit: cmp.Or(r.MergedWith, r.EnvBranch.Base, r.BaseCommit), Trusted: r.BaseCommit, EnvBranch: r.EnvBranch, OfDeleted: true}
	for _, key := range st.decideOpen(users).AwaitsBase {
		if m := r.Member(key); m.BasePlan.IsDue() {
			due = append(due, m)
			s.Named = append(s.Named, key)
		}
	}
	return due, s
}

// SelectEndedBasePlans returns the stacks whose plans of the base branch have ended since the last pass. It fails a
// plan whose run has disappeared.
func (st *State) SelectEndedBasePlans(runs []hosted.RunProgress) (ended hosted.Members) {
	for _, m := range st.Rollout.Members {
		i := slices.IndexFunc(runs, func(x hosted.RunProgress) bool { return x.ID == m.BasePlan.Run })
		switch {
		case !m.BasePlan.Running:
		case i < 0:
			m.FailBasePlan()
		case runs[i].Stage.Final():
			ended = append(ended, m)
		}
	}
	return ended
}
