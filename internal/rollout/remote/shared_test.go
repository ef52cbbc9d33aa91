package remote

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
		"itself":             {own, own, 0, false},
		"another commit":     {own, pr{Number: 2, Head: "b"}, 0, false},
		"the same commit":    {own, pr{Number: 2, Head: "a"}, 1, false},
		"itself, retargeted": {own, pr{Number: 1, Head: "a", Base: "production"}, 1, false},
		"a fork of it":       {own, pr{Number: 2, Head: "a", Fork: true}, 0, false},
		"as a fork":          {fork, pr{Number: 2, Head: "a"}, 0, true},
		"two forks":          {fork, pr{Number: 2, Head: "a", Fork: true}, 1, false},
		"merged":             {pr{Number: 1, Merged: true}, pr{Number: 2, Head: "a"}, 0, true},
		"merged and alone":   {pr{Number: 1, Merged: true}, pr{Number: 2, Head: "b"}, 0, false},
		"as a merge group":   {pr{}, pr{Number: 2, Head: "a"}, 1, false},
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
		"unread":          {nil, "pending pending pending pending"},
		"stale":           {func(r *Rollout) { r.Stale = true }, "pending pending pending pending"},
		"unapplied":       {func(*Rollout) {}, "success pending success pending"},
		"ready to merge":  {func(r *Rollout) { r.Rules.OnMerge = true }, "success success success pending"},
		"dns failed":      {func(r *Rollout) { r.Member("dns").Status = api.StackFailed }, "failure failure failure pending"},
		"app failed":      {func(r *Rollout) { r.Member("app").Status = api.StackFailed }, "failure failure success pending"},
		"cost passed":     {report("dns", "pass"), "success pending success success"},
		"cost failed":     {report("dns", "fail"), "success pending success failure"},
		"cost of another": {report("staging", "pass"), "success pending success pending"},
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
