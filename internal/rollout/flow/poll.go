package flow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/settings"
)

// ListChangedPullRequests returns the pull requests that have changed since the last read. At the end of a
// trial that includes every open one, and after a push to the default branch all but the unaffected ones.
func (p Poller) ListChangedPullRequests(known, open []forge.PullRequest, unaffected map[int]bool) (changed []int) {
	unlisted := map[int]forge.PullRequest{}
	for _, pr := range known {
		unlisted[pr.Number] = pr
	}
	for _, pr := range open {
		last := unlisted[pr.Number]
		delete(unlisted, pr.Number)
		updated := last.Head != pr.Head || !last.Updated.Equal(pr.Updated)
		affected := p.HasNewTip() && !unaffected[pr.Number]
		if updated || affected || p.state.OnTrial != p.state.Repository.PlanOnly {
			changed = append(changed, pr.Number)
		}
	}
	changed = slices.AppendSeq(changed, maps.Keys(unlisted))
	slices.Sort(changed)
	return changed
}

// HasNewTip reports whether the default branch has changed since the last poll.
func (p Poller) HasNewTip() bool {
	return p.state.FetchedTip != "" && p.state.FetchedTip != p.state.Tip
}

// DependsOnlyOnFootprint reports whether a push to the default branch matters to an open pull request only if their footprints overlap.
func (c Contributor) DependsOnlyOnFootprint() bool {
	r := c.Rollout
	settled := !c.Due && !r.Stale && r.Error == ""
	dependsOnMore := func(m *remote.Member) bool { return m.Linked || m.Destroys() || !m.Inherits.IsZero() }
	return settled && r.Footprint != nil && !slices.ContainsFunc(r.Members, dependsOnMore)
}

// ObservePoll records the default branch's tip and the trial mode, so that the next poll can detect a change.
func (p Poller) ObservePoll() {
	st := p.state
	st.FirstTip = cmp.Or(st.FirstTip, st.Tip, st.FetchedTip)
	st.Tip = st.FetchedTip
	st.OnTrial = st.Repository.PlanOnly
}

// ObserveBranchTips records the tips of the environment branches, so that the next poll can detect a change.
func (p Poller) ObserveBranchTips(tips map[string]string) {
	st := p.state
	first := map[string]string{}
	for name, tip := range tips {
		first[name] = cmp.Or(st.FirstTipOf(name), tip)
	}
	st.FirstTips = first
	st.BranchTips = tips
	st.BranchesAt = st.FetchedTip
}

// FirstTipOf returns the first tip that the server saw of an environment branch, or of the default branch for "".
func (r *Record) FirstTipOf(envBranch string) string {
	if envBranch == "" {
		return cmp.Or(r.FirstTip, r.Tip)
	}
	return cmp.Or(r.FirstTips[envBranch], r.BranchTips[envBranch])
}

// IsDriftDue reports whether the scheduled drift check must start.
func (p Poller) IsDriftDue() bool {
	return !p.state.NextDrift.IsZero() && !p.state.Now.Before(p.state.NextDrift)
}

// ScheduleDrift sets the time of the next drift check.
func (p Poller) ScheduleDrift(schedule string) {
	st := p.state
	st.Schedule = schedule
	st.NextDrift = settings.NextDrift(schedule, st.Now)
}
