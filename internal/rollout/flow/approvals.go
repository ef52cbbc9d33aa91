package flow

import (
	"cmp"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
)

const approversMax = 100

// Approvals tie a pull request's reviews to the plans that their authors could see.
type Approvals struct {
	Ledger   *approval.Ledger    `json:"ledger,omitempty"`   // nil until [State.OpenLedger]
	Standing []forge.Review      `json:"standing,omitempty"` // every approval so far, if the forge forgets the revoked ones
	Consent  remote.MergeConsent `json:"consent,omitzero"`
	SameCode sameCode            `json:"same_code,omitzero"`

	Approved string `json:"approved,omitempty"` // the rollout that was last approved or merged; the comment shows what is new since
	Diverged bool   `json:"diverged,omitempty"` // a plan has exceeded its preview since the requests were last read

	reviewOffsets
}

// SettleApprovals clears Diverged. Call it after refusing the requests that may predate the changed plan.
func (rv Reviews) SettleApprovals() { rv.state.Diverged = false }

// listRequesters returns the users who asked for an operation.
func (r *Record) listRequesters() (logins []string) {
	for _, o := range r.Operations {
		logins = rollout.Union(logins, o.RequestedBy)
	}
	return logins
}

// TrackReviews returns the decisions among the forge's reviews, oldest first.
func (rv Reviews) TrackReviews(listed []forge.Review) []forge.Review {
	st := rv.state
	all := forge.TrackReviews(st.Standing, listed)
	if len(all) == 0 || !all[0].Standing {
		return all
	}

	for _, r := range all[len(st.Standing):] {
		if r.Submitted.IsZero() {
			st.queueReply("**Approval ignored:** the forge does not say when " + report.Code(r.Author) + " approved, so the commit is unknown. Upgrade the forge.")
		}
	}
	st.Standing = all
	return all
}

// explainStanding completes the hint for a missing approval that the forge still shows.
func (rv Reviews) explainStanding() string {
	st := rv.state
	var outdated []string
	for _, e := range st.review.standing {
		if len(st.Standing) > 0 && !st.coversAll(e) {
			outdated = append(outdated, e.Reviewer)
		}
	}
	if len(outdated) == 0 || st.PullRequest.Merged {
		return ""
	}
	return "; an approval of earlier plans does not count, so " + stack.Abbreviate(outdated, 5) + " must revoke it and approve again"
}

// ObserveReviews records the new approvals. It must precede a change of the rollout.
func (rv Reviews) ObserveReviews(reviews []forge.Review, users People) {
	st := rv.state
	if st.Ledger.Shown.Lost && st.Published.Comment == 0 && len(st.Ledger.Entries) == 0 {
		st.Ledger = &approval.Ledger{VoidFirst: st.Ledger.VoidFirst} // no server has shown anything
	}

	r := cmp.Or(st.Rollout, &remote.Rollout{})
	for _, e := range st.Ledger.Record(reviews, st.PullRequest.Head) {
		switch {
		case e.Rollout == "" || reviews[e.Position-1].State != forge.Approved || !users.CanPush(e.Reviewer):
		case e.Rollout == r.ID:
			rv.markApproved()
		default:
			st.Approved = e.Rollout
		}
	}
	st.SeenReviews = len(reviews)
	rv.addFirstPlans()
}

// listPushers returns the users, other than the author, who have pushed to a pull request, if apply.four_eyes
// treats them as authors. It keeps the known ones, which a forge may forget.
func (rv Reviews) listPushers(author string, known, reported []string) []string {
	if !rv.state.Rollout.NeedsFourEyes() {
		return nil
	}
	return slices.DeleteFunc(rollout.Union(known, reported), func(login string) bool { return login == "" || strings.EqualFold(login, author) })
}

func (rv Reviews) markApproved() {
	st := rv.state
	if st.Rollout != nil {
		st.Approved = st.Rollout.ID
		st.Rollout.Dropped = nil
		for _, m := range st.Rollout.Members {
			m.SinceApproval = ""
			m.ApprovalNote = ""
			if m.Review != nil {
				m.Review.SinceApproval = v1.ChangeList{}
			}
		}
	}
}

// acceptMergedPlans records the plans that the merge's apply must stay within.
func (rv Reviews) acceptMergedPlans() {
	st := rv.state
	st.Ledger.RecordMerge(st.PullRequest.MergedAt)
	r := st.Rollout
	if r == nil || len(r.Held()) > 0 {
		return
	}
	isCurrent := !r.Busy() && r.Head == st.PullRequest.Head
	reviewersSawIt := len(r.Voided) == 0 // reviewers with a voided approval still need to see the difference
	if st.Approved == "" || (isCurrent && reviewersSawIt) {
		rv.markApproved()
	}
}

// noteOtherCommits records that other commits have changed the merged stacks. An approval that still waits
// for its first plans does not get these.
func (rv Reviews) noteOtherCommits() {
	st := rv.state
	st.Consent.Mixed = true
	st.Ledger.VoidComments()
	st.Ledger.AddFirstPlans(approval.View{}, approval.Announcement{})
}

// approveCommand approves the plans of a merged pull request.
func (rv Reviews) approveCommand(c Command) {
	st := rv.state
	r := st.Rollout
	current := r != nil && r.Head == st.PullRequest.Head && !st.Diverged
	seen := current && len(c.unseen) == 0
	if r == nil || (st.PullRequest.Merged && !seen) {
		st.refuseCommand(c, "the comment was written before the plans were ready. Review them, then comment again.")
		return
	}
	if refusals := r.ApproveRefusals(c.login); len(refusals) > 0 {
		st.refuseCommand(c, "the plans were not approved.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
		return
	}
	if v, _ := describeView(r); !st.Ledger.RecordComment(c.login, v) {
		st.refuseCommand(c, "a pull request can have at most 1,000 approvals.")
		return
	}

	if st.Consent.Stacks == nil && r.Commit == r.Head { // an older release handled the merge
		st.Consent.Require(r)
	}

	rv.markApproved()
	st.queueReply("**Approved** by " + report.Code(c.login) + ". Once the plans have no blockers, comment `assize apply`.")
}

func (rv Reviews) approvePush(request *remote.PushRequest) {
	r := rv.state.Rollout
	if request.Rollout != r.ID {
		return
	}
	r.Requests++
	r.Refusals = nil
	switch {
	case r.Stale || r.Busy() || rv.state.Diverged:
		r.Refusals = []problem.Notice{{What: remote.LayerPlan, Message: "the plans have changed", Hint: "review them again"}}
	case slices.ContainsFunc(r.Approvers, func(a v1.Approver) bool { return a.ID == request.User.ID }):
	case len(r.Approvers) >= approversMax:
		r.Refusals = []problem.Notice{{What: remote.LayerReview, Message: "a rollout can have at most 100 approvals"}}
	default:
		r.Approvers = append(r.Approvers, request.User)
	}
}

// recordReview notes in a run who approved its stack, for the Explorer's history. The forge
// can dismiss or delete a review later.
func (rv Reviews) recordReview(m *run.Membership) {
	st := rv.state
	var reviewers []string
	if st.review != nil {
		reviewers = slices.Clone(st.review.approvers.Of(m.Key))
	}
	for _, merged := range st.Push.reviews {
		if slices.Contains(merged.Keys, m.Key) {
			reviewers = append(reviewers, merged.Approvers.Of(m.Key)...)
		}
	}
	for _, user := range st.Rollout.Approvers {
		reviewers = append(reviewers, user.Name)
	}
	slices.Sort(reviewers)
	m.Reviewers = slices.Compact(reviewers)
	if pending := st.Push.Pending[m.Key]; pending != nil && pending.Source != nil {
		m.Merged = pending.Source.PullRequest
	}
}
