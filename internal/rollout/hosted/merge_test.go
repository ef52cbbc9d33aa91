package hosted

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

// allWriters is a [require.People] without teams.
type allWriters struct{}

func (allWriters) CanPush(string) bool        { return true }
func (allWriters) InTeam(string, string) bool { return false }

// mergedRollout is ann's, and needs one approval.
func mergedRollout() *Rollout {
	r := plannedRollout()
	r.Rules.OnMerge = true
	r.PullRequest = &v1.PullRequest{Author: "ann", Merged: true}
	for _, m := range r.Members {
		m.Requires.Approvals = 1
	}
	return r
}

// expectNotice expects no notices if want is "".
func expectNotice(t *testing.T, name string, got []problem.Notice, want string) {
	t.Helper()
	if (want == "") != (len(got) == 0) || !strings.Contains(fmt.Sprint(problem.Refusals(got)), want) {
		t.Errorf("%s: got %v, want %q", name, got, want)
	}
}

func TestReviewAfterTheMerge(t *testing.T) {
	pr := forge.PullRequest{Author: "ann", Head: "head", Base: "main", Merged: true, Mergeable: new(false)}
	for name, tc := range map[string]struct {
		approvers, owner, want string
	}{
		"approved":         {approvers: "bob"},
		"unapproved":       {want: "have 0 have a reviewer comment `assize approve`"},
		"not by the owner": {approvers: "bob", owner: "eve", want: "have eve comment `assize approve`"},
		"by the owner":     {approvers: "eve", owner: "eve"},
	} {
		atMerge, c := mergedRollout(), MergeConsent{}
		atMerge.Member("dns").Requires = require.Set{Approvals: 1, CodeOwner: tc.owner != "", Owners: [][]string{{tc.owner}}}
		c.Require(atMerge)

		lowered := mergedRollout()
		lowered.Member("dns").Requires = require.Set{}
		c.Enforce(lowered)

		for _, r := range []*Rollout{atMerge, lowered} {
			expectNotice(t, name, r.PullRequestRefusals(pr, "main"), "")
			expectNotice(t, name, r.ReviewRefusals(allWriters{}, ofHead(strings.Fields(tc.approvers)...), []string{"dns"}), tc.want)
		}
	}
}

func TestApproveRefusals(t *testing.T) {
	for want, change := range map[string]func(*Rollout){
		"":                      func(*Rollout) {},
		"not merged":            func(r *Rollout) { r.PullRequest.Merged = false },
		"your own pull request": func(r *Rollout) { r.PullRequest.Author = "Bob" },
		"those who pushed":      func(r *Rollout) { r.Member("net").Requires.FourEyes, r.Pushers = true, []string{"bob"} },
		"your own operation":    func(r *Rollout) { r.Member("dns").Operation = &api.Operation{RequestedBy: []string{"bob"}} },
		"not ready":             func(r *Rollout) { r.Stale = true },
		"no plan is waiting":    func(r *Rollout) { r.Members = nil },
	} {
		r := mergedRollout()
		change(r)
		expectNotice(t, want, r.ApproveRefusals("bob"), want)
	}
}

func TestSelfApprovalRefusals(t *testing.T) {
	const refused = "both approve and apply"
	for name, tc := range map[string]struct {
		mixed                bool
		approvers, key, want string
	}{
		"only the merged change": {mixed: false, approvers: "bob", key: "dns", want: ""},
		"with other commits":     {mixed: true, approvers: "bob", key: "dns", want: refused},
		"a stack named later":    {mixed: false, approvers: "bob", key: "net", want: refused},
		"another approver":       {mixed: true, approvers: "eve", key: "dns", want: ""},
		"a spare approval":       {mixed: true, approvers: "bob eve", key: "dns", want: ""},
	} {
		c := MergeConsent{Mixed: tc.mixed, Approvers: strings.Fields(tc.approvers), Stacks: map[string]require.Set{"dns": {}}}
		expectNotice(t, name, mergedRollout().SelfApprovalRefusals(allWriters{}, c, "bob", Approvers{ByStack: map[string][]string{tc.key: c.Approvers}}, []string{tc.key}), tc.want)
	}
}

func TestBypassRefusals(t *testing.T) {
	unreviewed := forge.MergeStatus{Unmet: []string{"more reviews"}}
	pending := func(name string) forge.MergeStatus {
		return forge.MergeStatus{Checks: []forge.CheckResult{{Name: name, State: forge.Pending, Required: true}}}
	}
	for name, tc := range map[string]struct {
		status              forge.MergeStatus
		comments, key, want string
	}{
		"missing reviews": {status: unreviewed, key: "dns", want: "requires more reviews"},
		"missing check":   {status: pending("build"), key: "dns", want: "not passed: build"},
		"own check":       {status: pending(require.ApplyCheck), key: "dns", want: ""},
		"approved since":  {status: unreviewed, comments: "bob", key: "dns", want: ""},
		"another stack":   {status: unreviewed, key: "net", want: ""},
	} {
		r, c := mergedRollout(), MergeConsent{Approvers: strings.Fields(tc.comments)}
		r.Member("dns").Requires.Mergeable = true
		expectNotice(t, name, r.BypassRefusals(tc.status, c, ofHead("bob"), []string{tc.key}), tc.want)
	}
}

func TestMergeConsentOnlyGrows(t *testing.T) {
	var c MergeConsent
	c.Require(mergedRollout())
	c.Require(plannedRollout())
	if got := c.Stacks["dns"].Approvals; got != 1 {
		t.Errorf("requires %d approvals, want 1", got)
	}
}

func TestApprovalByComment(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*Rollout)
		want   string
	}{
		{name: "a pusher may approve without four eyes", change: func(r *Rollout) { r.Pushers = []string{"bob"} }},
		{name: "four eyes admit another user", change: func(r *Rollout) { r.Rules.Root.FourEyes, r.Pushers = true, []string{"pat"} }},
		{name: "another user's operation", change: func(r *Rollout) { r.Member("dns").Operation = &api.Operation{RequestedBy: []string{"eve"}} }},
		{name: "unfinished plans", change: func(r *Rollout) { r.Status = v1.RolloutPlanning }, want: "not ready"},
	} {
		expectRefusal(t, tc.name, changeRollout(mergedRollout(), tc.change).ApproveRefusals("bob"), tc.want)
	}
}

func TestSelfApprovalRefusesOnlyADecidingComment(t *testing.T) {
	r, bob, dns := mergedRollout(), []string{"bob"}, []string{"dns"}
	expectRefusal(t, "a review before the merge", r.SelfApprovalRefusals(staff{}, MergeConsent{Mixed: true}, "bob", ofHead("bob"), dns), "")
	r.Member("dns").Requires.Approvals = 2
	expectRefusal(t, "too few even with it", r.SelfApprovalRefusals(staff{}, MergeConsent{Mixed: true, Approvers: bob}, "bob", ofHead("bob"), dns), "")
}

func TestBypassedCheck(t *testing.T) {
	failed := forge.CheckResult{Name: "ci", State: forge.Failure, Required: true}
	for _, tc := range []struct {
		name  string
		check forge.CheckResult
		open  bool
		want  string
	}{
		{name: "a comment that does not count excuses nothing", check: failed, want: "not passed: ci"},
		{name: "an open pull request has bypassed nothing", check: failed, open: true},
		{name: "an optional check may fail", check: forge.CheckResult{Name: "ci", State: forge.Failure}},
		{name: "a required check has passed", check: forge.CheckResult{Name: "ci", State: forge.Success, Required: true}},
	} {
		r := mergedRollout()
		r.PullRequest.Merged = !tc.open
		r.Member("dns").Requires.Mergeable = true
		status := forge.MergeStatus{Checks: []forge.CheckResult{tc.check}}
		expectRefusal(t, tc.name, r.BypassRefusals(status, MergeConsent{Approvers: []string{"guest"}}, ofHead("bob"), nil), tc.want)
	}
}
