package hosted

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
)

func TestPushRefusals(t *testing.T) {
	const onServer = "[have other users run"
	user, token := &PushRequest{User: v1.Approver{ID: "uma"}}, &PushRequest{}
	author, bob := &PushRequest{Login: "ann"}, &PushRequest{Login: "bob"}
	one, two := require.Set{Approvals: 1}, require.Set{Approvals: 2}
	fourEyes, ops := require.Set{FourEyes: true}, require.Set{Teams: []string{"ops"}}
	dns := []string{"dns"}
	reviewed := MergedReview{PullRequest: v1.PullRequest{Author: "ann"}, Pushers: []string{"pat"}, Approvers: ofHead("eve"), Keys: dns, Status: &forge.MergeStatus{}}
	withCheck := func(key, status string) MergedReview {
		return MergedReview{Keys: dns, Checks: []v1.NamedCheck{{Key: key, Name: "cost", Status: status}}}
	}
	for _, tc := range []struct {
		name      string
		requires  require.Set // of dns; net is selected too, and is unchanged
		requester *PushRequest
		approver  string // on the server
		merged    MergedReview
		change    func(*Rollout)
		want      string
	}{
		{name: "a user needs nothing", requester: user},
		{name: "a commenter needs nothing", requester: bob},
		{name: "two sources give one refusal", requester: &PushRequest{Login: "guest"}, merged: reviewed,
			change: func(r *Rollout) { r.Member("net").Status = api.StackPlanned }, want: "no write access"},
		{name: "an unchanged stack needs nothing", change: func(r *Rollout) { r.Member("net").Requires.Mergeable = true }},
		{name: "an unselected stack needs nothing", change: func(r *Rollout) { r.Member("app").Requires = one }, merged: MergedReview{Keys: []string{"app"}}},
		{name: "a source without stacks needs nothing", change: func(r *Rollout) { r.Rules.Root = one }},

		{name: "a direct push is unapproved", requires: one, want: "have 0: dns " + onServer},
		{name: "the merge's approval counts", requires: one, merged: reviewed},
		{name: "it covers only its stacks", requires: one, merged: MergedReview{Approvers: ofHead("eve"), Keys: []string{"net"}}, want: "have 0"},
		{name: "a direct push beside it is unapproved", merged: reviewed,
			change: func(r *Rollout) { r.Member("net").Status, r.Member("net").Requires = api.StackPlanned, one }, want: "have 0: net"},
		{name: "an approval on the server counts", requires: one, requester: user, approver: "val"},
		{name: "it counts before a request", requires: one, approver: "uma"},
		{name: "the requester's own does not", requires: one, requester: user, approver: "uma", want: "have 0"},
		{name: "a token could be the approver's", requires: one, requester: token, approver: "val", want: "have 0"},
		{name: "forge and server do not add up", requires: two, approver: "val", merged: reviewed, want: "have 1"},
		{name: "the server's higher count is shown", requires: two, approver: "val", want: "have 1"},
		{name: "the forge's higher count is shown", requires: two, merged: reviewed, want: "have 1"},
		{name: "approvals on the server do not hide an owner's", requires: require.Set{CodeOwner: true, Owners: [][]string{{"eve"}}}, merged: reviewed,
			change: func(r *Rollout) { r.Approvers = []v1.Approver{{ID: "uma"}, {ID: "val"}} }},
		{name: "a user of the server owns no code", requires: require.Set{CodeOwner: true, Owners: [][]string{{"val"}}}, approver: "val", want: "[" + issueHint},

		{name: "a team admits its commenter", requires: ops, requester: bob},
		{name: "a user of the server has no team", requires: ops, requester: user, want: "teams on the forge for: dns ["},
		{name: "four eyes admit another commenter", requires: fourEyes, requester: bob, merged: reviewed},
		{name: "four eyes exclude a pusher", requires: fourEyes, requester: &PushRequest{Login: "pat"}, merged: reviewed, want: "have pushed to"},
		{name: "four eyes of one stack cover the rollout", requester: author, merged: reviewed,
			change: func(r *Rollout) { r.Member("app").Requires = fourEyes }, want: "your own pull request"},
		{name: "four eyes need a known author", requires: fourEyes, requester: bob, want: "cannot tell who changed"},
		{name: "four eyes need a second user", requires: fourEyes, requester: user, want: "approval of another user"},
		{name: "four eyes have a second user", requires: fourEyes, requester: user, approver: "val"},

		{name: "code on the branch is mergeable", requires: require.Set{Mergeable: true}},
		{name: "a check needs a pull request", requires: require.Set{AllChecks: true}, want: "no pull request shows"},
		{name: "with one, only an approval is missing", requires: require.Set{AllChecks: true, Approvals: 2}, merged: reviewed, want: onServer},
		{name: "its checks must pass", requires: require.Set{Checks: []string{"ci"}}, merged: reviewed, want: "not finished: ci"},
		{name: "a failed named check", merged: withCheck("dns", "fail"), want: "check cost failed for dns"},
		{name: "a passed named check", merged: withCheck("dns", "pass")},
		{name: "another stack's named check", merged: withCheck("app", "fail")},
	} {
		r := plannedRollout()
		r.Kind, r.PullRequest = v1.RolloutPush, nil
		r.Member("dns").Requires = tc.requires
		r.Member("net").Status = api.StackUnchanged
		if tc.approver != "" {
			r.Approvers = []v1.Approver{{ID: tc.approver}}
		}
		got := changeRollout(r, tc.change).PushRefusals(staff{}, tc.requester, []string{"dns", "net"}, []MergedReview{tc.merged})
		expectRefusal(t, tc.name, got, tc.want)
	}
}

func TestPushSuggestsNoUselessApproval(t *testing.T) {
	r := &Rollout{Members: []*Member{memberRequiring("db", require.Set{Approvals: 1, AllChecks: true})}}
	var got []string
	for _, refusal := range r.PushRefusals(staff{}, &PushRequest{Login: "guest"}, r.Keys(), nil) {
		got = append(got, refusal.Hint)
	}
	if want := []string{"ask a maintainer to apply", issueHint, issueHint}; !slices.Equal(got, want) {
		t.Errorf("got the hints %q, want %q", got, want)
	}
}
