package flow

import (
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// This file decides on the rollouts that never apply: merge groups, drift checks and the plans
// that follow another repository's apply.

// TakePlanRequests consumes the commands, and reports whether even an unchanged commit needs a new rollout.
func (st *State) TakePlanRequests() (wanted bool) {
	r := st.Rollout
	requested := false
	for _, c := range st.Commands {
		if c.Verb == remote.VerbPlan {
			requested = true
			st.Requests.addRequested(c.Stacks)
		}
	}
	st.Consumed = len(st.Commands)
	if r == nil || r.Stale {
		return true
	}
	checkingDrift := st.Kind == v1.RolloutDrift && r.Busy()
	return requested && !checkingDrift
}

// ListPlannedRefs returns the refs to fetch besides the default branch, and whether to fetch at all.
func (st *State) ListPlannedRefs(ref string, wanted bool) (refs []string, needed bool) {
	if st.Kind != v1.RolloutMergeGroup {
		return nil, wanted
	}
	// The branch is deleted when its pull request leaves the queue.
	return []string{ref}, st.Hinted && st.MayRetry() && strings.HasPrefix(ref, "refs/heads/")
}

// SelectPlanned selects the stacks to plan at a commit.
func (st *State) SelectPlanned(commit string) remote.Selection {
	s := remote.Selection{Commit: commit, Trusted: st.FetchedTip, Diff: st.Kind == v1.RolloutMergeGroup, Named: st.Requested}
	if st.Kind == v1.RolloutDrift {
		s.Named = []string{"**"}
	}
	return s
}

// KeepDriftIssues gives next the last rollout's drift.open_issue if its own settings could not be read.
func (st *State) KeepDriftIssues(next *remote.Rollout) {
	if st.Rollout != nil && next.Error != "" && next.Rules.MaxParallel == 0 {
		next.Rules.DriftIssues = st.Rollout.Rules.DriftIssues
	}
}
