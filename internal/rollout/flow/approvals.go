package flow

import (
	"math"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
)

const approversMax = 100

// allReviews is more than a pull request can have.
const allReviews = math.MaxInt32

// Approvals tie a pull request's reviews to the plans that their authors could see. Only this file changes them.
type Approvals struct {
	Approved    string `json:"approved,omitempty"`     // the rollout that was last approved or merged
	SeenReviews int    `json:"seen_reviews,omitempty"` // the first n have been considered for Approved
	VoidReviews int    `json:"void_reviews,omitempty"` // the first n predate a plan that exceeded its preview
	Diverged    bool   `json:"diverged,omitempty"`     // VoidReviews must be updated
	Replanning  bool   `json:"replanning,omitempty"`   // likewise, until the plans after a divergence are complete
	LostPlans   bool   `json:"lost_plans,omitempty"`   // new reviews may be of plans that a restore has lost

	Standing      []forge.Review      `json:"standing,omitempty"` // every approval so far, if the forge forgets the revoked ones
	ReviewCommits forge.ReviewCommits `json:"review_commits,omitempty"`

	Shown     string               `json:"shown,omitempty"` // the last rollout whose plans were complete before the merge
	ShownHead string               `json:"shown_head,omitempty"`
	Consent   rollout.MergeConsent `json:"consent,omitzero"`
}

// voidApprovals makes the reviews so far stop counting, as after a plan that has diverged.
func (st *State) voidApprovals() { st.Diverged = true }

// doubtNewReviews follows a restore.
func (st *State) doubtNewReviews() { st.LostPlans = st.Kind == v1.RolloutPullRequest }

// SettleApprovals ends a divergence, once the requests that may predate it are refused.
func (st *State) SettleApprovals() {
	planning := st.PullRequest.Open && st.Rollout.Status == v1.RolloutPlanning && len(st.Rollout.Held()) == 0
	st.Replanning, st.LostPlans = planning && (st.Replanning || st.Diverged), planning && st.LostPlans
	st.Diverged = false
}

// countVoid returns the number of reviews that no longer count. After a divergence it is unknown.
func (a Approvals) countVoid() int {
	if a.Diverged || a.Replanning {
		return allReviews
	}
	return a.VoidReviews
}

func reviewsAfter(n int, reviews []forge.Review) []forge.Review {
	return reviews[min(n, len(reviews)):]
}

// listApprovers returns the users who approve a head. Like its author, coauthors cannot.
func listApprovers(users People, pr forge.PullRequest, reviews []forge.Review, coauthors []string) []string {
	return rollout.Approvers(users, pr, slices.DeleteFunc(slices.Clone(reviews), func(review forge.Review) bool {
		return slices.ContainsFunc(coauthors, func(login string) bool { return strings.EqualFold(login, review.Author) })
	}))
}

// listRequesters returns the users who asked for an operation.
func (r *Record) listRequesters() (logins []string) {
	for _, o := range r.Operations {
		logins = rollout.Union(logins, o.RequestedBy)
	}
	return logins
}

// TrackReviews returns the decisions among the forge's reviews, in the order that the counts refer to.
func (st *State) TrackReviews(listed []forge.Review) []forge.Review {
	st.ReviewCommits.Record(listed)
	all := forge.TrackReviews(st.Standing, st.ReviewCommits.Restore(listed))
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
func (st *State) explainStanding() string {
	var outdated []string
	for i, r := range st.Standing {
		if r.State == forge.Approved && (i < st.VoidReviews || r.Commit != st.PullRequest.Head) {
			outdated = append(outdated, r.Author)
		}
	}
	if len(outdated) == 0 || st.PullRequest.Merged {
		return ""
	}
	return "; an approval of earlier plans does not count, so " + stack.Abbreviate(outdated, 5) + " must revoke it and approve again"
}

// ApprovesShownPlans reports whether a new approval was given while its commit was being planned again.
// Its author has read the earlier plans.
func (st *State) ApprovesShownPlans(reviews []forge.Review, users People) bool {
	r, pr := st.Rollout, st.PullRequest
	if r == nil || st.Shown == r.ID || st.ShownHead != r.Head || len(r.Held()) > 0 || !pr.Open && !st.MergeApply {
		return false
	}
	return r.Head == pr.Head && len(listApprovers(users, pr, reviewsAfter(st.SeenReviews, reviews), nil)) > 0
}

// ApproveShownPlans follows [State.ApprovesShownPlans]. exceeded is about the new plans that are already complete.
func (st *State) ApproveShownPlans(reviews []forge.Review, exceeded bool) {
	st.Approved, st.SeenReviews = st.Shown, len(reviews)
	st.voidEarlierCommits(reviews)
	if exceeded || st.LostPlans {
		st.voidApprovals()
	}
}

// ObserveReviews notes which plans were approved. It must precede a change of the rollout.
func (st *State) ObserveReviews(reviews []forge.Review, users People) error {
	if st.Diverged || st.Replanning && len(st.Rollout.Held()) == 0 {
		st.VoidReviews, st.Consent.Approvers = len(reviews), nil
	}
	st.LostPlans = st.LostPlans && st.Published.Comment != 0
	if st.LostPlans && len(reviews) > st.SeenReviews {
		st.VoidReviews = max(st.VoidReviews, len(reviews))
	}
	if st.Rollout != nil && len(st.Rollout.Held()) > 0 { // the comment asks for an approval of the plans to come
		st.ShownHead = ""
	}

	switch r, pr := st.Rollout, st.PullRequest; {
	case r == nil:
	case !st.hasNoPlans():
		planned := pr
		planned.Head = r.Head
		if len(listApprovers(users, planned, reviewsAfter(st.SeenReviews, reviews), nil)) > 0 {
			st.markApproved()
			st.voidEarlierCommits(reviews)
		}
		if r.Head == pr.Head && users.Err() == nil {
			st.SeenReviews = len(reviews)
		}
	case r.Head == pr.Head:
		// The plans that this approval releases must not void it by differing from earlier ones.
		if len(listApprovers(users, pr, reviewsAfter(max(st.SeenReviews, st.VoidReviews), reviews), st.listRequesters())) > 0 {
			st.Approved = ""
			st.voidEarlierCommits(reviews)
		}
	}
	return users.Err()
}

// voidEarlierCommits ends the reviews before the first one of the rollout's head. If a force push brought
// their commit back, its new plans would no longer be compared with those that they approved.
func (st *State) voidEarlierCommits(reviews []forge.Review) {
	first := slices.IndexFunc(reviewsAfter(st.VoidReviews, reviews), func(review forge.Review) bool { return review.Commit == st.Rollout.Head })
	st.VoidReviews += max(first, 0)
}

// countApprovals returns the users whose approval of the head counts, and those whose approval is void.
func (st *State) countApprovals(reviews []forge.Review, users People) (approvers, voided []string) {
	pr, requesters := st.PullRequest, st.listRequesters()
	valid := slices.Concat(reviewsAfter(st.VoidReviews, reviews), st.Consent.Reviews(pr.Head))
	voided = slices.DeleteFunc(listApprovers(users, pr, reviews[:min(st.VoidReviews, len(reviews))], requesters), func(login string) bool {
		return slices.ContainsFunc(valid, func(later forge.Review) bool { return later.Author == login })
	})
	return listApprovers(users, pr, valid, slices.Concat(requesters, st.Rollout.Pushers)), voided
}

// listPushers returns the users, other than the author, who have pushed to a pull request, if apply.four_eyes
// treats them as authors. It keeps the known ones, which a forge may forget.
func (st *State) listPushers(author string, known, reported []string) []string {
	if !st.Rollout.NeedsFourEyes() {
		return nil
	}
	return slices.DeleteFunc(rollout.Union(known, reported), func(login string) bool { return login == "" || strings.EqualFold(login, author) })
}

func (st *State) markApproved() {
	if st.Rollout != nil {
		st.Approved, st.Rollout.Dropped = st.Rollout.ID, nil
		for _, m := range st.Rollout.Members {
			m.SinceApproval, m.ApprovalNote = "", ""
			if m.Review != nil {
				m.Review.SinceApproval = v1.ChangeList{}
			}
		}
	}
}

// hasNoPlans reports whether the rollout is held before its first plan. An approval then
// belongs to the plans that follow, whichever rollout makes them.
func (st *State) hasNoPlans() bool {
	r := st.Rollout
	return len(r.Held()) > 0 && !slices.ContainsFunc(r.Members, func(m *rollout.Member) bool { return m.Run != "" })
}

// noteShownPlans relies on the last pass having read the forge when the plans ended.
func (st *State) noteShownPlans() {
	if !st.MergeSeen && (st.SavedStatus == v1.RolloutPlanned || st.SavedStatus == v1.RolloutFailed) {
		st.Shown, st.ShownHead = st.Rollout.ID, st.Rollout.Head
	}
}

// acceptMergedPlans makes the current plans those that the merge's apply must stay within. Plans that
// are unfinished, or of another commit, must not replace the approved ones, or the merge would stretch an approval.
func (st *State) acceptMergedPlans() {
	if r := st.Rollout; r != nil && len(r.Held()) == 0 && (st.Approved == "" || !r.Busy() && r.Head == st.PullRequest.Head) {
		st.markApproved()
	}
}

// noteOtherCommits records that other commits have changed the merged stacks. Approvals then hold only
// for the merge's own apply, and only if there are reviewed plans to compare the new ones with.
func (st *State) noteOtherCommits(last *rollout.Remote) {
	st.Consent.Mixed = true
	if !st.MergeApply || st.Approved == "" || last == nil || last.Head != st.PullRequest.Head {
		st.VoidReviews, st.Consent.Approvers = allReviews, nil
	}
}

// approveCommand approves the plans of a merged pull request.
func (st *State) approveCommand(c Command) {
	r := st.Rollout
	if r == nil || st.PullRequest.Merged && (st.Diverged || len(c.unseen) > 0 || r.Head != st.PullRequest.Head) {
		st.refuseCommand(c, "the comment was written before the plans were ready. Review them, then comment again.")
		return
	}
	if refusals := r.ApproveRefusals(c.login); len(refusals) > 0 {
		st.refuseCommand(c, "the plans were not approved.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
		return
	}
	if len(st.Consent.Approvers) >= approversMax && !slices.Contains(st.Consent.Approvers, c.login) {
		st.refuseCommand(c, "a rollout can have at most 100 approvals.")
		return
	}

	if st.Consent.Stacks == nil && r.Commit == r.Head { // an older release handled the merge
		st.Consent.Require(r)
	}
	st.Consent.Approvers = rollout.Union(st.Consent.Approvers, []string{c.login})
	st.markApproved()
	st.queueReply("**Approved** by " + report.Code(c.login) + ". Once the plans have no blockers, comment `assize apply`.")
}

func (st *State) approvePush(request *rollout.PushRequest) {
	r := st.Rollout
	if request.Rollout != r.ID {
		return
	}
	r.Requests++
	r.Refusals = nil
	switch {
	case r.Stale || r.Busy() || st.Diverged:
		r.Refusals = []problem.Notice{{What: rollout.LayerPlan, Message: "the plans have changed", Hint: "review them again"}}
	case slices.ContainsFunc(r.Approvers, func(a v1.Approver) bool { return a.ID == request.User.ID }):
	case len(r.Approvers) >= approversMax:
		r.Refusals = []problem.Notice{{What: rollout.LayerReview, Message: "a rollout can have at most 100 approvals"}}
	default:
		r.Approvers = append(r.Approvers, request.User)
	}
}

// recordReview notes in a run who approved its stack, for the Explorer's history. The forge
// can dismiss or delete a review later.
func (st *State) recordReview(m *run.Membership) {
	var reviewers []string
	if st.review != nil {
		reviewers = slices.Clone(st.review.approvers)
	}
	for _, merged := range st.Push.reviews {
		if slices.Contains(merged.Keys, m.Key) {
			reviewers = append(reviewers, merged.Approvers...)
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
