package flow

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
)

func replanning(st *State)   { st.Replanning = true }
func firstSeen(st *State)    { st.SeenReviews = 1 }
func firstVoid(st *State)    { st.VoidReviews = 1 }
func shownEarlier(st *State) { st.Shown, st.ShownHead = "earlier", "head" }
func bobCommented(st *State) { st.Consent.Approvers = append(st.Consent.Approvers, "bob") }

func bobRequestedOperation(st *State) {
	st.Operations = map[string]pendingOperation{"db": {Operation: api.Operation{RequestedBy: []string{"Bob"}}}}
}

func TestSettleApprovals(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		want  Approvals
	}{
		{name: "ordinary plans raise no doubt", given: setup{planning}},
		{name: "a divergence starts replanning", given: setup{planning, diverged}, want: Approvals{Replanning: true}},
		{name: "doubts last while plans run", given: setup{planning, replanning, afterRestore}, want: Approvals{Replanning: true, LostPlans: true}},
		{name: "complete plans end them", given: setup{diverged, replanning, afterRestore}},
		{name: "held plans end them", given: setup{held, diverged, afterRestore}},
		{name: "closing ends them", given: setup{planning, closed, diverged, afterRestore}},
	} {
		st := tc.given.build()
		st.SettleApprovals()
		expectEqual(t, tc.name, st.Approvals, tc.want)
	}
	expectEqual(t, "a branch has no reviews to doubt", setup{onBranch, afterRestore}.build().LostPlans, false)
}

func TestCountVoid(t *testing.T) {
	expectEqual(t, "settled", Approvals{VoidReviews: 2}.countVoid(), 2)
	expectEqual(t, "diverged", Approvals{Diverged: true}.countVoid(), allReviews)
	expectEqual(t, "replanning", Approvals{Replanning: true}.countVoid(), allReviews)
}

func TestTrackReviews(t *testing.T) {
	for _, tc := range []struct {
		name     string
		review   forge.Review
		standing int
		reply    string
	}{
		{name: "an ordinary approval", review: forge.Review{ID: 1}},
		{name: "a standing approval", review: forge.Review{Standing: true, Submitted: time.Unix(1, 0)}, standing: 1},
		{name: "one without a time", review: forge.Review{Standing: true}, standing: 1, reply: "Approval ignored"},
	} {
		st := setup{}.build()
		expectEqual(t, "no reviews", st.TrackReviews(nil), nil)
		for _, commit := range []string{"first", "rebased"} {
			tc.review.State, tc.review.Commit = forge.Approved, commit
			expectEqual(t, tc.name, st.TrackReviews([]forge.Review{tc.review})[0].Commit, "first")
		}
		expectEqual(t, tc.name, len(st.Standing), tc.standing)
		expectText(t, tc.name, st.Published.Replies, tc.reply)
	}
}

func TestExplainStanding(t *testing.T) {
	for _, tc := range []struct {
		name       string
		given      setup
		mustRevoke bool
	}{
		{name: "a valid approval"},
		{name: "a void one", given: setup{firstVoid}, mustRevoke: true},
		{name: "one of an earlier commit", given: setup{pushedTo}, mustRevoke: true},
		{name: "a revoked one", given: setup{pushedTo, func(st *State) { st.Standing[0].State = forge.Dismissed }}},
		{name: "a merged pull request takes no reviews", given: setup{firstVoid, merged}},
	} {
		st := tc.given.build(func(st *State) { st.Standing = approvalsOf("head") })
		expectEqual(t, tc.name, st.explainStanding() != "", tc.mustRevoke)
	}
}

func TestApprovesShownPlans(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		want  bool
	}{
		{name: "the commit is being planned again", want: true},
		{name: "the merge is being planned", given: setup{merged, mergeWaits}, want: true},
		{name: "closed", given: setup{closed}},
		{name: "no rollout", given: setup{noRollout}},
		{name: "the current plans were shown", given: setup{func(st *State) { st.Shown = "current" }}},
		{name: "another commit's plans were shown", given: setup{func(st *State) { st.ShownHead = "old" }}},
		{name: "the approval releases plans", given: setup{held}},
		{name: "the approval is of a newer head", given: setup{pushedTo}},
		{name: "the approval is not new", given: setup{firstSeen}},
	} {
		st := tc.given.build(shownEarlier)
		expectEqual(t, tc.name, st.ApprovesShownPlans(approvalsOf(st.PullRequest.Head), staff{}), tc.want)
	}
}

func TestApproveShownPlans(t *testing.T) {
	for _, tc := range []struct {
		name           string
		given          setup
		exceeded, void bool
	}{
		{name: "the new plans stay within them"},
		{name: "a new plan exceeds them", exceeded: true, void: true},
		{name: "a restore may have lost them", given: setup{afterRestore}, void: true},
	} {
		st := tc.given.build(shownEarlier)
		st.ApproveShownPlans(approvalsOf("head"), tc.exceeded)
		expectEqual(t, tc.name, st.Approved, "earlier")
		expectEqual(t, tc.name, st.Diverged, tc.void)
	}
}

func TestObserveReviews(t *testing.T) {
	for _, tc := range []struct {
		name, commits string // that bob has approved
		given         setup
		users         staff
		approved      string
		seen, void    int
	}{
		{name: "no review", approved: "earlier"},
		{name: "no rollout", commits: "head", given: setup{noRollout}, approved: "earlier"},
		{name: "a new approval is of the current plans", commits: "head", approved: "current", seen: 1},
		{name: "it is so without stacks too", commits: "head", given: setup{func(st *State) { st.Rollout.Members = nil }}, approved: "current", seen: 1},
		{name: "it ends those of earlier commits", commits: "old head", approved: "current", seen: 2, void: 1},
		{name: "an old approval does not stretch", commits: "head", given: setup{firstSeen}, approved: "earlier", seen: 1},
		{name: "one of an unplanned head is read later", commits: "newer", given: setup{pushedTo}, approved: "earlier"},
		{name: "one with a failed lookup is read later", commits: "head", users: staff{errForge}, approved: "earlier"},

		{name: "a divergence voids it", commits: "head", given: setup{firstSeen, diverged}, approved: "earlier", seen: 1, void: 1},
		{name: "replanning voids it", commits: "head", given: setup{firstSeen, replanning}, approved: "earlier", seen: 1, void: 1},
		{name: "a restore voids a new one", commits: "head", given: setup{afterRestore}, approved: "current", seen: 1, void: 1},
		{name: "a restore keeps a known one", commits: "head", given: setup{afterRestore, firstSeen}, approved: "earlier", seen: 1},
		{name: "without a comment no plans were lost", commits: "head", given: setup{afterRestore, func(st *State) { st.Published.Comment = 0 }}, approved: "current", seen: 1},

		{name: "it covers the plans that it releases", commits: "head", given: setup{held}},
		{name: "it releases them during replanning too", commits: "head", given: setup{held, replanning}},
		{name: "with some plans it is of those", commits: "head", given: setup{held, withDNS}, approved: "current", seen: 1},
		{name: "a void one releases none", commits: "head", given: setup{held, firstVoid}, approved: "earlier", void: 1},
		{name: "a requester's releases none", commits: "head", given: setup{held, bobRequestedOperation}, approved: "earlier"},
		{name: "one of a newer head releases none", commits: "newer", given: setup{held, pushedTo}, approved: "earlier"},
	} {
		st := tc.given.build(approvedEarlier)
		expectEqual(t, tc.name, st.ObserveReviews(approvalsOf(strings.Fields(tc.commits)...), tc.users), tc.users.err)
		got := Approvals{Approved: st.Approved, SeenReviews: st.SeenReviews, VoidReviews: st.VoidReviews}
		expectEqual(t, tc.name, got, Approvals{Approved: tc.approved, SeenReviews: tc.seen, VoidReviews: tc.void})
	}
}

func TestHeldRolloutShowsNoPlans(t *testing.T) {
	for want, given := range map[string]setup{"head": {planning}, "": {held}} {
		st := given.build(shownEarlier)
		expectEqual(t, "error", st.ObserveReviews(nil, staff{}), nil)
		expectEqual(t, "shown head", st.ShownHead, want)
	}
}

func TestCountApprovals(t *testing.T) {
	for _, tc := range []struct {
		name              string
		given             setup
		approvers, voided string
	}{
		{name: "both count", approvers: "eve bob"},
		{name: "a void one is named", given: setup{firstVoid}, approvers: "eve", voided: "bob"},
		{name: "a comment renews it", given: setup{firstVoid, bobCommented}, approvers: "bob eve"},
		{name: "an operation's requester does not count", given: setup{bobRequestedOperation}, approvers: "eve"},
		{name: "a pusher does not count", given: setup{func(st *State) { st.Rollout.Pushers = []string{"eve"} }}, approvers: "bob"},
	} {
		reviews := approvalsOf("head", "head")
		reviews[1].Author = "eve"
		approvers, voided := tc.given.build().countApprovals(reviews, staff{})
		expectEqual(t, tc.name+": approvers", approvers, strings.Fields(tc.approvers))
		expectEqual(t, tc.name+": voided", voided, strings.Fields(tc.voided))
	}
}

func TestListPushers(t *testing.T) {
	known, reported := []string{"pat"}, []string{"", "Ann", "eve"}
	expectEqual(t, "without four eyes", setup{}.build().listPushers("ann", known, reported), nil)
	expectEqual(t, "with four eyes", setup{needsFourEyes}.build().listPushers("ann", known, reported), []string{"eve", "pat"})
}

func TestApprovalClearsTheDifferences(t *testing.T) {
	st := setup{withDNS}.build()
	db := dbOf(st)
	db.SinceApproval = "it deletes more"
	db.Review = &v1.StackReview{SinceApproval: v1.ChangeList{Omitted: map[string]int{"delete": 1}}}
	st.markApproved()
	expectEqual(t, "reason", db.SinceApproval, "")
	expectEqual(t, "changes", db.Review.SinceApproval, v1.ChangeList{})
}

func TestNoteShownPlans(t *testing.T) {
	for _, tc := range []struct {
		name, saved string
		mergeSeen   bool
		want        string
	}{
		{name: "complete plans", saved: v1.RolloutPlanned, want: "current"},
		{name: "plans beside a failed one", saved: v1.RolloutFailed, want: "current"},
		{name: "unfinished plans", saved: v1.RolloutPlanning, want: "earlier"},
		{name: "plans after the merge", saved: v1.RolloutPlanned, mergeSeen: true, want: "earlier"},
	} {
		st := setup{shownEarlier}.build()
		st.SavedStatus, st.MergeSeen = tc.saved, tc.mergeSeen
		st.noteShownPlans()
		expectEqual(t, tc.name, st.Shown, tc.want)
	}
}

func TestAcceptMergedPlans(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		want  string
	}{
		{name: "complete plans replace the approved ones", given: setup{approvedEarlier}, want: "current"},
		{name: "unfinished plans do not", given: setup{approvedEarlier, planning}, want: "earlier"},
		{name: "another commit's plans do not", given: setup{approvedEarlier, pushedTo}, want: "earlier"},
		{name: "there is no approval to stretch", given: setup{planning}, want: "current"},
		{name: "held plans do not exist", given: setup{held}},
		{name: "no rollout", given: setup{noRollout}},
	} {
		st := tc.given.build()
		st.acceptMergedPlans()
		expectEqual(t, tc.name, st.Approved, tc.want)
	}
}

func TestNoteOtherCommits(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		kept  bool
	}{
		{name: "the merge's apply has plans to compare", given: setup{mergeWaits, approvedEarlier}, kept: true},
		{name: "a later apply", given: setup{approvedEarlier}},
		{name: "no approved plans", given: setup{mergeWaits}},
		{name: "no rollout", given: setup{mergeWaits, approvedEarlier, noRollout}},
		{name: "plans of another commit", given: setup{mergeWaits, approvedEarlier, pushedTo}},
	} {
		st := tc.given.build(merged, bobCommented)
		st.noteOtherCommits(st.Rollout)
		expectEqual(t, tc.name+": reviews", st.VoidReviews == 0, tc.kept)
		expectEqual(t, tc.name+": comments", len(st.Consent.Approvers) > 0, tc.kept)
	}
}

// atApproverLimit adds the most approvals that a merge and a branch can have.
func atApproverLimit(st *State) {
	st.Consent.Approvers = slices.Repeat([]string{"eve"}, approversMax)
	st.Rollout.Approvers = slices.Repeat([]v1.Approver{{ID: "eve"}}, approversMax)
}

func TestApproveCommand(t *testing.T) {
	const accepted, early = "**Approved**", "before the plans were ready"
	for _, tc := range []struct {
		name    string
		given   setup
		unseen  []string
		reply   string
		records bool // the requirements, which an older release did not at the merge
	}{
		{name: "plans of the head", given: setup{merged}, reply: accepted, records: true},
		{name: "plans of a later commit", given: setup{merged, func(st *State) { st.Rollout.Commit = "tip" }}, reply: accepted},
		{name: "a recorded merge", given: setup{merged, func(st *State) { st.Consent.Require(&rollout.Remote{}) }}, reply: accepted},
		{name: "an open pull request", given: setup{diverged}, reply: "not merged"},
		{name: "no rollout", given: setup{merged, noRollout}, reply: early},
		{name: "a divergence", given: setup{merged, diverged}, reply: early},
		{name: "a plan after the comment", given: setup{merged}, unseen: []string{"db"}, reply: early},
		{name: "an unplanned head", given: setup{merged, pushedTo}, reply: early},
		{name: "one approver too many", given: setup{merged, atApproverLimit}, reply: "at most 100"},
		{name: "a repeated approval at the limit", given: setup{merged, atApproverLimit, bobCommented}, reply: accepted, records: true},
	} {
		st := tc.given.build()
		st.approveCommand(Command{login: "bob", unseen: tc.unseen})
		expectText(t, tc.name, st.Published.Replies, tc.reply)
		expectEqual(t, tc.name+": counted", slices.Contains(st.Consent.Approvers, "bob"), tc.reply == accepted)
		expectEqual(t, tc.name+": recorded", len(st.Consent.Stacks) > 0, tc.records)
	}
}

func TestApprovePush(t *testing.T) {
	approvedBy := func(id string) setup {
		return setup{func(st *State) { st.Rollout.Approvers = []v1.Approver{{ID: id}} }}
	}
	for _, tc := range []struct {
		name      string
		given     setup
		approvers int
		refusal   string
	}{
		{name: "a second user", given: approvedBy("eve"), approvers: 2},
		{name: "a user counts once", given: approvedBy("uma"), approvers: 1},
		{name: "a superseded rollout", given: setup{func(st *State) { st.Rollout.ID = "next" }}},
		{name: "stale plans", given: setup{stale}, refusal: "have changed"},
		{name: "unfinished plans", given: setup{planning}, refusal: "have changed"},
		{name: "a divergence", given: setup{diverged}, refusal: "have changed"},
		{name: "one approver too many", given: setup{atApproverLimit}, approvers: approversMax, refusal: "at most 100"},
	} {
		st := tc.given.build(onBranch)
		c := rollout.Command{Verb: rollout.VerbApprove, Push: &rollout.PushRequest{Rollout: "current", User: v1.Approver{ID: "uma"}}}
		if st.DecidePushRequest(c, staff{}) != nil {
			t.Errorf("%s: the approval starts an apply", tc.name)
		}
		expectEqual(t, tc.name, len(st.Rollout.Approvers), tc.approvers)
		expectText(t, tc.name, describeNotices(st.Rollout.Refusals), tc.refusal)
	}
}

func TestRecordReview(t *testing.T) {
	reviewed := func(st *State) { st.observeReviewFacts(ReviewFacts{Reviews: approvalsOf("head")}, staff{}) }
	reviewedMerges := func(st *State) {
		st.Push.reviews = []rollout.MergedReview{{Keys: []string{"db"}, Approvers: []string{"eve"}}, {Keys: []string{"dns"}, Approvers: []string{"pat"}}}
	}
	for _, tc := range []struct {
		name      string
		given     setup
		reviewers string
		merged    int
	}{
		{name: "a pull request", given: setup{reviewed}, reviewers: "bob"},
		{name: "only the stack's own merge", given: setup{onBranch, fromMerge, reviewedMerges}, reviewers: "eve", merged: 5},
		{name: "a direct push", given: setup{onBranch, fromPush, func(st *State) { st.Rollout.Approvers = []v1.Approver{{Name: "uma"}} }}, reviewers: "uma"},
	} {
		m := run.Membership{Key: "db"}
		tc.given.build().recordReview(&m)
		expectEqual(t, tc.name, m.Reviewers, strings.Fields(tc.reviewers))
		expectEqual(t, tc.name, m.Merged, tc.merged)
	}
}
