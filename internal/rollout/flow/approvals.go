package flow

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Reviews is the part of a [Record] that ties a pull request's approvals to the plans that the reviewers could see.
type Reviews struct {
	// The record of approvals; nil until [Reviews.OpenLedger], and for anything but a pull request.
	Ledger   *approval.Ledger    `json:"ledger,omitempty"`
	Standing []forge.Review      `json:"standing,omitempty"` // every approval read so far; kept only for a forge that forgets revoked approvals
	Consent  hosted.MergeConsent `json:"consent,omitzero"`
	SameCode sameCode            `json:"same_code,omitzero"`
	Pushers  []string            `json:"pushers,omitempty"` // the users besides the author who have pushed to the pull request; read only with apply.four_eyes
	ByRule   *ruleApproval       `json:"by_rule,omitempty"`

	Approved string `json:"approved,omitempty"` // the ID of the rollout that was last approved or merged; the sticky comment shows what is new since that rollout
	Diverged bool   `json:"diverged,omitempty"` // a plan made during an apply has exceeded its reviewed preview, and the gate has not run since

	reviewOffsets

	counted *reviewFacts // the approvals as counted in this pass; nil if the pass has not read the forge
}

// noteDivergence records that a plan has changed after it was reviewed. The gate then refuses the requests to approve
// or apply that it answers next.
func (rv *Reviews) noteDivergence() { rv.Diverged = true }

// voidAll voids every approval of the pull request.
func (rv *Reviews) voidAll() {
	rv.ByRule = nil
	if rv.Ledger != nil {
		rv.Ledger.VoidAll()
	}
}

// requireAtMerge adds the requirements of a rollout's stacks to the requirements that the apply of the merge must meet.
func (rv *Reviews) requireAtMerge(r *hosted.Rollout) { rv.Consent.Require(r) }

// SettleApprovals lets requests to approve or apply count again after a plan has had more changes than its reviewed
// preview. Call it after the gate has refused the requests already received, whose authors may not have seen the
// changed plan.
func (rv *Reviews) SettleApprovals() { rv.Diverged = false }

// TrackReviews returns the approvals, dismissals and requests for changes among the forge's reviews, oldest first.
// It replies to a new approval for which the forge gives no time, because the approved commit is then unknown.
func (st *State) TrackReviews(listed []forge.Review) []forge.Review {
	all, added := st.Reviews.trackStanding(listed)
	for _, r := range added {
		if r.Submitted.IsZero() {
			st.queueReply("**Approval ignored:** the forge does not say when " + report.Code(r.Author) + " approved, so the commit is unknown. Upgrade the forge.")
		}
	}
	return all
}

// trackStanding returns all review decisions. For a forge that lists only its current approvals, such as
// GitLab, it stores the decisions, and also returns the decisions that are new in this pass.
func (rv *Reviews) trackStanding(listed []forge.Review) (all, added []forge.Review) {
	all = forge.TrackReviews(rv.Standing, listed)
	if len(all) == 0 || !all[0].Standing {
		return all, nil
	}
	added = all[len(rv.Standing):]
	rv.Standing = all
	return all, added
}

// explainStanding returns an addition to the hint for a missing approval, or "". It names the reviewers whose approval
// the forge still shows although it was given to earlier plans: they must revoke it before they can approve again.
func (rv *Reviews) explainStanding(r *hosted.Rollout, pr forge.PullRequest) string {
	var outdated []string
	for _, e := range rv.counted.standing {
		if len(rv.Standing) > 0 && !rv.coversAll(r, pr.Head, e) {
			outdated = append(outdated, e.Reviewer)
		}
	}
	if len(outdated) == 0 || pr.Merged {
		return ""
	}
	return "; an approval of earlier plans does not count, so " + stack.Abbreviate(outdated, 5) + " must revoke it and approve again"
}

// ObserveReviews records the new approvals together with the plans that their reviewers could see.
// Call it before the pass replaces the rollout, or an approval would be tied to plans that did not exist yet.
func (st *State) ObserveReviews(reviews []forge.Review, users People) {
	if st.Published.Comment == 0 {
		st.Reviews.forgetRestore()
	}
	st.Reviews.recordApprovals(st.Rollout, st.PullRequest.Head, reviews, users)
	st.addFirstPlans()
	// After a restore from a backup, keep approval rules from applying this head commit. Since the backup, the server
	// may have applied it, or a user may have cancelled its apply.
	if st.Ledger.Shown.Lost {
		st.Gate.holdRule(st.PullRequest.Head)
	}
}

// forgetRestore lets new approvals count after a restore from a backup, provided that the ledger has no approvals yet.
// Call it only if the pull request has no comment with Assize's plans, which proves that no plans were shown since the
// backup.
func (rv *Reviews) forgetRestore() {
	if rv.Ledger.Shown.Lost && len(rv.Ledger.Entries) == 0 {
		rv.Ledger = &approval.Ledger{VoidFirst: rv.Ledger.VoidFirst}
	}
}

// recordApprovals adds the new approvals to the ledger, and notes which rollout a user with write access approved last.
func (rv *Reviews) recordApprovals(r *hosted.Rollout, head string, reviews []forge.Review, users People) {
	for _, e := range rv.Ledger.Record(reviews, head) {
		switch {
		case e.Rollout == "" || reviews[e.Position-1].State != forge.Approved || !users.CanPush(e.Reviewer):
		case r != nil && e.Rollout == r.ID:
			rv.markApproved(r)
		default:
			rv.Approved = e.Rollout
		}
	}
}

// recordComment records a user's assize approve comment as an approval of the rollout's plans.
// It reports false if the ledger is full.
func (rv *Reviews) recordComment(r *hosted.Rollout, login string) bool {
	if v, _ := describeView(r); !rv.Ledger.RecordComment(login, v) {
		return false
	}
	if rv.Consent.Stacks == nil && r.Commit == r.Head { // an older release handled the merge, and stored no requirements for it
		rv.Consent.Require(r)
	}
	rv.markApproved(r)
	return true
}

// listPushers returns the users other than the author who have pushed to a pull request, or nil without apply.four_eyes.
// It combines the pushers that the forge reports now with the known ones, because a forge may forget a push.
func listPushers(r *hosted.Rollout, author string, known, reported []string) []string {
	if !r.NeedsFourEyes() {
		return nil
	}
	return slices.DeleteFunc(rollout.Union(known, reported), func(login string) bool { return login == "" || strings.EqualFold(login, author) })
}

func (rv *Reviews) markApproved(r *hosted.Rollout) {
	if r != nil {
		rv.Approved = r.ID
		r.ObserveApproval()
	}
}

// acceptMergedPlans records which plans the user who merged the pull request could see. The
// apply that follows the merge must stay within those plans.
func (rv *Reviews) acceptMergedPlans(r *hosted.Rollout, pr forge.PullRequest) {
	rv.Ledger.RecordMerge(pr.MergedAt)
	if r == nil || len(r.Held()) > 0 {
		return
	}
	isCurrent := !r.Busy() && r.Head == pr.Head
	reviewersSawIt := len(r.Voided) == 0 // a reviewer whose approval was voided must still be shown what has changed since that approval
	if rv.Approved == "" || (isCurrent && reviewersSawIt) {
		rv.markApproved(r)
	}
}

// noteOtherCommits records that other commits on the base branch have changed the stacks of a merged pull request. It
// voids the approvals by comment, and an approval that was given before any plan was ready will not cover the next plans.
func (rv *Reviews) noteOtherCommits() {
	rv.Consent.Mixed = true
	rv.Ledger.VoidComments()
	rv.Ledger.AddFirstPlans(approval.View{}, approval.Announcement{})
}

// approveCommand answers the comment assize approve, which approves the plans of a merged pull request.
func (st *State) approveCommand(c Command) {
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
	if !st.Reviews.recordComment(r, c.login) {
		st.refuseCommand(c, "a pull request can have at most 1,000 approvals.")
		return
	}
	st.queueReply("**Approved** by " + report.Code(c.login) + ". Once the plans have no blockers, comment `assize apply`.")
}

func (st *State) approvePush(request *hosted.PushRequest) {
	r := st.Rollout
	if request.Rollout != r.ID {
		return
	}
	if r.Stale || r.Busy() || st.Diverged {
		r.AnswerRequest([]problem.Notice{{What: hosted.LayerPlan, Message: "the plans have changed", Hint: "review them again"}})
		return
	}
	r.Approve(request.User)
}

// recordReview stores in a run the users who approved its stack, for the Explorer's history.
// The run needs its own copy, because a review on the forge can later be dismissed or deleted.
func (st *State) recordReview(m *run.Membership) {
	var reviewers []string
	m.ApprovalRule = nil
	if st.counted != nil {
		m.ApprovalRule = st.counted.approvers.Rule
		reviewers = slices.Clone(st.counted.approvers.Of(m.Key))
	}
	for _, merged := range st.Push.reviews {
		if slices.Contains(merged.Keys, m.Key) {
			reviewers = append(reviewers, merged.Approvers.Of(m.Key)...)
			m.ApprovalRule = merged.Approvers.Rule
		}
	}
	reviewers = append(reviewers, st.Issues.listApprovers(st.Push.Requester, m.Key)...)
	if m.ApprovalRule != nil {
		reviewers = append(reviewers, "rule "+m.ApprovalRule.ID) // no login contains a space, so the rule's entry cannot be mistaken for a user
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
