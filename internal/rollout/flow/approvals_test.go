package flow

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

func bobRequestedOperation(st *State) {
	st.Operations = map[string]pendingOperation{"db": {Operation: api.Operation{RequestedBy: []string{"Bob"}}}}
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
			st.ObserveReviews(st.TrackReviews([]forge.Review{tc.review}), staff{})
			expectEqual(t, tc.name, st.Ledger.Entries[0].Commit, "first")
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
		listApprovers(st, st.Standing)
		expectEqual(t, tc.name, st.Reviews.explainStanding(st.Rollout, st.PullRequest) != "", tc.mustRevoke)
	}

	st := setup{firstVoid}.build()
	listApprovers(st, approvalsOf("head"))
	expectEqual(t, "other forges take a second approval", st.Reviews.explainStanding(st.Rollout, st.PullRequest), "")
}

func TestCountApprovals(t *testing.T) {
	for _, tc := range []struct {
		name              string
		given             setup
		approvers, voided string
	}{
		{name: "both count", approvers: "eve bob"},
		{name: "a void one is named", given: setup{firstVoid}, approvers: "eve", voided: "bob"},
		{name: "a comment renews it", given: setup{firstVoid, bobApproved, bobCommented}, approvers: "bob eve"},
		{name: "an operation's requester does not count", given: setup{bobRequestedOperation}, approvers: "eve"},
		{name: "a pusher does not count", given: setup{needsFourEyes, func(st *State) { st.Pushers = []string{"eve"} }}, approvers: "bob"},
		{name: "the author does not count", given: setup{func(st *State) { st.PullRequest.Author = "BOB" }}, approvers: "eve"},
		{name: "the author's comment does not count", given: setup{bobApproved, bobCommented, func(st *State) { st.PullRequest.Author = "Bob" }}, approvers: "eve"},
		{name: "a reader does not count", given: setup{shown, func(st *State) { st.Ledger.RecordComment("guest", st.Ledger.Shown) }}, approvers: "eve bob"},
		{name: "each counts for what it was shown", given: setup{bobApproved, plannedBeyond, shown}, approvers: "eve", voided: "bob"},
		{name: "those of another head are not named", given: setup{shown, pushedTo}},
	} {
		reviews := approvalsOf("head", "head")
		reviews[1].Author = "eve"
		st := tc.given.build()
		expectEqual(t, tc.name+": approvers", listApprovers(st, reviews), strings.Fields(tc.approvers))
		expectEqual(t, tc.name+": voided", st.Rollout.Voided, strings.Fields(tc.voided))
	}
}

func TestListPushers(t *testing.T) {
	known, reported := []string{"pat"}, []string{"", "Ann", "eve"}
	expectEqual(t, "without four eyes", listPushers(setup{}.build().Rollout, "ann", known, reported), nil)
	expectEqual(t, "with four eyes", listPushers(setup{needsFourEyes}.build().Rollout, "ann", known, reported), []string{"eve", "pat"})
}

func TestApprovalClearsTheDifferences(t *testing.T) {
	st := setup{withDNS}.build()
	db := dbOf(st)
	db.SinceApproval = "it deletes more"
	db.Review = &v1.StackReview{SinceApproval: v1.ChangeList{Omitted: map[string]int{"delete": 1}}}
	bobApproved(st)
	expectEqual(t, "reason", db.SinceApproval, "")
	expectEqual(t, "changes", db.Review.SinceApproval, v1.ChangeList{})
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
		st.Reviews.acceptMergedPlans(st.Rollout, st.PullRequest)
		expectEqual(t, tc.name, st.Approved, tc.want)
	}
}

// atApproverLimit adds the most approvals that a merge and a branch can have.
func atApproverLimit(st *State) {
	st.Ledger = &approval.Ledger{Entries: make([]approval.Entry, approval.EntriesMax)}
	st.Rollout.Approvers = slices.Repeat([]v1.Approver{{ID: "eve"}}, hosted.ApproversMax)
}

func TestApproveCommand(t *testing.T) {
	const accepted, early = "**Approved**", "before the plans were ready"
	for _, tc := range []struct {
		name    string
		given   setup
		unseen  []string
		reply   string
		records bool // the command stores the merge's requirements, because an older release handled the merge without storing them
	}{
		{name: "plans of the head", given: setup{merged}, reply: accepted, records: true},
		{name: "plans of a later commit", given: setup{merged, func(st *State) { st.Rollout.Commit = "tip" }}, reply: accepted},
		{name: "a recorded merge", given: setup{merged, func(st *State) { st.Consent.Require(&hosted.Rollout{}) }}, reply: accepted},
		{name: "an open pull request", given: setup{diverged}, reply: "not merged"},
		{name: "no rollout", given: setup{merged, noRollout}, reply: early},
		{name: "a divergence", given: setup{merged, diverged}, reply: early},
		{name: "a plan after the comment", given: setup{merged}, unseen: []string{"db"}, reply: early},
		{name: "an unplanned head", given: setup{merged, pushedTo}, reply: early},
		{name: "one approver too many", given: setup{merged, atApproverLimit}, reply: "at most 1,000"},
	} {
		st := tc.given.build()
		st.approveCommand(Command{login: "bob", unseen: tc.unseen})
		expectText(t, tc.name, st.Published.Replies, tc.reply)
		expectEqual(t, tc.name+": counted", slices.Contains(st.Reviews.mergeConsent().Approvers, "bob"), tc.reply == accepted)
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
		{name: "one approver too many", given: setup{atApproverLimit}, approvers: hosted.ApproversMax, refusal: "at most 100"},
	} {
		st := tc.given.build(onBranch)
		c := hosted.Command{Verb: hosted.VerbApprove, Push: &hosted.PushRequest{Rollout: "current", User: v1.Approver{ID: "uma"}}}
		if st.DecidePushRequest(c, staff{}) != nil {
			t.Errorf("%s: the approval starts an apply", tc.name)
		}
		expectEqual(t, tc.name, len(st.Rollout.Approvers), tc.approvers)
		expectText(t, tc.name, describeNotices(st.Rollout.Refusals), tc.refusal)
	}
}

func TestRecordReview(t *testing.T) {
	reviewed := func(st *State) { listApprovers(st, approvalsOf("head")) }
	reviewedMerges := func(st *State) {
		st.Push.reviews = []hosted.MergedReview{{Keys: []string{"db"}, Approvers: hosted.Approvers{OfHead: []string{"eve"}}}, {Keys: []string{"dns"}, Approvers: hosted.Approvers{OfHead: []string{"pat"}}}}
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

func TestSettleApprovals(t *testing.T) {
	st := setup{diverged}.build()
	st.Reviews.SettleApprovals()
	expectEqual(t, "diverged", st.Diverged, false)
}

func TestObserveReviews(t *testing.T) {
	noComment := func(st *State) { st.Published.Comment = 0 }
	superseded := func(st *State) { st.Rollout.ID = "next" }
	for _, tc := range []struct {
		name, commits string // commits are the commits that bob has approved
		given         setup
		approved      string
	}{
		{name: "no review", approved: "earlier"},
		{name: "no rollout", commits: "old", given: setup{noRollout}, approved: "earlier"},
		{name: "a new approval is of the shown plans", commits: "head", given: setup{shown}, approved: "current"},
		{name: "it is so without stacks too", commits: "head", given: setup{withoutDB}, approved: "current"},
		{name: "it is not of plans that were not shown", commits: "head", given: setup{shown, superseded}, approved: "current"},
		{name: "a deleted comment was still shown", commits: "head", given: setup{shown, superseded, noComment}, approved: "current"},
		{name: "an old approval does not stretch", commits: "head", given: setup{bobApproved, superseded, plannedBeyond, shown}, approved: "current"},
		{name: "one of an earlier commit approves nothing", commits: "old", given: setup{shown}, approved: "earlier"},
		{name: "a restore voids a new one", commits: "head", given: setup{afterRestore}, approved: "earlier"},
		{name: "without a comment no plans were lost", commits: "head", given: setup{afterRestore, noComment}, approved: "current"},
		{name: "a recorded one stays void even then", commits: "head", given: setup{bobApproved, approvedEarlier, afterRestore, noComment}, approved: "earlier"},
	} {
		st := tc.given.build(approvedEarlier)
		reviews := approvalsOf(strings.Fields(tc.commits)...)
		st.ObserveReviews(reviews, staff{})
		expectEqual(t, tc.name, st.Approved, tc.approved)
	}
}

func TestApprovalBeforeTheFirstPlans(t *testing.T) {
	read := func(st *State) { st.ObserveReviews(approvalsOf("head"), staff{}) }
	for _, tc := range []struct {
		name  string
		given setup
		run   string
	}{
		{name: "it gets the plans that it releases", run: "run-db"},
		{name: "it gets no second plan", given: setup{read, plannedBeyond}, run: "run-db"},
		{name: "it gets no stack that is added later", given: setup{read, withDNS}, run: "run-db"},
		{name: "it gets no superseded plan", given: setup{func(st *State) { st.Rollout.Status = v1.RolloutSuperseded }}},
		{name: "it gets none after a push", given: setup{pushedTo}},
		{name: "it gets none with other commits", given: setup{merged, func(st *State) { st.Reviews.noteOtherCommits() }}},
	} {
		st := tc.given.build(held, bobApproved, func(st *State) { st.Rollout.Members[0] = newMember("db") })
		read(st)
		expectEqual(t, tc.name, st.Ledger.Entries[0].Runs["db"], tc.run)
		expectEqual(t, tc.name+": dns", st.Ledger.Entries[0].Runs["dns"], "")
	}
}
