package flow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/settings"
)

// ListChangedPullRequests returns the pull requests that have changed since the last read. Every
// open pull request counts as changed if the default branch has moved or the trial has ended.
func (st *State) ListChangedPullRequests(known, open []forge.PullRequest) []int {
	moved, changed := st.FetchedTip != "" && st.FetchedTip != st.Tip || st.OnTrial != st.Repository.PlanOnly, map[int]bool{}
	for _, pr := range known {
		changed[pr.Number] = true
	}
	for _, pr := range open {
		changed[pr.Number] = moved || !slices.ContainsFunc(known, func(k forge.PullRequest) bool {
			return k.Number == pr.Number && k.Head == pr.Head && k.Updated.Equal(pr.Updated)
		})
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(changed)), func(number int) bool { return !changed[number] })
}

// ObservePoll records the default branch's tip and the trial mode, so that the next poll can detect a change.
func (st *State) ObservePoll() {
	st.Tip, st.FirstTip = st.FetchedTip, cmp.Or(st.FirstTip, st.Tip, st.FetchedTip)
	st.OnTrial = st.Repository.PlanOnly
}

// ObserveBranchTips does the same for the environment branches.
func (st *State) ObserveBranchTips(tips map[string]string) {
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
func (st *State) IsDriftDue() bool { return !st.NextDrift.IsZero() && !st.Now.Before(st.NextDrift) }

// ScheduleDrift sets the time of the next drift check.
func (st *State) ScheduleDrift(schedule string) {
	st.Schedule, st.NextDrift = schedule, settings.NextDrift(schedule, st.Now)
}
