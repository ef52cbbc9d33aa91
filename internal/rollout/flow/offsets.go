package flow

import (
	"math"
	"slices"

	"github.com/assize-iac/assize/api"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// Releases without a ledger store approvals as offsets into the list of reviews. This file reads them once, and
// keeps writing them for the older replicas of a rolling upgrade. No decision depends on them.

// allReviews is more than a pull request can have.
const allReviews = math.MaxInt32

type reviewOffsets struct {
	SeenReviews int  `json:"seen_reviews,omitempty"` // the number of leading reviews that have been read
	VoidReviews int  `json:"void_reviews,omitempty"` // the number of leading reviews that do not count
	Replanning  bool `json:"replanning,omitempty"`   // no review counts until the plans are complete
	LostPlans   bool `json:"lost_plans,omitempty"`   // new reviews may be of plans that a restore has lost

	Shown     string `json:"shown,omitempty"` // the last rollout whose plans were complete before the merge
	ShownHead string `json:"shown_head,omitempty"`
}

// countVoid returns the number of leading reviews that a release without a ledger does not count.
func (a Approvals) countVoid() int {
	if a.Diverged || a.Replanning || a.LostPlans {
		return allReviews
	}
	return a.VoidReviews
}

// NeedsLedger reports whether [State.OpenLedger] must precede all other decisions.
func (st *State) NeedsLedger() bool { return st.Kind == v1.RolloutPullRequest && st.Ledger == nil }

// OpenLedger starts the ledger. shown is the rollout that the offsets name, or empty. An older release voids the reviews
// whenever a plan exceeds the approved one, so the remaining reviews cover the stored plans.
func (st *State) OpenLedger(shown *remote.Rollout) {
	l := &approval.Ledger{VoidFirst: st.countVoid()}
	if shown.ID != "" {
		l.Show(describeView(shown))
	}
	if st.MergeSeen {
		l.Merge = l.Shown
	}
	if r := st.Rollout; r != nil && (r.Status != v1.RolloutPlanning || st.ShownHead != r.Head) {
		l.Show(describeView(r))
	}
	l.Read = l.Shown

	if !st.Diverged {
		for _, login := range st.Consent.Approvers {
			l.RecordComment(login, l.Shown)
		}
	}
	st.Ledger = l
	st.Replanning = false
	st.LostPlans = false
}

// openLedger returns the approvals of a merged pull request for its stack m.
func (s *mergedSource) openLedger(m *remote.Member) *approval.Ledger {
	if s.Ledger != nil {
		copied := *s.Ledger
		copied.Entries = slices.Clone(copied.Entries)
		return &copied
	}
	shown := approval.View{Head: s.Head}
	if s.hasOperationOf(m.Operation) {
		shown.Runs = map[string]string{m.Key: s.Run}
		shown.Operations = map[string][]string{m.Key: digestOperation(m.Operation)}
	}
	return &approval.Ledger{Shown: shown, VoidFirst: s.VoidReviews}
}

// writeOffsets voids, for releases without a ledger, every review up to the last one that does not cover all plans.
func (st *State) writeOffsets() {
	if r := st.Rollout; r.Status == v1.RolloutPlanned && !r.Stale { // a missing plan proves no cover
		st.VoidReviews = st.Ledger.VoidFirst
	}
	st.LostPlans = st.Ledger.Read.Lost
	st.Consent.Approvers = nil
	for _, e := range st.Ledger.Entries {
		if !st.countsForRelease(e) {
			st.VoidReviews = max(st.VoidReviews, e.Position)
		} else if e.Review == "" {
			st.Consent.Approvers = append(st.Consent.Approvers, e.Reviewer)
		}
	}
	if v := st.Ledger.Shown; !st.MergeSeen && !v.Unfinished {
		st.Shown = v.Rollout
		st.ShownHead = v.Head
	}
}

// countsForRelease reports whether a release without a ledger may count an approval for the whole rollout. Such a release
// would know nothing of a denied plan's changes, or of those that a failed apply has spent.
func (st *State) countsForRelease(e approval.Entry) bool {
	return st.coversAll(e) && !slices.ContainsFunc(st.Rollout.Members, func(m *remote.Member) bool {
		_, spent := e.Spent[m.Key]
		if spent {
			return !m.Is(api.StackApplied, api.StackUnchanged)
		}
		return m.Is(api.StackRefused) && e.Runs[m.Key] != m.Run
	})
}
