package rollout

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
)

// plannedRollout returns a pull request in which app depends on net, and dns stands alone.
func plannedRollout() *Remote {
	r := &Remote{Rules: Rules{MaxParallel: 6}}
	r.Kind, r.PullRequest = v1.RolloutPullRequest, &v1.PullRequest{Number: 1}
	for _, s := range []v1.RolloutStack{{Key: "dns"}, {Key: "net"}, {Key: "app", Wave: 1, After: []string{"net"}}} {
		s.Status = api.StackPlanned
		r.Members = append(r.Members, &Member{RolloutStack: s})
	}
	return r
}

func gateMessages(r *Remote, selected ...string) string {
	r.Settle()
	var messages []string
	for _, refusal := range slices.Concat(r.StartRefusals(selected), r.StackRefusalsFor(selected)) {
		messages = append(messages, refusal.What+": "+refusal.Message)
	}
	return strings.Join(messages, "\n")
}

func TestStackBlocksOnlyAppliesThatNeedIt(t *testing.T) {
	t.Parallel()
	status := func(s api.StackStatus) func(*Remote, *Member) { return func(_ *Remote, m *Member) { m.Status = s } }
	for want, spoil := range map[string]func(*Remote, *Member){
		"plan: the last run failed":       status(api.StackFailed),
		"the last run failed":             status(v1.StackUncertain),
		"has no plan yet":                 status(v1.StackPending),
		"no plan yet for":                 status(v1.StackPlanning),
		"check: policy denies":            status(api.StackRefused),
		"plan: the branch is behind":      func(_ *Remote, m *Member) { m.Behind = true },
		"lock: locked by #7":              func(_ *Remote, m *Member) { m.LockedBy = 7 },
		"needs an override":               func(_ *Remote, m *Member) { m.RunBlockers = []problem.Notice{{Message: "needs an override"}} },
		"the configuration has errors in": func(_ *Remote, m *Member) { m.Status, m.Unreadable = api.StackFailed, true },
		"check cost failed": func(r *Remote, m *Member) {
			r.Checks = []v1.NamedCheck{{Key: m.Key, Name: "cost", Status: "fail"}}
		},
	} {
		for _, tc := range []struct {
			spoilt, selected string
			refused          bool
		}{
			{"dns", "dns", true}, {"dns", "dns net app", true}, {"net", "app", true},
			{"dns", "net app", false}, {"app", "net", false}, {"net", "dns", false},
		} {
			r := plannedRollout()
			spoil(r, r.Member(tc.spoilt))
			selected := strings.Fields(tc.selected)
			got := gateMessages(r, selected...)
			if tc.refused && !strings.Contains(got, want) || !tc.refused && got != "" {
				t.Errorf("%q in %s, applying %s: got %q", want, tc.spoilt, tc.selected, got)
			}
			if _, apply := r.CheckStates(); apply == forge.Success {
				t.Errorf("%q in %s: assize/apply passes", want, tc.spoilt)
			}
			if !tc.refused {
				checkApplyEnds(t, r, selected)
			}
		}
	}
}

// checkApplyEnds expects an apply to reach all selected stacks, and then to end.
func checkApplyEnds(t *testing.T, r *Remote, selected []string) {
	t.Helper()
	var applied []string
	r.Selected, r.Rules.MaxParallel = selected, 1
	for range 2 * len(selected) {
		replan, apply := r.NextApplies()
		for _, m := range replan {
			m.PlannedAt = r.Applies
		}
		for _, m := range apply {
			r.Observe(m, &run.Remote{Stage: run.StageApplied})
			applied = append(applied, m.Key)
		}
		r.Settle()
	}
	if !slices.Equal(applied, selected) || r.Selected != nil {
		t.Errorf("applied %q of %q; still selected: %q", applied, selected, r.Selected)
	}
}

func TestRolloutBlocksEveryApply(t *testing.T) {
	t.Parallel()
	for want, spoil := range map[string]func(*Remote){
		"plan: unreadable":                  func(r *Remote) { r.Error = "unreadable" },
		"plan: the plans are out of date":   func(r *Remote) { r.Stale = true },
		"has the state of: app":             func(r *Remote) { r.Member("app").MovedFrom = "old" },
		"check: the policies of this":       func(r *Remote) { r.PolicyChange = &v1.PolicyChange{Error: "syntax"} },
		"lock: an apply of this pull reque": func(r *Remote) { r.Member("net").Status = api.StackApplying },
	} {
		r := plannedRollout()
		spoil(r)
		if got := gateMessages(r, "dns"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := gateMessages(plannedRollout(), "app"); got != "plan: dependencies must be applied first: net" {
		t.Errorf("got %q", got)
	}
}

func TestNamedApplyLocksFreeStacks(t *testing.T) {
	t.Parallel()
	r := plannedRollout()
	r.Member("dns").LockedBy = 7
	for selected, want := range map[string][]string{"net": {"net", "app"}, "dns": {"dns", "net", "app"}} {
		if got := keysOf(r.Lockable([]string{selected}), func(*Member) bool { return true }); !slices.Equal(got, want) {
			t.Errorf("applying %s locks %q, want %q", selected, got, want)
		}
	}
}

func TestVerdictAndChecks(t *testing.T) {
	t.Parallel()
	all := func(r *Remote, s api.StackStatus) {
		for _, m := range r.Members {
			m.Status = s
		}
	}
	unapproved := []problem.Notice{{What: LayerReview, Message: "unapproved"}}
	for _, tc := range []struct {
		verdict     string
		plan, apply forge.CheckState
		change      func(*Remote)
	}{
		{"Ready to apply 3 stacks", forge.Success, forge.Pending, func(*Remote) {}},
		{"Ready to apply 3 stacks", forge.Success, forge.Success, func(r *Remote) { r.Rules.OnMerge = true }},
		{"Changes in 3 stacks, not ready to apply", forge.Success, forge.Pending, func(r *Remote) { r.Rules.OnMerge, r.Reviews = true, unapproved }},
		{"Ready to apply 3 stacks", forge.Success, forge.Pending, func(r *Remote) { r.Member("app").Status = api.StackDeferred }},
		{"Planning 3 stacks", forge.Pending, forge.Pending, func(r *Remote) { r.Member("app").Status = v1.StackPlanning }},
		{"Applied 1 stack, but a later step failed", forge.Failure, forge.Failure, func(r *Remote) {
			r.Member("app").Status, r.Member("app").Apply = api.StackFailed, &api.ApplyResult{Complete: true}
		}},
		{"1 stack failed", forge.Failure, forge.Failure, func(r *Remote) { r.Member("app").Status = api.StackFailed }},
		{"Policy denies 1 stack", forge.Failure, forge.Failure, func(r *Remote) { r.Member("app").Status = api.StackRefused }},
		{"No changes", forge.Success, forge.Success, func(r *Remote) { all(r, api.StackUnchanged); r.Reviews = unapproved }},
		{"Applied 3 stacks", forge.Success, forge.Success, func(r *Remote) { all(r, api.StackApplied); r.Applies = 3 }},
		{"Applied 2 stacks, and 1 earlier", forge.Success, forge.Success, func(r *Remote) {
			all(r, api.StackApplied)
			r.Applies, r.AppliedBefore, r.Member("dns").Status = 2, []string{"dns", "net"}, api.StackUnchanged
		}},
		{"The changed policies fail", forge.Failure, forge.Failure, func(r *Remote) { r.Members, r.PolicyChange = nil, &v1.PolicyChange{Error: "syntax"} }},
		{"Repairs the default branch", forge.Success, forge.Success, func(r *Remote) { r.Members, r.Repair = nil, true }},
		{"Repairs the default branch, not ready to merge", forge.Success, forge.Pending, func(r *Remote) { r.Members, r.Repair, r.Reviews = nil, true, unapproved }},
	} {
		r := plannedRollout()
		tc.change(r)
		r.Settle()
		if plan, apply := r.CheckStates(); r.Verdict != tc.verdict || plan != tc.plan || apply != tc.apply {
			t.Errorf("got %q, %s, %s; want %q, %s, %s", r.Verdict, plan, apply, tc.verdict, tc.plan, tc.apply)
		}
	}
}

func TestFailedPlanIsDeferredForUnappliedDependencies(t *testing.T) {
	t.Parallel()
	failUnit := func(cause, detail string) func(*Remote, *run.Remote) {
		return func(_ *Remote, x *run.Remote) {
			x.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: "Terragrunt failed: " + cause, Detail: detail}}
		}
	}
	for name, tc := range map[string]struct {
		net    api.StackStatus
		change func(*Remote, *run.Remote)
		want   api.StackStatus
	}{
		"dependency has changes":      {api.StackPlanned, nil, api.StackDeferred},
		"dependency is being applied": {api.StackApplying, nil, api.StackDeferred},
		"dependency is unchanged":     {api.StackUnchanged, nil, api.StackFailed},
		"dependency is planning":      {v1.StackPlanning, nil, v1.StackPlanning},
		"dependency is denied":        {api.StackRefused, nil, api.StackFailed},
		"applied during the plan":     {api.StackApplied, func(r *Remote, _ *run.Remote) { r.Member("net").AppliedAt = 1 }, api.StackDeferred},
		"applied before the plan":     {api.StackApplied, func(r *Remote, _ *run.Remote) { r.Member("net").AppliedAt, r.Member("app").PlannedAt = 1, 1 }, api.StackFailed},
		"indirect dependency":         {api.StackUnchanged, func(r *Remote, _ *run.Remote) { r.Member("net").After = []string{"dns"} }, api.StackDeferred},
		"merge queue":                 {api.StackPlanned, func(r *Remote, _ *run.Remote) { r.Kind = v1.RolloutMergeGroup }, api.StackDeferred},
		"drift check":                 {api.StackPlanned, func(r *Remote, _ *run.Remote) { r.Kind = v1.RolloutDrift }, api.StackFailed},
		"replan during an apply":      {api.StackPlanned, func(r *Remote, _ *run.Remote) { r.Member("app").Replanned = true }, api.StackFailed},
		"failed apply":                {api.StackPlanned, func(r *Remote, _ *run.Remote) { r.Member("app").Status = api.StackApplying }, api.StackFailed},
		"cancelled":                   {api.StackPlanned, func(_ *Remote, x *run.Remote) { x.Stage = run.StageCanceled }, api.StackFailed},
		"unit's typo":                 {api.StackPlanned, failUnit("a.hcl:1,2-3: Unsupported attribute", ""), api.StackFailed},
		"unit's source":               {api.StackPlanned, failUnit("git exited with 128", "terragrunt: downloading source url a"), api.StackFailed},
		"unit's lookup":               {api.StackPlanned, failUnit("a.hcl:1,2-3: Error in function call", `Call to function "run_cmd" failed`), api.StackDeferred},
		"typo": {api.StackPlanned, func(_ *Remote, x *run.Remote) {
			x.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: "Unsupported argument"}}
		}, api.StackFailed},
	} {
		r, x := plannedRollout(), &run.Remote{Stage: run.StageFailed, Error: "not found", Rollout: &run.Membership{}}
		app := r.Member("app")
		r.Member("net").Status, app.Status = tc.net, v1.StackPlanning
		if tc.change != nil {
			tc.change(r, x)
		}
		r.Observe(app, x)
		ready := r.NextPlans()
		if app.Status != tc.want || slices.Contains(ready, app) != (name == "applied during the plan") {
			t.Errorf("%s: app is %s, want %s; %d stacks are ready", name, app.Status, tc.want, len(ready))
		}
	}
}

func TestUntouchedStackNeedsNoApproval(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		strict  string
		change  func(*Remote, *Member)
		refused bool
	}{
		"unchanged":              {"dns", func(*Remote, *Member) {}, false},
		"changed":                {"dns", func(_ *Remote, m *Member) { m.Status = api.StackPlanned }, true},
		"applied":                {"dns", func(_ *Remote, m *Member) { m.Status = api.StackApplied }, true},
		"its dependency changes": {"app", func(*Remote, *Member) {}, true},
		"its settings change":    {"dns", func(_ *Remote, m *Member) { m.Reasons = []api.Reason{api.ReasonSettings} }, true},
		"the policies change":    {"dns", func(r *Remote, _ *Member) { r.PolicyChange = &v1.PolicyChange{} }, true},
	} {
		r := plannedRollout()
		m := r.Member(tc.strict)
		m.Status, m.Requires.Approvals = api.StackUnchanged, 1
		tc.change(r, m)
		if got := r.ReviewRefusals(require.Evidence{}, nil); len(got) > 0 != tc.refused {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
