package hosted

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// plannedRollout returns a pull request in which app depends on net, and dns stands alone.
func plannedRollout() *Rollout {
	r := &Rollout{Baseline: Baseline{Rules: Rules{MaxParallel: 6}}}
	r.Kind, r.PullRequest = v1.RolloutPullRequest, &v1.PullRequest{Number: 1}
	for _, s := range []v1.RolloutStack{{Key: "dns"}, {Key: "net"}, {Key: "app", Wave: 1, After: []string{"net"}}} {
		s.Status = api.StackPlanned
		r.Members = append(r.Members, &Member{RolloutStack: s})
	}
	return r
}

func gateMessages(r *Rollout, selected ...string) string {
	r.Settle()
	var messages []string
	for _, refusal := range slices.Concat(r.StartRefusals(selected), r.StackRefusalsFor(selected)) {
		messages = append(messages, refusal.What+": "+refusal.Message)
	}
	return strings.Join(messages, "\n")
}

func TestStackBlocksOnlyAppliesThatNeedIt(t *testing.T) {
	t.Parallel()
	status := func(s api.StackStatus) func(*Rollout, *Member) { return func(_ *Rollout, m *Member) { m.Status = s } }
	for want, spoil := range map[string]func(*Rollout, *Member){
		"plan: the last run failed":       status(api.StackFailed),
		"the last run failed":             status(v1.StackUncertain),
		"has no plan yet":                 status(v1.StackPending),
		"no plan yet for":                 status(v1.StackPlanning),
		"check: policy denies":            status(api.StackRefused),
		"plan: the branch is behind":      func(r *Rollout, m *Member) { r.HeadOnly, m.Behind = true, true },
		"lock: locked by #7":              func(_ *Rollout, m *Member) { m.LockedBy = 7 },
		"needs an override":               func(_ *Rollout, m *Member) { m.RunBlockers = []problem.Notice{{Message: "needs an override"}} },
		"the configuration has errors in": func(_ *Rollout, m *Member) { m.Status, m.Unreadable = api.StackFailed, true },
		"check cost failed": func(r *Rollout, m *Member) {
			r.Checks = []v1.NamedCheck{{Key: m.Key, Name: "cost", Status: "fail"}}
		},
	} {
		for _, tc := range []struct {
			spoilt, selected string
			refused          bool
		}{
			{spoilt: "dns", selected: "dns", refused: true}, {spoilt: "dns", selected: "dns net app", refused: true}, {spoilt: "net", selected: "app", refused: true},
			{spoilt: "dns", selected: "net app", refused: false}, {spoilt: "app", selected: "net", refused: false}, {spoilt: "net", selected: "dns", refused: false},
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
func checkApplyEnds(t *testing.T, r *Rollout, selected []string) {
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
	for want, spoil := range map[string]func(*Rollout){
		"plan: unreadable":                  func(r *Rollout) { r.Error = "unreadable" },
		"plan: the plans are out of date":   func(r *Rollout) { r.Stale = true },
		"has the state of: app":             func(r *Rollout) { r.Member("app").MovedFrom = "old" },
		"check: the policies of this":       func(r *Rollout) { r.PolicyChange = &v1.PolicyChange{Error: "syntax"} },
		"lock: an apply of this pull reque": func(r *Rollout) { r.Member("net").Status = api.StackApplying },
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
		if got := keysOf(r.Members.Lockable([]string{selected}), func(*Member) bool { return true }); !slices.Equal(got, want) {
			t.Errorf("applying %s locks %q, want %q", selected, got, want)
		}
	}
}

func TestVerdictAndChecks(t *testing.T) {
	t.Parallel()
	all := func(r *Rollout, s api.StackStatus) {
		for _, m := range r.Members {
			m.Status = s
		}
	}
	unapproved := []problem.Notice{{What: LayerReview, Message: "unapproved"}}
	softDenial := []problem.Notice{{What: "override"}}
	awaiting := func(codes ...problem.NoticeCode) (all []problem.Notice) {
		for _, code := range codes {
			all = append(all, problem.Notice{Code: code, What: LayerReview})
		}
		return all
	}
	for _, tc := range []struct {
		verdict     string
		plan, apply forge.CheckState
		change      func(*Rollout)
	}{
		{verdict: "Ready to apply 3 stacks", plan: forge.Success, apply: forge.Pending, change: func(*Rollout) {}},
		{verdict: "Ready to apply 3 stacks", plan: forge.Success, apply: forge.Success, change: func(r *Rollout) { r.Rules.OnMerge = true }},
		{
			verdict: "Changes in 3 stacks, not ready to apply",
			plan:    forge.Success,
			apply:   forge.Pending,
			change:  func(r *Rollout) { r.Rules.OnMerge, r.Reviews = true, unapproved },
		},
		{
			verdict: "Ready to apply 3 stacks",
			plan:    forge.Success,
			apply:   forge.Pending,
			change:  func(r *Rollout) { r.Member("app").Status = api.StackDeferred },
		},
		{verdict: "Planning 3 stacks", plan: forge.Pending, apply: forge.Pending, change: func(r *Rollout) { r.Member("app").Status = v1.StackPlanning }},
		{verdict: "Applied 1 stack, but a later step failed", plan: forge.Failure, apply: forge.Failure, change: func(r *Rollout) {
			r.Member("app").Status, r.Member("app").Apply = api.StackFailed, &api.ApplyResult{Complete: true}
		}},
		{verdict: "The apply of 1 stack failed", plan: forge.Failure, apply: forge.Failure, change: func(r *Rollout) {
			r.Member("dns").Status = api.StackRefused
			r.Member("net").Status, r.Member("net").Granted = api.StackFailed, true
		}},
		{verdict: "Policy denies 1 stack, unless overridden", plan: forge.Failure, apply: forge.Failure, change: func(r *Rollout) {
			r.Reviews, r.Member("dns").RunBlockers = awaiting(ApprovalsMissing), softDenial
		}},
		{verdict: "Checks deny 1 stack, unless overridden", plan: forge.Failure, apply: forge.Failure, change: func(r *Rollout) {
			r.Member("dns").RunBlockers, r.Member("dns").OnlyChecks = softDenial, true
		}},
		{verdict: "Ready to apply 2 stacks; 1 stack skipped", plan: forge.Success, apply: forge.Pending, change: func(r *Rollout) {
			r.Member("dns").RunBlockers, r.Member("dns").Skip = softDenial, &v1.StackSkip{}
		}},
		// A preview cannot be overridden, so failing checks would keep it from a merge with apply.mode: on_merge.
		{verdict: "Ready to apply 3 stacks; 1 stack will need an override", plan: forge.Success, apply: forge.Pending, change: func(r *Rollout) {
			r.Member("app").Status, r.Member("app").OnlySoft = api.StackConditional, true
		}},
		{verdict: "Changes in 3 stacks, ready for review", plan: forge.Success, apply: forge.Pending, change: func(r *Rollout) {
			r.Reviews = awaiting(ApprovalsMissing, OwnerApprovalMissing, ProtectionUnmet, ChecksPending)
		}},
		{verdict: "Changes in 3 stacks, waiting for checks", plan: forge.Success, apply: forge.Pending, change: func(r *Rollout) { r.Reviews = awaiting(ChecksPending) }},
		{verdict: "Changes in 3 stacks, not ready to apply", plan: forge.Success, apply: forge.Pending, change: func(r *Rollout) {
			r.Reviews, r.Member("dns").LockedBy = awaiting(ApprovalsMissing), 7
		}},
		{verdict: "The plan of 1 stack failed", plan: forge.Failure, apply: forge.Failure, change: func(r *Rollout) { r.Member("app").Status = api.StackFailed }},
		{
			verdict: "Policy denies 1 stack",
			plan:    forge.Failure,
			apply:   forge.Failure,
			change:  func(r *Rollout) { r.Member("app").Status = api.StackRefused },
		},
		{verdict: "No changes", plan: forge.Success, apply: forge.Success, change: func(r *Rollout) { all(r, api.StackUnchanged); r.Reviews = unapproved }},
		{verdict: "Applied 3 stacks", plan: forge.Success, apply: forge.Success, change: func(r *Rollout) { all(r, api.StackApplied); r.Applies = 3 }},
		{verdict: "Applied 2 stacks, and 1 earlier", plan: forge.Success, apply: forge.Success, change: func(r *Rollout) {
			all(r, api.StackApplied)
			r.Applies, r.AppliedBefore, r.Member("dns").Status = 2, []string{"dns", "net"}, api.StackUnchanged
		}},
		{
			verdict: "The changed policies fail",
			plan:    forge.Failure,
			apply:   forge.Failure,
			change:  func(r *Rollout) { r.Members, r.PolicyChange = nil, &v1.PolicyChange{Error: "syntax"} },
		},
		{verdict: "Repairs the default branch", plan: forge.Success, apply: forge.Success, change: func(r *Rollout) { r.Members, r.Repair = nil, true }},
		{
			verdict: "Repairs the default branch, not ready to merge",
			plan:    forge.Success,
			apply:   forge.Pending,
			change:  func(r *Rollout) { r.Members, r.Repair, r.Reviews = nil, true, unapproved },
		},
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
	failUnit := func(cause, detail string) func(*Rollout, *run.Remote) {
		return func(_ *Rollout, x *run.Remote) {
			x.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: "Terragrunt failed: " + cause, Detail: detail}}
		}
	}
	for name, tc := range map[string]struct {
		net    api.StackStatus
		change func(*Rollout, *run.Remote)
		want   api.StackStatus
	}{
		"dependency has changes":      {net: api.StackPlanned, want: api.StackDeferred},
		"dependency is being applied": {net: api.StackApplying, want: api.StackDeferred},
		"dependency is unchanged":     {net: api.StackUnchanged, want: api.StackFailed},
		"dependency is planning":      {net: v1.StackPlanning, want: v1.StackPlanning},
		"dependency is denied":        {net: api.StackRefused, want: api.StackFailed},
		"applied during the plan": {
			net:    api.StackApplied,
			change: func(r *Rollout, _ *run.Remote) { r.Member("net").AppliedAt = 1 },
			want:   api.StackDeferred,
		},
		"applied before the plan": {
			net:    api.StackApplied,
			change: func(r *Rollout, _ *run.Remote) { r.Member("net").AppliedAt, r.Member("app").PlannedAt = 1, 1 },
			want:   api.StackFailed,
		},
		"indirect dependency": {
			net:    api.StackUnchanged,
			change: func(r *Rollout, _ *run.Remote) { r.Member("net").After = []string{"dns"} },
			want:   api.StackDeferred,
		},
		"merge queue": {
			net:    api.StackPlanned,
			change: func(r *Rollout, _ *run.Remote) { r.Kind = v1.RolloutMergeGroup },
			want:   api.StackDeferred,
		},
		"drift check": {net: api.StackPlanned, change: func(r *Rollout, _ *run.Remote) { r.Kind = v1.RolloutDrift }, want: api.StackFailed},
		"replan during an apply": {
			net:    api.StackPlanned,
			change: func(r *Rollout, _ *run.Remote) { r.Member("app").Replanned = true },
			want:   api.StackFailed,
		},
		"failed apply": {
			net:    api.StackPlanned,
			change: func(r *Rollout, _ *run.Remote) { r.Member("app").Status = api.StackApplying },
			want:   api.StackFailed,
		},
		"cancelled": {
			net:    api.StackPlanned,
			change: func(_ *Rollout, x *run.Remote) { x.Stage = run.StageCanceled },
			want:   api.StackFailed,
		},
		"unit's typo": {net: api.StackPlanned, change: failUnit("a.hcl:1,2-3: Unsupported attribute", ""), want: api.StackFailed},
		"unit's source": {
			net:    api.StackPlanned,
			change: failUnit("git exited with 128", "terragrunt: downloading source url a"),
			want:   api.StackFailed,
		},
		"unit's lookup": {
			net:    api.StackPlanned,
			change: failUnit("a.hcl:1,2-3: Error in function call", `Call to function "run_cmd" failed`),
			want:   api.StackDeferred,
		},
		"typo": {net: api.StackPlanned, change: func(_ *Rollout, x *run.Remote) {
			x.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: "Unsupported argument"}}
		}, want: api.StackFailed},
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
		change  func(*Rollout, *Member)
		refused bool
	}{
		"unchanged":              {strict: "dns", change: func(*Rollout, *Member) {}, refused: false},
		"changed":                {strict: "dns", change: func(_ *Rollout, m *Member) { m.Status = api.StackPlanned }, refused: true},
		"applied":                {strict: "dns", change: func(_ *Rollout, m *Member) { m.Status = api.StackApplied }, refused: true},
		"its dependency changes": {strict: "app", change: func(*Rollout, *Member) {}, refused: true},
		"its settings change":    {strict: "dns", change: func(_ *Rollout, m *Member) { m.Reasons = []api.Reason{api.ReasonSettings} }, refused: true},
		"the policies change":    {strict: "dns", change: func(r *Rollout, _ *Member) { r.PolicyChange = &v1.PolicyChange{} }, refused: true},
	} {
		r := plannedRollout()
		m := r.Member(tc.strict)
		m.Status, m.Requires.Approvals = api.StackUnchanged, 1
		tc.change(r, m)
		if got := r.ReviewRefusals(nil, Approvers{}, nil); len(got) > 0 != tc.refused {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestStackHasOneRefusalForOneCause(t *testing.T) {
	failed, denied := v1.RolloutStack{Status: api.StackFailed}, v1.RolloutStack{Status: api.StackRefused}
	planned, unchanged := v1.RolloutStack{Status: api.StackPlanned}, v1.RolloutStack{Status: api.StackUnchanged}
	destroyed := v1.RolloutStack{Status: api.StackPlanned, Operation: &api.Operation{Destroy: true}}
	for _, tc := range []struct {
		name   string
		member Member
		want   string
	}{
		{name: "a failed run", member: Member{RolloutStack: failed}, want: "the last run failed"},
		{name: "unreadable code", member: Member{RolloutStack: failed, Basis: Basis{Unreadable: true}}, want: "has errors"},
		{name: "a takeover", member: Member{RolloutStack: failed, Basis: Basis{Takeover: "other"}}, want: "may not take over"},
		{name: "a policy", member: Member{RolloutStack: denied}, want: "policy denies"},
		{name: "a check", member: Member{RolloutStack: denied, LastResult: LastResult{OnlyChecks: true}}, want: "checks deny"},
		{name: "a policy's error", member: Member{RolloutStack: denied, LastResult: LastResult{Unevaluated: true}}, want: "has an error"},
		{name: "the causes of an earlier denial", member: Member{RolloutStack: planned, LastResult: LastResult{Unevaluated: true, OnlyChecks: true}}},
		{name: "destroying its own state", member: Member{RolloutStack: destroyed}},
		{name: "destroying another stack's state", member: Member{RolloutStack: destroyed, Basis: Basis{MovedFrom: "old"}}, want: "withdraw the destroy"},
		{name: "changing another stack's state", member: Member{RolloutStack: planned, Basis: Basis{MovedFrom: "old"}}, want: "give it its own state"},
		{name: "a declared rename", member: Member{RolloutStack: planned, Basis: Basis{MovedFrom: "old", Renames: true}}},
		{name: "a rename with nothing to apply", member: Member{RolloutStack: unchanged, Basis: Basis{MovedFrom: "old"}}},
	} {
		tc.member.Key = "db"
		r := &Rollout{Members: []*Member{&tc.member}}
		r.Checks = []v1.NamedCheck{{Key: "db", Name: "lint", Status: "warn"}}
		expectRefusal(t, tc.name, r.StackRefusals(), tc.want)
	}
}

func TestLockRefusals(t *testing.T) {
	for _, tc := range []struct {
		name, branch string
		holder       int
		onMerge      bool
		want         string
	}{
		{name: "one refusal names a holder's stacks", holder: 7, branch: "live", want: "locked by #7: dns, net ["},
		{name: "a pull request can be unlocked", holder: 7, want: "`assize unlock dns net` there]"},
		{name: "a merge releases them itself", holder: 7, onMerge: true, want: "#7 releases them]"},
		{name: "the default branch", holder: v1.HeldByDefaultBranch, want: "the default branch releases them]"},
		{name: "an environment branch", holder: v1.HeldByDefaultBranch, branch: "live", want: "the branch live releases them]"},
	} {
		r := plannedRollout()
		r.EnvBranch.Name, r.Rules.OnMerge = tc.branch, tc.onMerge
		r.Member("dns").LockedBy, r.Member("net").LockedBy = tc.holder, tc.holder
		expectRefusal(t, tc.name, r.StackRefusals(), tc.want)
	}
}

func TestLocksOfAnUnselectedStack(t *testing.T) {
	renamed := Member{Basis: Basis{MovedFrom: "old"}, Preparation: Preparation{LocksFormer: true}, UnlockCounts: UnlockCounts{Unlocks: 1, FormerUnlocks: 2}}
	for _, tc := range []struct {
		name   string
		member Member
		merged bool
		want   map[string]int
	}{
		{name: "a free stack is locked", member: Member{UnlockCounts: UnlockCounts{Unlocks: 1}}, want: map[string]int{"db": 1}},
		{name: "an unreadable stack is not", member: Member{Basis: Basis{Unreadable: true}}},
		{name: "another repository's stack is not", member: Member{Basis: Basis{Takeover: "other"}}},
		{name: "a rename locks the former key", member: renamed, want: map[string]int{"old": 2}},
		{name: "a merged rename locks the new key", member: renamed, merged: true, want: map[string]int{"db": 1}},
	} {
		tc.member.Key = "db"
		r := &Rollout{Members: []*Member{&tc.member}}
		r.PullRequest = &v1.PullRequest{Merged: tc.merged}
		if got := r.Locks([]string{"dns"}); !maps.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestPredecessorsAreAppliedFirst(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*Rollout)
		want   string
	}{
		{name: "an unchanged dependency need not be"},
		{
			name:   "a chain of unchanged ones need not be",
			change: func(r *Rollout) { r.Member("net").After, r.Member("dns").Status = []string{"dns"}, api.StackUnchanged },
		},
		{
			name:   "an indirect dependency may change it",
			change: func(r *Rollout) { r.Member("net").After = []string{"dns"} },
			want:   "dependencies must be applied first: dns, net [",
		},
		{
			name:   "an after setting counts",
			change: func(r *Rollout) { r.Member("app").Follows = []string{"dns"} },
			want:   "after settings must be applied first: dns [",
		},
	} {
		r := plannedRollout()
		r.Member("net").Status = api.StackUnchanged
		expectRefusal(t, tc.name, changeRollout(r, tc.change).StartRefusals([]string{"app"}), tc.want)
	}
}

// readerRollout has app only because it reads net, and without changes.
func readerRollout() *Rollout {
	r := plannedRollout()
	app := r.Member("app")
	app.Status, app.Reads = api.StackUnchanged, []string{"net"}
	app.Reasons = []api.Reason{api.ReasonReadsState, api.ReasonDependent}
	return r
}

func TestUnchangedReader(t *testing.T) {
	finish := func(r *Rollout) { r.Member("dns").Status, r.Member("net").Status = api.StackApplied, api.StackApplied }
	all := func(*Member) bool { return true }
	for _, tc := range []struct {
		name           string
		change         func(*Rollout)
		locks, settled string
	}{
		{name: "it is not locked", locks: "dns net"},
		{name: "it is settled after the apply", change: finish, locks: "dns net", settled: "app"},
		{name: "a stack without reasons is no reader", change: func(r *Rollout) { r.Member("app").Reasons = nil }, locks: "dns net app"},
		{name: "an edited input locks it", change: func(r *Rollout) { r.Member("app").Reasons[1] = api.ReasonSettings }, locks: "dns net app"},
		{name: "changes lock it", change: func(r *Rollout) { r.Member("app").Status = api.StackPlanned }, locks: "dns net app"},
		{name: "a changed output locks it", change: func(r *Rollout) { r.Member("net").NewOutputs = true }, locks: "dns net app"},
	} {
		r := changeRollout(readerRollout(), tc.change)
		expectWords(t, tc.name+": locks", keysOf(r.Members.Lockable(nil), all), tc.locks)
		expectWords(t, tc.name+": settled", keysOf(r.ListSettledReaders(), all), tc.settled)
	}
}

func TestStackBehindItsBase(t *testing.T) {
	for _, tc := range []struct {
		name, key string
		headOnly  bool
		holder    int
		want      string
	}{
		{name: "an unmerged head needs an update", key: "net", headOnly: true, want: "behind its base for: net ["},
		{name: "an unchanged reader needs none", key: "app", headOnly: true},
		{name: "a merge result is planned again", key: "net", want: "has changed: net [wait"},
		{name: "a locked stack has only the lock's refusal", key: "net", holder: 7, want: "locked by"},
	} {
		r := readerRollout()
		r.HeadOnly = tc.headOnly
		r.Member(tc.key).Behind, r.Member(tc.key).LockedBy = true, tc.holder
		expectRefusal(t, tc.name, r.StackRefusals(), tc.want)
	}
}
