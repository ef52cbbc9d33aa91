package flow

import (
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file has the decisions for the rollouts that only plan and never apply: merge groups,
// drift checks, and the plans that follow an apply in another repository.

// TakePlanRequests consumes the queued commands for a rollout that only plans, such as a drift check. It reports
// whether a new rollout is needed even if the commit is unchanged.
func (st *State) TakePlanRequests() (wanted bool) {
	r := st.Rollout
	requested := false
	for _, c := range st.Commands {
		if c.Verb == hosted.VerbPlan {
			requested = true
			st.Requests.addRequested(c.Stacks)
		} else if c.Verb == verbRepaired {
			st.Published.observeRepairs(r, c.Stacks)
		}
	}
	st.Consumed = len(st.Commands)
	if r == nil || r.Stale {
		return true
	}
	checkingDrift := st.Kind == v1.RolloutDrift && r.Busy()
	return requested && !checkingDrift
}

// ListPlannedRefs returns the refs that a plan-only rollout, such as that of a merge group, must fetch besides the
// default branch, and whether it must fetch at all. wanted is the result of [State.TakePlanRequests].
func (st *State) ListPlannedRefs(ref string, wanted bool) (refs []string, needed bool) {
	if st.Kind != v1.RolloutMergeGroup {
		return nil, wanted
	}
	// Limit the retries of the fetch, because the forge deletes a merge group's branch when its pull request leaves the
	// merge queue.
	return []string{ref}, st.Hinted && st.MayRetry() && strings.HasPrefix(ref, "refs/heads/")
}

// SelectPlanned returns which stacks to plan at a commit: all stacks in a drift check, the
// changed stacks in a merge group, and otherwise the requested stacks.
func (st *State) SelectPlanned(commit string) hosted.Selection {
	s := hosted.Selection{Commit: commit, Trusted: st.FetchedTip, Diff: st.Kind == v1.RolloutMergeGroup, Named: st.Requested}
	if st.Kind == v1.RolloutDrift {
		s.Named = []string{"**"}
	}
	return s
}
