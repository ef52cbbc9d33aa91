package hosted

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

func memberRequiring(key string, q require.Set) *Member {
	return &Member{RolloutStack: v1.RolloutStack{Key: key}, Requirements: Requirements{Requires: q}}
}

func TestMergeStatusRefusals(t *testing.T) {
	status := forge.MergeStatus{Unmet: []string{"reviews"}, Checks: []forge.CheckResult{
		{Name: "assize/apply", State: forge.Pending, Required: true},
		{Name: "assize/plan: net", State: forge.Failure, Required: true},
		{Name: "assize/cost", State: forge.Pending, Required: true},
		{Name: "assize/scan", State: forge.Success},
		{Name: "ci/test/linux", State: forge.Failure},
		{Name: "lint [go]", State: forge.Success},
	}}
	for name, c := range map[string]struct {
		q       require.Set
		onMerge bool
		want    string
	}{
		"nothing":               {want: ""},
		"protection":            {q: require.Set{Mergeable: true}, want: "required checks have not finished: assize/cost|branch protection requires reviews"},
		"protection on merge":   {q: require.Set{Mergeable: true}, onMerge: true},
		"glob":                  {q: require.Set{Checks: []string{"ci/*"}}, onMerge: true, want: "required checks failed: ci/test/linux"},
		"all":                   {q: require.Set{AllChecks: true}, onMerge: true, want: "required checks failed: ci/test/linux"},
		"name like a glob":      {q: require.Set{Checks: []string{"lint [go]"}}},
		"own check":             {q: require.Set{Checks: []string{"assize/apply"}}},
		"named":                 {q: require.Set{Checks: []string{"assize/lint", "assize/l*"}}},
		"named, failed":         {q: require.Set{Checks: []string{"assize/*"}}, want: "required checks failed: assize/* for prod"},
		"named, only a status":  {q: require.Set{Checks: []string{"assize/scan"}}, want: "required checks have not finished: assize/scan for prod"},
		"glob of a named check": {q: require.Set{Checks: []string{"*scan"}}, want: "required checks have not finished: *scan"},
		"not reported":          {q: require.Set{Checks: []string{"build"}}, want: "required checks have not finished: build"},
	} {
		r := &Rollout{Baseline: Baseline{Rules: Rules{OnMerge: c.onMerge}}, Members: []*Member{memberRequiring("dev", require.Set{}), memberRequiring("prod", c.q)}}
		r.Checks = []v1.NamedCheck{{Key: "prod", Name: "lint", Status: "warn"}, {Key: "prod", Name: "test", Status: "fail"}}
		var got []string
		for _, refusal := range r.MergeStatusRefusals(status, nil) {
			got = append(got, refusal.Message)
			if unreported := strings.Contains(c.want, "scan") || name == "not reported"; unreported != strings.Contains(refusal.Hint, "nothing has reported") {
				t.Errorf("%s: hint %q", name, refusal.Hint)
			}
		}
		if other := r.MergeStatusRefusals(status, []string{"dev"}); strings.Join(got, "|") != c.want || len(other) > 0 {
			t.Errorf("%s: got %q, and %v for another stack; want %q", name, got, other, c.want)
		}
	}
}

func TestReviewOfSelectedStacks(t *testing.T) {
	r := &Rollout{}
	if err := json.Unmarshal([]byte(`{"rules": {"approvals": 1}, "members": [
		{"key": "dev", "requires": {"approvals": 0}},
		{"key": "prod", "requires": {"approvals": 2}},
		{"key": "stored-earlier"},
		{"key": "live", "requires": {"approvals": 0, "branch": "live"}}]}`), r); err != nil {
		t.Fatal(err)
	}
	r.DecodeLegacy()
	for selected, want := range map[string]string{
		"dev":            "",
		"dev prod":       "these plans need 2 approvals and have 0: prod",
		"stored-earlier": "these plans need 1 approval and have 0",
		"live":           "another branch applies: live",
	} {
		var got []string
		for _, refusal := range r.ReviewRefusals(nil, Approvers{}, strings.Fields(selected)) {
			got = append(got, refusal.Message)
		}
		if strings.Join(got, "|") != want {
			t.Errorf("%s: got %q, want %q", selected, got, want)
		}
	}
}

func TestBranchOf(t *testing.T) {
	rules := Rules{Branches: []string{"main", "live"}, BranchStacks: map[string][]string{"main": {"dns"}, "live": {"dns", "db"}}}
	for key, want := range map[string]string{"dns": "", "db": "live", "unlisted": ""} {
		if got := rules.BranchOf(key, "main"); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}

func TestHeldPlans(t *testing.T) {
	const approve, comment = "Review the code and approve this commit.", "Comment `assize plan`."
	const both = "Review the code and approve this commit, then comment `assize plan`."
	for _, tc := range []struct {
		name   string
		change func(*Rollout)
		next   string // "" if dns is not held
		busy   bool
	}{
		{name: "both are missing", next: both},
		{name: "approved", change: func(r *Rollout) { r.PlanApproved = true }, next: comment},
		{name: "requested", change: func(r *Rollout) { r.PlanRequested = true }, next: approve},
		{name: "neither is required", change: func(r *Rollout) { r.Member("dns").Requires = require.Set{} }},
		{name: "secrets need an approval", change: func(r *Rollout) { r.Member("dns").Requires, r.Member("dns").NeedsSecrets = require.Set{}, true },
			next: approve + " Until the approval, sensitive variables and the states of other stacks are withheld."},
		{name: "a branch is not held", change: func(r *Rollout) { r.Kind = v1.RolloutPush }},
		{name: "a started plan is not held", change: func(r *Rollout) { r.Member("dns").Status = v1.StackPlanning }},
		{name: "another plan runs", change: func(r *Rollout) { r.Member("app").Status = v1.StackPlanning }, next: both, busy: true},
		{name: "an undecided plan does not run", change: func(r *Rollout) { r.Member("app").Status, r.Member("app").Undecided = v1.StackPlanning, true }, next: both},
		{name: "an apply runs", change: func(r *Rollout) { r.Status = v1.RolloutApplying }, next: both, busy: true},
	} {
		r := plannedRollout()
		dns := r.Member("dns")
		r.Status, dns.Status = v1.RolloutPlanning, v1.StackPending
		dns.Requires = require.Set{PlanApproval: true, PlanComment: true}
		changeRollout(r, tc.change)

		held := tc.next != ""
		if r.Holds(dns) != held || r.onlyWaits() != (held && !tc.busy) {
			t.Errorf("%s: held %t, only waiting %t", tc.name, r.Holds(dns), r.onlyWaits())
		}
		if _, next := r.holdVerdict(); held && next != tc.next {
			t.Errorf("%s: the next step is %q, want %q", tc.name, next, tc.next)
		}
	}
}

func TestOnMergeLeavesProtectionToTheForge(t *testing.T) {
	for onMerge, want := range map[bool]bool{false: true, true: false} {
		r := &Rollout{Baseline: Baseline{Rules: Rules{OnMerge: onMerge}}, Members: []*Member{memberRequiring("db", require.Set{Mergeable: true})}}
		r.Kind = v1.RolloutPullRequest
		if got := r.NeedsMergeStatus(); got != want {
			t.Errorf("on merge %t: needs the status is %t", onMerge, got)
		}
	}
}

func TestUnreportedChecks(t *testing.T) {
	for _, tc := range []struct {
		name, check string
		status      api.StackStatus
		want        string
	}{
		{name: "a named check has its own hint", check: "assize/scan", status: api.StackPlanned, want: "reports assize/NAME]"},
		{name: "an unchanged stack needs no named check", check: "assize/scan", status: api.StackUnchanged},
		{name: "a check of the forge", check: "ci", status: api.StackPlanned, want: "correct apply.require_checks]"},
	} {
		r := &Rollout{Members: []*Member{memberRequiring("db", require.Set{Checks: []string{tc.check}})}}
		r.Member("db").Status = tc.status
		expectRefusal(t, tc.name, r.MergeStatusRefusals(forge.MergeStatus{}, nil), tc.want)
	}
}

func TestChecksWait(t *testing.T) {
	r := &Rollout{Members: []*Member{memberRequiring("dev", require.Set{ChecksWait: time.Minute}), memberRequiring("prod", require.Set{ChecksWait: time.Hour})}}
	for _, tc := range []struct {
		name     string
		refusals []problem.Notice
		want     time.Duration
	}{
		{name: "no refusal"},
		{name: "only unfinished checks", refusals: []problem.Notice{{Code: ChecksPending}}, want: time.Minute},
		{name: "another refusal", refusals: []problem.Notice{{Code: ApprovalsMissing}}},
		{name: "both", refusals: []problem.Notice{{Code: ChecksPending}, {Code: ApprovalsMissing}}},
	} {
		if got := r.Members.ChecksWait([]string{"dev"}, tc.refusals); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}
