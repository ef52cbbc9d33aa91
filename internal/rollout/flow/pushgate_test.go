package flow

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
)

// fromPush makes the stack db pending on the branch, as after a direct push.
func fromPush(st *State) { st.Push.Pending = map[string]*pendingStack{"db": {}} }

// fromMerge makes the stack db pending on the branch, as after the merge of ann's pull request #5.
func fromMerge(st *State) {
	source := &mergedSource{PullRequest: 5, Author: "ann", Head: "head", Run: "reviewed", Edits: digestEdits(nil)}
	st.Push.Pending = map[string]*pendingStack{"db": {Source: source}}
	st.Push.Notices = map[int]*notice{5: {Keys: []string{"db"}}}
}

func withinSource(st *State) {
	st.Push.Within = map[string]bool{"db": true}
	dbOf(st).Within = map[string]bool{"reviewed": true}
}

func beyondSource(st *State) {
	st.Push.Within = map[string]bool{"db": false}
	dbOf(st).Within = map[string]bool{"reviewed": false}
}

func withSourceLedger(st *State) {
	st.Push.Pending["db"].Source.Ledger = setup{bobApproved}.build().Ledger.ForStack("db")
}

// newPushFacts returns facts in which bob has approved pull request #5, and that pull request has the given named checks.
func newPushFacts(checks ...v1.NamedCheck) PushFacts {
	return PushFacts{
		Reviews: map[int]ReviewFacts{5: {Reviews: approvalsOf("head"), Status: &forge.MergeStatus{}}},
		Checks:  map[int][]v1.NamedCheck{5: checks},
		Within:  map[string]bool{},
	}
}

func TestSources(t *testing.T) {
	dnsFrom := func(number int) func(*State) {
		return func(st *State) { st.Push.Pending["dns"] = &pendingStack{Source: &mergedSource{PullRequest: number}} }
	}
	for _, tc := range []struct {
		name     string
		given    setup
		sources  int
		compares bool // the branch's plan of db must be compared with the pull request's plan
	}{
		{name: "one merge", sources: 1, compares: true},
		{name: "one merge of two stacks", given: setup{dnsFrom(5)}, sources: 1, compares: true},
		{name: "two merges", given: setup{dnsFrom(6)}, sources: 2, compares: true},
		{name: "a direct push", given: setup{fromPush}},
		{name: "stale plans", given: setup{stale}},
		{name: "already compared", given: setup{beyondSource}, sources: 1},
		{name: "no plan", given: setup{failed}, sources: 1},
		{name: "a destroy does not carry over", given: setup{func(st *State) { st.Push.Pending["db"].Source.Deletes = true }}, sources: 1},
	} {
		st := tc.given.build(onBranch, withDNS, fromMerge)
		_, compares := st.Push.SourceRunToCompare(st.Rollout, dbOf(st))
		expectEqual(t, tc.name+": compares", compares, tc.compares)
		expectEqual(t, tc.name+": sources", len(st.ListSources()), tc.sources)
		expectEqual(t, tc.name+": reviews", len(st.Push.listMergedReviews(st.Rollout, newPushFacts(), staff{})), 2*tc.sources)
	}
}

func TestMergedReviewCoversOnlyItsPlans(t *testing.T) {
	approvedOnServer := func(st *State) { st.Rollout.Approvers = []v1.Approver{{ID: "val"}} }
	passedRelease := func(st *State) { st.Push.Pending["db"].Holds = []hold{{}} }
	needsOnlyCost := func(st *State) { dbOf(st).Requires = require.Set{Checks: []string{"assize/cost"}} }
	for _, tc := range []struct {
		name       string
		given      setup
		cost, want string
	}{
		{name: "a plan within them", given: setup{withinSource}},
		{name: "a plan beyond them", given: setup{beyondSource}, want: "since the approval by bob"},
		{name: "a plan that was not compared", want: "have 0"},
		{name: "an unfinished plan has nothing to cover yet", given: setup{running}},
		{name: "a deferred stack", given: setup{func(st *State) { dbOf(st).Status = api.StackDeferred }}},
		{name: "its unfinished first plan", given: setup{wasDeferred, running}},
		{name: "its finished first plan", given: setup{wasDeferred}, want: "have 0"},
		{name: "a void review", given: setup{withinSource, func(st *State) { st.Push.Pending["db"].Source.VoidReviews = 1 }}, want: "have 0"},
		{name: "an approval on the server", given: setup{beyondSource, approvedOnServer}},
		{name: "a divergence ends both", given: setup{withinSource, approvedOnServer, diverged, exceedsPreview}, want: "have 0"},
		{name: "a passed check covers them", given: setup{withinSource, needsOnlyCost}, cost: "pass"},
		{name: "it covers no other plan", given: setup{beyondSource, needsOnlyCost}, cost: "pass", want: "not finished"},
		{name: "it covers a deferred stack", given: setup{withStatus(api.StackDeferred), needsOnlyCost}, cost: "pass"},
		{name: "it lasts during that stack's first plan", given: setup{wasDeferred, running, needsOnlyCost}, cost: "pass"},
		{name: "it ends with that plan", given: setup{wasDeferred, needsOnlyCost}, cost: "pass", want: "not finished"},
		{name: "it covers no other unfinished plan", given: setup{running, needsOnlyCost}, cost: "pass", want: "not finished"},
		{name: "the plan of a destroy covers no other", given: setup{withinSource, func(st *State) { st.Push.Pending["db"].Source.Deletes = true }}, want: "have 0"},
		{name: "the merge's ledger covers a plan", given: setup{withSourceLedger, plannedWithin}},
		{name: "that ledger overrules the last plan", given: setup{withSourceLedger, plannedBeyond, withinSource}, want: "have 0"},
		{name: "a failed check stays", given: setup{beyondSource, approvedOnServer}, cost: "fail", want: "cost failed"},
		{name: "it stays for a release that other work has passed", given: setup{beyondSource, approvedOnServer, passedRelease}, cost: "fail", want: "cost failed"},
	} {
		st := tc.given.build(onBranch, fromMerge, needsApproval)
		st.CheckPushGate(newPushFacts(v1.NamedCheck{Key: "db", Name: "cost", Status: tc.cost}), staff{})
		st.SettlePushGate(staff{})
		expectText(t, tc.name, describeNotices(st.Rollout.Reviews), tc.want)
	}
}

func TestUnchangedStackStaysWithinItsSource(t *testing.T) {
	st := setup{onBranch, fromMerge, unchanged}.build()
	st.CheckPushGate(newPushFacts(), staff{})
	expectEqual(t, "within", st.Push.Within, map[string]bool{"db": true})
}

func TestPushGateDuringAnApply(t *testing.T) {
	for _, tc := range []struct {
		name             string
		given            setup
		applies, refusal string
	}{
		{name: "the gate still holds", given: setup{applying}, applies: "db"},
		{name: "the approval is gone", given: setup{applying, needsApproval}, refusal: "have 0"},
		{name: "no apply is refused", given: setup{stale}},
	} {
		st := tc.given.build(onBranch)
		st.CheckPushGate(newPushFacts(), staff{})
		expectEqual(t, tc.name, st.Rollout.Selected, strings.Fields(tc.applies))
		expectText(t, tc.name, describeNotices(st.Rollout.Refusals), tc.refusal)
	}
}

func TestDecidePushRequest(t *testing.T) {
	user := hosted.PushRequest{Rollout: "current", User: v1.Approver{ID: "uma"}}
	comment := hosted.PushRequest{PullRequest: 5, Login: "bob"}
	replaces := func(st *State) { dbOf(st).Operation = &api.Operation{Replace: []string{"a.b"}} }
	justPlanned := func(st *State) { dbOf(st).PlanRead = st.Now }
	for _, tc := range []struct {
		name, stacks     string
		given            setup
		request          hosted.PushRequest
		users            staff
		applies, refusal string
	}{
		{name: "a user applies all stacks", request: user, applies: "db dns"},
		{name: "a comment applies its own", request: comment, applies: "db"},
		{name: "a comment names another", request: comment, stacks: "dns", applies: "dns"},
		{name: "a superseded rollout", request: hosted.PushRequest{Rollout: "earlier"}},
		{name: "a failed lookup decides nothing", request: comment, users: staff{errForge}},
		{name: "an unknown stack", request: user, stacks: "db other", refusal: "matches other"},
		{name: "a user applies an operation", given: setup{replaces}, request: user, applies: "db dns"},
		{name: "a comment does not", given: setup{replaces}, request: comment, refusal: "requested on the server"},
		{name: "a divergence", given: setup{diverged}, request: user, refusal: "changed since the request"},
		{name: "a plan after the comment", given: setup{justPlanned}, request: comment, refusal: "before the plans were ready"},
		{name: "a user names the rollout instead of a time", given: setup{justPlanned}, request: user, applies: "db dns"},
		{name: "no selected changes", given: setup{unchanged}, request: comment, refusal: "nothing to apply"},
		{name: "a failed plan", given: setup{failed}, request: comment, refusal: "last run failed"},
		{name: "a missing approval", given: setup{needsApproval}, request: user, refusal: "have 0"},
	} {
		st := tc.given.build(onBranch, withDNS, fromMerge)
		a := st.DecidePushRequest(hosted.Command{Verb: hosted.VerbApply, Stacks: strings.Fields(tc.stacks), Push: &tc.request}, tc.users)
		expectEqual(t, tc.name, listSelected(a), strings.Fields(tc.applies))
		expectText(t, tc.name, describeNotices(st.Rollout.Refusals), tc.refusal)
	}
}
