package hosted

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

// staff gives write access to every login but guest, and has only bob in the team ops.
type staff struct{}

func (staff) CanPush(login string) bool      { return login != "guest" }
func (staff) InTeam(team, login string) bool { return team == "ops" && login == "bob" }

// expectRefusal expects no notices if want is "", and otherwise just one, whose "MESSAGE [HINT]" contains want.
func expectRefusal(t *testing.T, name string, notices []problem.Notice, want string) {
	t.Helper()
	var got []string
	for _, n := range notices {
		got = append(got, n.Message+" ["+n.Hint+"]")
	}
	if want == "" && len(got) == 0 {
		return
	}
	if want == "" || len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

// expectWords expects the space-separated words of want.
func expectWords(t *testing.T, name string, got []string, want string) {
	t.Helper()
	if !slices.Equal(got, strings.Fields(want)) {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

// changeRollout returns r after an optional change.
func changeRollout(r *Rollout, change func(*Rollout)) *Rollout {
	if change != nil {
		change(r)
	}
	return r
}

func TestRequesterRefusals(t *testing.T) {
	fourEyes, ops := require.Set{FourEyes: true}, require.Set{Teams: []string{"ops"}}
	for _, tc := range []struct {
		name, login           string
		root, selected, other require.Set
		want                  string
	}{
		{name: "an author may apply", login: "ann"},
		{name: "a pusher may apply", login: "pat"},
		{name: "an unknown user may not", want: "no write access"},
		{name: "a reader may not", login: "guest", want: "no write access"},
		{name: "four eyes admit another user", login: "bob", selected: fourEyes},
		{name: "four eyes exclude the author", login: "Ann", selected: fourEyes, want: "your own pull request"},
		{name: "four eyes exclude a pusher", login: "Pat", selected: fourEyes, want: "have pushed to"},
		{name: "four eyes exclude an operation's requester", login: "eve", selected: fourEyes, want: "your own operation"},
		{name: "four eyes of the root cover the rollout", login: "ann", root: fourEyes, want: "your own pull request"},
		{name: "four eyes of one stack cover the rollout", login: "ann", other: fourEyes, want: "your own pull request"},
		{name: "a team admits its member", login: "bob", selected: ops},
		{name: "a team excludes others", login: "ann", selected: ops, want: "allowed_teams of: dns ["},
		{name: "a team covers only its stack", login: "ann", other: ops},
	} {
		r := plannedRollout()
		r.PullRequest.Author, r.Pushers = "ann", []string{"pat"}
		r.Rules.Root = tc.root
		r.Member("net").Requires = tc.other
		r.Member("dns").Requires = tc.selected
		r.Member("dns").Operation = &api.Operation{RequestedBy: []string{"eve"}}
		expectRefusal(t, tc.name, r.RequesterRefusals(staff{}, tc.login, []string{"dns"}), tc.want)
	}
}

func TestObjectors(t *testing.T) {
	by := func(login string, state forge.ReviewState) forge.Review {
		return forge.Review{Author: login, State: state, Commit: "head"}
	}
	approval, objection := by("bob", forge.Approved), by("bob", forge.ChangesRequested)
	standing := objection
	standing.Standing = true
	for _, tc := range []struct {
		name      string
		reviews   []forge.Review
		objectors string
	}{
		{name: "an objection replaces an approval", reviews: []forge.Review{approval, objection}, objectors: "bob"},
		{name: "an approval replaces an objection", reviews: []forge.Review{objection, approval}},
		{name: "a standing objection has no order", reviews: []forge.Review{standing, approval}, objectors: "bob"},
		{name: "another user's approval leaves it", reviews: []forge.Review{objection, by("eve", forge.Approved)}, objectors: "bob"},
		{name: "a comment leaves it", reviews: []forge.Review{objection, by("bob", forge.Commented)}, objectors: "bob"},
		{name: "a push leaves it", reviews: []forge.Review{{Author: "bob", State: forge.ChangesRequested, Commit: "old"}}, objectors: "bob"},
		{name: "a dismissed review is no objection", reviews: []forge.Review{by("bob", forge.Dismissed)}},
		{name: "a reader cannot object", reviews: []forge.Review{by("guest", forge.ChangesRequested)}},
	} {
		expectWords(t, tc.name+": objectors", Objectors(staff{}, tc.reviews), tc.objectors)
	}
}

func TestPullRequestRefusals(t *testing.T) {
	for _, tc := range []struct {
		name         string
		pr           forge.PullRequest
		onMerge      bool
		branch, want string
	}{
		{name: "open", pr: forge.PullRequest{Base: "main", Open: true, Mergeable: new(true)}},
		{name: "not yet checked for conflicts", pr: forge.PullRequest{Base: "main", Open: true}},
		{name: "conflicting", pr: forge.PullRequest{Base: "main", Open: true, Mergeable: new(false)}, want: "conflicts"},
		{name: "a draft", pr: forge.PullRequest{Base: "main", Open: true, Draft: true}, want: "draft"},
		{name: "into another branch", pr: forge.PullRequest{Base: "live", Open: true}, want: "does not target main"},
		{name: "into its environment branch", pr: forge.PullRequest{Base: "live", Open: true}, branch: "live"},
		{name: "merged", pr: forge.PullRequest{Base: "main", Merged: true}, want: "closed"},
		{name: "merged with on_merge", pr: forge.PullRequest{Base: "main", Merged: true}, onMerge: true},
		{name: "closed with on_merge", pr: forge.PullRequest{Base: "main"}, onMerge: true, want: "closed"},
	} {
		r := &Rollout{Baseline: Baseline{Rules: Rules{OnMerge: tc.onMerge}, EnvBranch: EnvBranch{Name: tc.branch}}}
		expectRefusal(t, tc.name, r.PullRequestRefusals(tc.pr, "main"), tc.want)
	}
}

func TestReviewRefusals(t *testing.T) {
	two := require.Set{Approvals: 2}
	owned := require.Set{CodeOwner: true, Owners: [][]string{{"@eve", "@@owner"}}}
	invalid := require.Set{CodeOwner: true, InvalidLine: "CODEOWNERS:3"}
	for _, tc := range []struct {
		name     string
		requires require.Set
		change   func(*Rollout)
		want     string
	}{
		{name: "enough approvals", requires: require.Set{Approvals: 1}},
		{name: "too few approvals", requires: two, want: "need 2 approvals and have 1 [request a review]"},
		{name: "a branch names the stack", requires: two, change: func(r *Rollout) { r.Kind = v1.RolloutPush }, want: "have 1: dns ["},
		{name: "void approvals are named", requires: two, change: func(r *Rollout) { r.Voided = []string{"eve"} }, want: "since the approval by eve"},
		{name: "pushers are named", requires: two, change: func(r *Rollout) { r.Pushers = []string{"pat"} }, want: "those who pushed: pat"},
		{name: "a linked stack needs none", requires: two, change: func(r *Rollout) { r.Member("dns").Linked = true }},
		{name: "a stack may need fewer than the root", change: func(r *Rollout) { r.Rules.Root = two }},
		{name: "a change without stacks needs the root's", change: func(r *Rollout) { r.Rules.Root, r.Members = two, nil }, want: "have 1 ["},
		{name: "a branch without stacks names none", change: func(r *Rollout) { r.Kind, r.Rules.Root, r.Members = v1.RolloutPush, two, nil }, want: "have 1 ["},
		{name: "an owner has approved", requires: require.Set{CodeOwner: true, Owners: [][]string{{"bob"}}}},
		{name: "an owner must approve", requires: owned, want: "approve: dns [request a review from eve or the role owner]"},
		{name: "no owner", requires: require.Set{CodeOwner: true}, want: "no code owner is defined for: dns ["},
		{name: "an invalid line", requires: invalid, want: "unknown for: dns [correct it on the default branch]"},
		{name: "an invalid line at the merge", requires: invalid, change: func(r *Rollout) { r.PullRequest.Merged = true }, want: CatchUpHint},
	} {
		r := plannedRollout()
		r.Member("dns").Requires = tc.requires
		r.Member("net").Requires = require.Set{Approvals: 3, CodeOwner: true} // not selected
		got := changeRollout(r, tc.change).ReviewRefusals(nil, ofHead("bob"), []string{"dns"})
		expectRefusal(t, tc.name, got, tc.want)
	}
}

func TestApprovalsOfAnUnchangedDependent(t *testing.T) {
	for _, tc := range []struct {
		name     string
		change   func(*Rollout)
		selected []string
		needed   bool
	}{
		{name: "its dependency is unchanged"},
		{name: "it was planned after its dependency's apply", change: func(r *Rollout) { r.Member("net").Status = api.StackApplied }},
		{name: "it was planned before that apply", change: func(r *Rollout) { r.Member("net").Status, r.Member("net").AppliedAt = api.StackApplied, 1 }, needed: true},
		{name: "its dependency has no plan yet", change: func(r *Rollout) { r.Member("net").Status = v1.StackPlanning }, needed: true},
		{name: "its requirements are lowered", change: func(r *Rollout) { r.Lowered = map[string]require.Set{"app": {Approvals: 1}} }, needed: true},
		{name: "it is renamed", change: func(r *Rollout) { r.Member("app").MovedFrom = "old" }, needed: true},
		{name: "it leaves its state", change: func(r *Rollout) { r.Member("app").LeavesState = true }, needed: true},
		{name: "no selected stack changes", selected: []string{"app"}, needed: true},
	} {
		r := plannedRollout()
		r.Member("net").Status, r.Member("app").Status = api.StackUnchanged, api.StackUnchanged
		r.Member("app").Requires.Approvals = 1
		got := changeRollout(r, tc.change).ReviewRefusals(nil, Approvers{}, tc.selected)
		if problem.HasNotice(got, ApprovalsMissing) != tc.needed {
			t.Errorf("%s: got %v", tc.name, got)
		}
	}
}

// teamsOfOne gives each user a team with their name.
type teamsOfOne struct{ staff }

func (teamsOfOne) InTeam(team, login string) bool { return team == login }

func TestLoweringRefusals(t *testing.T) {
	for _, tc := range []struct {
		name    string
		lowered map[string]require.Set
		want    string
	}{
		{name: "enough approvals", lowered: map[string]require.Set{"live": {Approvals: 1}}},
		{name: "the highest count is named", lowered: map[string]require.Set{"live": {Approvals: 3}, "prod": {Approvals: 2}}, want: "needs 3 approvals and has 1"},
		{name: "an owner has approved", lowered: map[string]require.Set{"live": {CodeOwner: true, Owners: [][]string{{"bob"}}}}},
		{name: "no owner has", lowered: map[string]require.Set{"live": {CodeOwner: true, Owners: [][]string{{"eve"}}}}, want: "other owners of: live"},
		{name: "a member has its own refusal", lowered: map[string]require.Set{"dns": {Approvals: 2}}},
		{name: "unless it needs fewer approvals", lowered: map[string]require.Set{"net": {Approvals: 2}}, want: "requirements of: net"},
		{name: "the author is in the team", lowered: map[string]require.Set{"dns": {Teams: []string{"ann"}}}},
		{name: "an approver is", lowered: map[string]require.Set{"dns": {Teams: []string{"bob"}}}},
		{name: "neither is", lowered: map[string]require.Set{"dns": {Teams: []string{"eve"}}}, want: "allowed_teams of: dns"},
	} {
		r := plannedRollout()
		r.Lowered = tc.lowered
		r.PullRequest.Author = "ann"
		r.Member("dns").Requires.Approvals = 2
		expectRefusal(t, tc.name, r.LoweringRefusals(teamsOfOne{}, ofHead("bob")), tc.want)
	}
}

func ofHead(logins ...string) Approvers { return Approvers{OfHead: logins} }

func TestApprovalsCountByStack(t *testing.T) {
	bob := []string{"bob"}
	exceptNet := Approvers{OfHead: bob, ByStack: map[string][]string{"net": nil}}
	for _, tc := range []struct {
		name      string
		approvers Approvers
		selected  []string
		noStacks  bool
		want      string
	}{
		{name: "only the uncovered stack is named", approvers: exceptNet, want: "have 0: net ["},
		{name: "another stack can be applied", approvers: exceptNet, selected: []string{"dns"}},
		{name: "a kept approval need not be of the head", approvers: Approvers{ByStack: map[string][]string{"dns": bob}}, selected: []string{"dns"}},
		{name: "without stacks the head's approval counts", approvers: exceptNet, noStacks: true},
		{name: "without stacks the head needs one", noStacks: true, want: "have 0 ["},
	} {
		r := mergedRollout()
		r.Rules.Root.Approvals = 1
		if tc.noStacks {
			r.Members = nil
		}
		expectRefusal(t, tc.name, r.ReviewRefusals(staff{}, tc.approvers, tc.selected), tc.want)
		if got := r.Members.HasApproval(tc.approvers, tc.selected); got != (tc.want == "") {
			t.Errorf("%s: HasApproval is %t", tc.name, got)
		}
	}
}
