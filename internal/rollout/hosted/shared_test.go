package hosted

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
)

func TestSelectSiblings(t *testing.T) {
	type pr = forge.PullRequest
	own, fork := pr{Number: 1, Open: true, Head: "a", Base: "staging"}, pr{Number: 1, Open: true, Head: "a", Fork: true}
	for name, tc := range map[string]struct {
		own, other pr
		siblings   int
		yield      bool
	}{
		"itself":             {own: own, other: own, siblings: 0, yield: false},
		"another commit":     {own: own, other: pr{Number: 2, Head: "b"}, siblings: 0, yield: false},
		"the same commit":    {own: own, other: pr{Number: 2, Head: "a"}, siblings: 1, yield: false},
		"itself, retargeted": {own: own, other: pr{Number: 1, Head: "a", Base: "production"}, siblings: 1, yield: false},
		"a fork of it":       {own: own, other: pr{Number: 2, Head: "a", Fork: true}, siblings: 0, yield: false},
		"as a fork":          {own: fork, other: pr{Number: 2, Head: "a"}, siblings: 0, yield: true},
		"two forks":          {own: fork, other: pr{Number: 2, Head: "a", Fork: true}, siblings: 1, yield: false},
		"merged":             {own: pr{Number: 1, Merged: true}, other: pr{Number: 2, Head: "a"}, siblings: 0, yield: true},
		"merged and alone":   {own: pr{Number: 1, Merged: true}, other: pr{Number: 2, Head: "b"}, siblings: 0, yield: false},
		"as a merge group":   {own: pr{}, other: pr{Number: 2, Head: "a"}, siblings: 1, yield: false},
	} {
		if got, yield := SelectSiblings(tc.own, "a", []pr{tc.other}); len(got) != tc.siblings || yield != tc.yield {
			t.Errorf("%s: got %v and %t", name, got, yield)
		}
	}
}

func TestShareCheck(t *testing.T) {
	report := func(key, status string) func(*Rollout) {
		return func(r *Rollout) { r.Checks = []v1.NamedCheck{{Key: key, Name: "cost", Status: status}} }
	}
	for name, tc := range map[string]struct {
		change func(*Rollout)
		want   string // plan, apply, the plan of dns, and cost
	}{
		"unread":          {change: nil, want: "pending pending pending pending"},
		"stale":           {change: func(r *Rollout) { r.Stale = true }, want: "pending pending pending pending"},
		"unapplied":       {change: func(*Rollout) {}, want: "success pending success pending"},
		"ready to merge":  {change: func(r *Rollout) { r.Rules.OnMerge = true }, want: "success success success pending"},
		"dns failed":      {change: func(r *Rollout) { r.Member("dns").Status = api.StackFailed }, want: "failure failure failure pending"},
		"app failed":      {change: func(r *Rollout) { r.Member("app").Status = api.StackFailed }, want: "failure failure success pending"},
		"cost passed":     {change: report("dns", "pass"), want: "success pending success success"},
		"cost failed":     {change: report("dns", "fail"), want: "success pending success failure"},
		"cost of another": {change: report("staging", "pass"), want: "success pending success pending"},
	} {
		siblings := []Sibling{{Number: 2}}
		if tc.change != nil {
			r := plannedRollout()
			tc.change(r)
			r.Settle()
			siblings[0].Rollout = r
		}

		var got []string
		for _, check := range []string{require.PlanCheck, require.ApplyCheck, require.StackCheckPrefix + "dns", "assize/cost"} {
			got = append(got, string(ShareCheck(forge.Check{Name: check, State: forge.Success}, siblings).State))
			if c := ShareCheck(forge.Check{Name: check, State: forge.Failure}, siblings); c.State != forge.Failure {
				t.Errorf("%s: a failed %s became %s", name, check, c.State)
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
