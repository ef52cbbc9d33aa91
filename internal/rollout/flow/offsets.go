package flow

import (
	"math"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// Older releases have no ledger of approvals, and store offsets into the forge's list of reviews
// instead. This file converts those offsets into a ledger once. After that, no decision reads them.

// allReviews is an offset beyond any number of reviews that a pull request can have.
const allReviews = math.MaxInt32

type reviewOffsets struct {
	VoidReviews int `json:"void_reviews,omitempty"` // the number of reviews that do not count as approvals, counted from the oldest
	// An older release was planning the pull request again; that release counts no review as an approval until the new
	// plans are complete.
	Replanning bool `json:"replanning,omitempty"`
	LostPlans  bool `json:"lost_plans,omitempty"` // a restore from a backup has lost plans, which new reviews may refer to

	Shown     string `json:"shown,omitempty"` // the ID of the last rollout whose plans were complete before the merge
	ShownHead string `json:"shown_head,omitempty"`
}

// countVoid returns how many reviews, counted from the oldest, an older release without a ledger would not count as approvals.
func (rv *Reviews) countVoid() int {
	if rv.Diverged || rv.Replanning || rv.LostPlans {
		return allReviews
	}
	return rv.VoidReviews
}

// NeedsLedger reports whether this is a pull request that has no ledger (record) of approvals yet. If so, the caller
// must call [Reviews.OpenLedger] before it makes any other decision.
func (st *State) NeedsLedger() bool { return st.Kind == v1.RolloutPullRequest && st.Ledger == nil }

// OpenLedger creates the ledger of approvals from the offsets that an older release has stored, if any. r is the current
// rollout or nil, and shown is the rollout that the field Shown names, or an empty rollout. An older release voids all
// reviews whenever a plan exceeds the approved plan, so the reviews that it left valid cover the stored plans.
func (rv *Reviews) OpenLedger(r *hosted.Rollout, mergeSeen bool, shown *hosted.Rollout) {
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
	rv.reviewOffsets = reviewOffsets{}
}

// openLedger returns a copy of a merged pull request's ledger of approvals for the stack m. If an older
// release read the merge and stored no ledger, it builds a ledger from the stored run and offset.
func (s *mergedSource) openLedger(m *hosted.Member) *approval.Ledger {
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
