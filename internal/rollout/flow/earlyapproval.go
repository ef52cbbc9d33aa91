package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file handles early approvals, which reviewers give before the plans are ready. An early
// approval covers the first plan of each stack that Assize had announced it would plan, unless that plan destroys or
// replaces something.

func plannedCode(r *hosted.Rollout) approval.Code {
	return approval.Code{Commit: r.Commit, MergedWith: r.MergedWith}
}

// plansHead reports whether there is a rollout of the pull request's current head commit, and that rollout has not
// been superseded. A closed one counts, because an approval that is first read after a reopen was given for its code.
func (st *State) plansHead() bool {
	r := st.Rollout
	return r != nil && r.Status != v1.RolloutSuperseded && r.Head == st.PullRequest.Head
}

// listAffected returns the stacks that a reviewer of the commit expects to be planned. A stack that is planned only
// because of a comment or an earlier apply is not among them.
func listAffected(r *hosted.Rollout) (keys []string) {
	for _, m := range r.Members {
		if !slices.Equal(m.Reasons, []api.Reason{api.ReasonRequested}) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// ObserveChecks notes that the checks have been written. Until there is a sticky comment, they announce the stacks.
func (st *State) ObserveChecks() {
	r := st.Rollout
	if st.Kind == v1.RolloutPullRequest && st.Published.Comment == 0 && r.IsLive() && r.Status == v1.RolloutPlanning {
		st.Reviews.observeAnnounced(r, st.Now)
	}
}

// observeAnnounced tells the ledger that reviewers can see which stacks are planned, but no plan and no operation.
func (rv *Reviews) observeAnnounced(r *hosted.Rollout, now time.Time) {
	v := approval.View{Head: r.Head, Rollout: r.ID, Since: now}
	rv.Ledger.Show(v, approval.Progress{Planning: listAffected(r), Code: plannedCode(r)})
}

// addFirstPlans extends the approvals that were given before any plan was ready to the rollout's first plans.
func (st *State) addFirstPlans() {
	if st.plansHead() {
		st.Reviews.coverFirstPlans(st.Rollout, listAffected(st.Rollout))
	}
}

// coverFirstPlans extends each approval that was given before the plans were ready to the finished plans of the
// affected stacks.
func (rv *Reviews) coverFirstPlans(r *hosted.Rollout, affected []string) {
	v, progress := describeView(r)
	v.Unfinished = len(progress.Planning) > 0
	for _, m := range r.Members {
		if v.Runs[m.Key] != "" && m.PlansDestroy() {
			v.Runs[m.Key] = "" // it still counts as the first plan, so that no later one takes its place
		}
	}
	if rv.Ledger.AddFirstPlans(v, approval.Announcement{Code: progress.Code, Stacks: affected}) {
		rv.markApproved(r)
	}
}

// ListAnnouncedCode returns the code that was announced to early approvals and that differs from the code now planned,
// because the head was merged with another base commit. The caller compares each entry with the planned code, and calls
// [State.ObserveAnnouncedCode].
func (st *State) ListAnnouncedCode() []approval.Code {
	if !st.plansHead() {
		return nil
	}
	return st.Ledger.ListAnnouncedCode(st.Rollout.Head, plannedCode(st.Rollout))
}

// ObserveAnnouncedCode handles a change of the planned code since approvals were given without any plan being ready.
// change is the difference from the earlier code. Those approvals then cover the first plans only of the stacks whose
// inputs are unchanged.
func (st *State) ObserveAnnouncedCode(earlier approval.Code, change CodeChange) {
	st.Reviews.followCode(st.Rollout, earlier, change)
	st.addFirstPlans()
}

func (rv *Reviews) followCode(r *hosted.Rollout, earlier approval.Code, change CodeChange) {
	same := change.listUnchanged(r.Members)
	rv.Ledger.FollowCode(earlier, plannedCode(r), func(key string) bool { return change.None || slices.Contains(same, key) })
}
