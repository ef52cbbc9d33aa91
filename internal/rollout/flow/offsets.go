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
func (rv *Reviews) countVoid() int {
	if rv.Diverged || rv.Replanning || rv.LostPlans {
		return allReviews
	}
	return rv.VoidReviews
}

// NeedsLedger reports whether [State.OpenLedger] must precede all other decisions.
func (st *State) NeedsLedger() bool { return st.Kind == v1.RolloutPullRequest && st.Ledger == nil }

// OpenLedger starts the ledger. shown is the rollout that the offsets name, or empty. An older release voids the reviews
// whenever a plan exceeds the approved one, so the remaining reviews cover the stored plans.
func (rv *Reviews) OpenLedger(r *remote.Rollout, mergeSeen bool, shown *remote.Rollout) {
	l := &approval.Ledger{VoidFirst: rv.countVoid()}
	if shown.ID != "" {
		l.Show(describeView(shown))
	}
	if mergeSeen {
		l.Merge = l.Shown
	}
	if r != nil && (r.Status != v1.RolloutPlanning || rv.ShownHead != r.Head) {
		l.Show(describeView(r))
	}
	l.Read = l.Shown

	if !rv.Diverged {
		for _, login := range rv.Consent.Approvers {
			l.RecordComment(login, l.Shown)
		}
	}
	rv.Ledger = l
	rv.Replanning = false
	rv.LostPlans = false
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
func (rv *Reviews) writeOffsets(r *remote.Rollout, head string, mergeSeen bool) {
	if r.Status == v1.RolloutPlanned && !r.Stale { // a missing plan proves no cover
		rv.VoidReviews = rv.Ledger.VoidFirst
	}
	rv.LostPlans = rv.Ledger.Read.Lost
	rv.Consent.Approvers = nil
	for _, e := range rv.Ledger.Entries {
		if !rv.countsForRelease(r, head, e) {
			rv.VoidReviews = max(rv.VoidReviews, e.Position)
		} else if e.Review == "" {
			rv.Consent.Approvers = append(rv.Consent.Approvers, e.Reviewer)
		}
	}
	if v := rv.Ledger.Shown; !mergeSeen && !v.Unfinished {
		rv.Shown = v.Rollout
		rv.ShownHead = v.Head
	}
}

// countsForRelease reports whether a release without a ledger may count an approval for the whole rollout. Such a release
// would know nothing of a denied plan's changes, or of those that a failed apply has spent.
func (rv *Reviews) countsForRelease(r *remote.Rollout, head string, e approval.Entry) bool {
	return rv.coversAll(r, head, e) && !slices.ContainsFunc(r.Members, func(m *remote.Member) bool {
		_, spent := e.Spent[m.Key]
		if spent {
			return !m.Is(api.StackApplied, api.StackUnchanged)
		}
		return m.Is(api.StackRefused) && e.Runs[m.Key] != m.Run
	})
}
