package flow

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// staff gives write access to every login but guest, unless its lookups fail. Only olga is in the team ops.
type staff struct{ err error }

func (s staff) CanPush(login string) bool    { return s.err == nil && login != "guest" }
func (staff) InTeam(team, login string) bool { return team == "ops" && login == "olga" }
func (s staff) Err() error                   { return s.err }

var errForge = errors.New("the forge is down")

// A setup lists how a case differs from ann's open pull request #1. Its rollout "current" has planned the
// stack db at the commit "head", and requires nothing.
type setup []func(*State)

// build returns the state, after the steps that all cases of a test share.
func (s setup) build(shared ...func(*State)) *State {
	r := &hosted.Rollout{Head: "head", Baseline: hosted.Baseline{Rules: hosted.Rules{MaxParallel: 1}}, Members: []*hosted.Member{newMember("db")}}
	r.Rollout = v1.Rollout{ID: "current", Kind: v1.RolloutPullRequest, Status: v1.RolloutPlanned, Commit: "head", PullRequest: &v1.PullRequest{Number: 1, Author: "ann"}}

	st := &State{Rollout: r, Facts: Facts{Kind: r.Kind, Now: time.Unix(1e9, 0), Stacks: map[string]hosted.ServerStack{}}}
	st.DefaultBranch = "main"
	st.PullRequest = forge.PullRequest{Number: 1, Author: "ann", Head: "head", Base: "main", Open: true, Mergeable: new(true), Updated: st.Now}
	st.Published.Comment = 1
	st.Ledger = &approval.Ledger{}
	for _, step := range slices.Concat(shared, s) {
		step(st)
	}
	return st
}

func newMember(key string) *hosted.Member {
	return &hosted.Member{RolloutStack: v1.RolloutStack{
		Key: key, Stack: "id-" + key, StackName: "name-" + key, Run: "run-" + key, Status: api.StackPlanned,
	}}
}

func dbOf(st *State) *hosted.Member { return st.Rollout.Member("db") }

// Steps that change the subject.

func closed(st *State)          { st.PullRequest.Open = false }
func pushedTo(st *State)        { st.PullRequest.Head = "newer" }
func diverged(st *State)        { st.Diverged = true }
func afterRestore(st *State)    { st.Ledger.VoidAll() }
func mergeWaits(st *State)      { st.MergeApply = true }
func withholding(st *State)     { st.Repository.WithholdsSecrets = true }
func approvedEarlier(st *State) { st.Approved = "earlier" }

func merged(st *State) {
	st.PullRequest.Open, st.PullRequest.Mergeable = false, nil
	st.PullRequest.Merged, st.PullRequest.MergedBy = true, "bob"
	st.Rollout.PullRequest.Merged = true
	st.Rollout.Rules.OnMerge = true
}

func onBranch(st *State) {
	st.Ledger = nil
	st.Kind, st.PullRequest = v1.RolloutPush, forge.PullRequest{}
	st.Rollout.Kind, st.Rollout.PullRequest = v1.RolloutPush, nil
}

// Steps that change the rollout.

func noRollout(st *State) { st.Rollout = nil }
func stale(st *State)     { st.Rollout.Stale = true }
func planning(st *State)  { st.Rollout.Status = v1.RolloutPlanning }
func withDNS(st *State)   { st.Rollout.Members = append(st.Rollout.Members, newMember("dns")) }

func dnsReadsDB(st *State) { st.Rollout.Member("dns").After = []string{"db"} }

func applying(st *State) {
	st.Rollout.Status = v1.RolloutApplying
	st.Rollout.Selected, st.Rollout.AppliedBy = []string{"db"}, "bob"
}

// Steps that change the stack db.

func running(st *State)          { dbOf(st).Status = v1.StackPlanning }
func onlyUpdatesState(st *State) { dbOf(st).NoChanges = true }
func exceedsPreview(st *State)   { dbOf(st).Difference = "it deletes more" }
func destroying(st *State)       { dbOf(st).Operation = &api.Operation{Destroy: true} }
func unchanged(st *State)        { dbOf(st).Status = api.StackUnchanged }
func failed(st *State)           { dbOf(st).Status = api.StackFailed }
func linked(st *State)           { dbOf(st).Linked = true }
func skipped(st *State)          { dbOf(st).Skip = &v1.StackSkip{} }
func replanned(st *State)        { dbOf(st).Replanned = true }
func wasDeferred(st *State)      { dbOf(st).WasDeferred = true }
func lockedByOther(st *State)    { dbOf(st).LockedBy = 7 }
func needsApproval(st *State)    { dbOf(st).Requires.Approvals = 1 }
func needsFourEyes(st *State)    { dbOf(st).Requires.FourEyes = true }
func needsCheck(st *State)       { dbOf(st).Requires.Checks = []string{"ci"} }
func needsProtection(st *State)  { dbOf(st).Requires.Mergeable = true }

func held(st *State) {
	planning(st)
	dbOf(st).Status, dbOf(st).Run = v1.StackPending, ""
	dbOf(st).Requires.PlanApproval = true
}

func withStatus(status api.StackStatus) func(*State) {
	return func(st *State) { dbOf(st).Status = status }
}

func withOperation(o api.Operation) func(*State) {
	return func(st *State) { dbOf(st).Operation = &o }
}

// plannedWithin and plannedBeyond replace the plan "run-db" with a new plan, which stays within the old plan or exceeds it.
func plannedWithin(st *State) {
	dbOf(st).Run, dbOf(st).Within = "next", map[string]bool{"run-db": true}
}
func plannedBeyond(st *State) {
	dbOf(st).Run, dbOf(st).Within = "next", map[string]bool{"run-db": false}
}

// Steps that change the ledger.

func shown(st *State)     { st.Reviews.observeShown(st.Rollout, st.Now) }
func firstVoid(st *State) { st.Ledger.VoidFirst = 1 }

func bobApproved(st *State) {
	shown(st)
	st.ObserveReviews(approvalsOf("head"), staff{})
}

func bobCommented(st *State) {
	v, _ := describeView(st.Rollout)
	st.Ledger.RecordComment("bob", v)
}

// listApprovers reads the reviews, and returns the users whose approval counts for db.
func listApprovers(st *State, reviews []forge.Review) []string {
	st.ObserveReviews(reviews, staff{})
	st.observeReviewFacts(ReviewFacts{Reviews: reviews}, staff{})
	return st.counted.approvers.Of("db")
}

// approvalsOf returns bob's approval of each commit.
func approvalsOf(commits ...string) (reviews []forge.Review) {
	for i, commit := range commits {
		reviews = append(reviews, forge.Review{ID: int64(i + 1), Submitted: time.Unix(2e9, 0), Author: "bob", State: forge.Approved, Commit: commit})
	}
	return reviews
}

func expectEqual[T any](t *testing.T, name string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.EquateErrors()); diff != "" {
		t.Errorf("%s (-want +got):\n%s", name, diff)
	}
}

// expectText checks that got is empty if want is "". Otherwise it checks that got has exactly one text, which contains want.
func expectText(t *testing.T, name string, got []string, want string) {
	t.Helper()
	if want == "" && len(got) == 0 {
		return
	}
	if want == "" || len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

func describeNotices(notices []problem.Notice) (texts []string) {
	for _, n := range notices {
		texts = append(texts, n.Message+" ["+n.Hint+"]")
	}
	return texts
}
