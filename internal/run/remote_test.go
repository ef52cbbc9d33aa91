package run_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

type review struct {
	run.Remote
	now run.Conditions
	at  time.Time
}

func (r *review) actor(id string) run.Actor {
	kind := identity.Person
	if id == "ci" {
		kind = identity.Bearer
	}
	return run.Actor{Principal: identity.Principal{Kind: kind, ID: id, Name: id}, At: r.at}
}

// checkedRun returns ann's run after one policy failed with the given enforcement. It has
// been through JSON, as a stored run has.
func checkedRun(t rapid.TB, q run.Request, rule gate.ApprovalRequirement, failed run.Policy) *review {
	p, err := plan.Decode([]byte(`{"format_version":"1.2","planned_values":{},"resource_changes":[
		{"address":"a.b","mode":"managed","type":"a","name":"b","change":{"actions":["create"],"after":{}}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	r := &review{at: time.Unix(1e9, 0), now: run.Conditions{Rule: rule, Approvers: map[string][]string{"ann": {"ops"}, "bob": {"ops"}, "cy": nil, "ci": nil}}}
	r.Remote = run.NewRemote("run_"+strings.Repeat("a", 32), q, r.actor("ann"))
	failed.Name = "costs"
	r.Policies, r.AutoApply = []run.Policy{failed}, run.DefaultSettings().AutoApplies(q)
	r.Provenance, r.Tool = q.Provenance(".", api.InputSubject{ID: "stk"}), api.Tool{Name: "tofu", Version: "1", Digest: "t"}
	r.Files = map[run.File]string{run.FileConfiguration: "c", run.FileInputs: "i", run.FileDependencies: "d", run.FilePlan: "p", run.FilePlanJSON: p.Digest}
	r.TakeLock("lock", r.actor(""))
	r.BeginPlan(r.actor(""), run.Snapshot{})
	verdict := api.Verdict{Path: "costs", Digest: "v1", Input: p.Digest, Enforcement: failed.Enforcement, Outcome: api.Failed, Findings: []api.Finding{{Rule: "size"}}}
	if err := errors.Join(r.EndPlan(r.actor("")), r.EndChecks(r.actor(""), p, []api.Verdict{verdict}, r.now, "https://run")); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(r.Remote)
	r.Remote = run.Remote{}
	if err := json.Unmarshal(text, &r.Remote); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *review) doStep(step string) error {
	verb, who, _ := strings.Cut(step, ":")
	by := r.actor(who)
	switch verb {
	case "confirm":
		return r.Confirm(by, r.now, "")
	case "override":
		return r.Override(by, r.now, r.Composition.Results[0].Digest, "ticket 7", r.at.Add(15*time.Minute))
	case "override-all":
		return r.OverrideAll(by, r.now, false)
	case "tool-override":
		return r.OverrideAll(by, r.now, true)
	case "approve":
		return r.Approve(by, r.now, "", "")
	case "grant":
		return r.GrantApply(by, r.now)
	case "cancel":
		return r.Cancel(by, "")
	case "force":
		return r.ForceCancel(by, "")
	case "discard":
		return r.Discard(by, "")
	case "recover":
		return r.Recover(by, "checked")
	case "revoke":
		delete(r.now.Approvers, who)
	case "wait":
		r.at = r.at.Add(time.Hour)
	case "write":
		r.now.State = run.Snapshot{State: api.State{Lineage: "l", Serial: 1}, ID: "sv", Digest: "s"}
		r.After = r.now.State
	default:
		r.EndAttempt(by, run.Outcome(verb), problem.Notice{Message: "reason"})
	}
	return nil
}

func TestRemoteStages(t *testing.T) {
	soft, auto := run.Policy{Enforcement: api.SoftMandatory}, run.Request{AutoApply: new(true)}
	for name, c := range map[string]struct {
		q      run.Request
		rule   gate.ApprovalRequirement
		policy run.Policy
		steps  string // ! marks a step that must fail
		want   run.Stage
	}{
		"applied":                       {steps: "!grant confirm:ann grant !grant write succeeded", want: run.StageApplied},
		"hard failure":                  {q: auto, policy: run.Policy{Enforcement: api.HardMandatory}, steps: "!override:ann !confirm:ann", want: run.StageDenied},
		"plan only":                     {q: run.Request{PlanOnly: true, AutoApply: new(true)}, steps: "!confirm:ann", want: run.StageFinished},
		"auto-apply does not override":  {q: auto, policy: soft, want: run.StageNeedsOverride},
		"override":                      {q: auto, policy: soft, steps: "override:ann grant", want: run.StageApplying},
		"override expires in the queue": {q: auto, policy: soft, steps: "override:ann wait grant", want: run.StageNeedsOverride},
		"auto-apply is no approval":     {q: auto, rule: gate.ApprovalRequirement{Required: 1}, want: run.StageNeedsApproval},
		"one user counts once":          {rule: gate.ApprovalRequirement{Required: 2}, steps: "confirm:bob confirm:bob confirm:ci", want: run.StageNeedsApproval},
		"two users":                     {rule: gate.ApprovalRequirement{Required: 2}, steps: "confirm:bob confirm:ann", want: run.StageApplyQueued},
		"author and other team":         {rule: gate.ApprovalRequirement{Required: 1, Teams: []string{"ops"}, NoSelfApproval: true}, steps: "confirm:ann confirm:cy", want: run.StageNeedsApproval},
		"approver loses the role":       {steps: "confirm:bob revoke:bob grant", want: run.StageNeedsApproval},
		"state changes":                 {steps: "confirm:ann write grant", want: run.StageDiscarded},
		"lost before the grant":         {q: auto, steps: "uncertain uncertain uncertain", want: run.StageApplyQueued},
		"lost too often":                {q: auto, steps: "uncertain uncertain uncertain uncertain", want: run.StageFailed},
		"success without a grant":       {q: auto, steps: "succeeded", want: run.StageFailed},
		"lost after the grant":          {q: auto, steps: "grant uncertain !cancel !discard !grant", want: run.StageUncertain},
		"success without state":         {q: auto, steps: "grant succeeded", want: run.StageUncertain},
		"unknown outcome":               {q: auto, steps: "grant write fine", want: run.StageUncertain},
		"canceled apply":                {q: auto, steps: "grant cancel canceled", want: run.StageCanceled},
		"force-canceled":                {q: auto, steps: "grant !force cancel force recover", want: run.StageFailed},
	} {
		if c.policy.Enforcement == "" {
			c.policy.Enforcement = api.Advisory
		}
		r := checkedRun(t, c.q, c.rule, c.policy)
		for _, step := range strings.Fields(c.steps) {
			if err := r.doStep(strings.TrimPrefix(step, "!")); (err != nil) != (step[0] == '!') {
				t.Errorf("%s: %s: error %v", name, step, err)
			}
		}
		if r.Stage != c.want {
			t.Errorf("%s: %s (%s), want %s", name, r.Stage, r.Error, c.want)
		}
	}
}

// Each way to move ann's run on is tried without a protection, and against each one.
func TestEntryPointsMeetProtections(t *testing.T) {
	protections := []struct {
		name   string
		rule   gate.ApprovalRequirement
		policy api.Enforcement
	}{
		{"none", gate.NewApprovalRequirement(0, nil, false), api.Advisory},
		{"an approval", gate.NewApprovalRequirement(1, nil, false), api.Advisory},
		{"an approval that the author may give", gate.NewApprovalRequirement(1, nil, true), api.Advisory},
		{"a soft-mandatory denial", gate.ApprovalRequirement{}, api.SoftMandatory},
		{"a hard-mandatory denial", gate.ApprovalRequirement{}, api.HardMandatory},
	}
	auto, prompts := run.Request{AutoApply: new(true)}, run.Request{AutoApply: new(false)}
	for name, c := range map[string]struct {
		q       run.Request
		steps   string
		applies string // for each protection, y or n
	}{
		"auto-apply":                         {auto, "", "ynnnn"},
		"the author confirms":                {prompts, "confirm:ann", "ynynn"},
		"the author approves":                {prompts, "approve:ann", "ynynn"},
		"another user confirms":              {prompts, "confirm:bob", "yyynn"},
		"another user approves":              {prompts, "approve:bob", "yyynn"},
		"a token approves":                   {prompts, "approve:ci", "ynnnn"},
		"-auto-approve":                      {auto, "tool-override:ann", "ynnnn"},
		"the remote backend":                 {run.Request{}, "tool-override:ann confirm:ann", "ynynn"},
		"the prompts of a cloud block":       {prompts, "tool-override:ann confirm:ann", "ynyyn"},
		"a token at those prompts":           {prompts, "tool-override:ci confirm:ci", "ynnnn"},
		"an override after -auto-approve":    {auto, "tool-override:ann override:ann", "ynnyn"},
		"an override through /api/v2":        {auto, "override-all:ann", "ynnyn"},
		"a token's override":                 {auto, "override:ci override-all:ci", "ynnnn"},
		"an override without a confirmation": {prompts, "override:ann", "nnnnn"},
	} {
		for i, p := range protections {
			r := checkedRun(t, c.q, p.rule, run.Policy{Enforcement: p.policy})
			var refusals error
			for _, step := range strings.Fields(c.steps + " grant") {
				refusals = errors.Join(refusals, r.doStep(step))
			}
			if want := c.applies[i] == 'y'; (r.Stage == run.StageApplying) != want {
				t.Errorf("%s, against %s: stage %s, want an apply: %t; refusals: %v", name, p.name, r.Stage, want, refusals)
			}
		}
	}
}

func TestApprovalsBindDigests(t *testing.T) {
	for _, edit := range []func(*gate.Approval){func(a *gate.Approval) { a.Plan = "other" }, func(a *gate.Approval) { a.Composition = "" }} {
		r := checkedRun(t, run.Request{AutoApply: new(true)}, gate.ApprovalRequirement{}, run.Policy{Enforcement: api.Advisory})
		edit(&r.Approvals[0])
		if err := r.doStep("grant"); err != nil || r.Stage != run.StageNeedsApproval {
			t.Errorf("%s, %v", r.Stage, err)
		}
	}
}

func TestRemoteAppliesAtMostOnce(t *testing.T) {
	steps := strings.Fields("confirm:ann grant override:ann succeeded uncertain failed write wait cancel force discard recover")
	rapid.Check(t, func(t *rapid.T) {
		r := checkedRun(t, run.Request{AutoApply: new(true)}, gate.ApprovalRequirement{}, run.Policy{Enforcement: api.Advisory})
		for _, step := range rapid.SliceOf(rapid.SampledFrom(steps)).Draw(t, "steps") {
			was, granted := r.Stage, r.Granted != nil
			err := r.doStep(step)
			if was.Final() && r.Stage != was || granted && (r.NeedsAttempt() != "" || step == "grant" && err == nil) || r.NeedsLock() == r.Stage.Final() {
				t.Fatalf("%s: %s -> %s", step, was, r.Stage)
			}
		}
	})
}

func TestBlockersExplainAHeldTrigger(t *testing.T) {
	for _, c := range []struct {
		q       run.Request
		vouched bool
		want    string
	}{
		{run.Request{Source: run.FromTrigger, AutoApply: new(false)}, true, "a failed or targeted apply"},
		{run.Request{Source: run.FromTrigger}, false, "has not been applied yet"},
		{run.Request{Source: run.FromTrigger}, true, ""},
		{run.Request{AutoApply: new(false)}, true, ""},
	} {
		r := checkedRun(t, c.q, gate.ApprovalRequirement{}, run.Policy{Enforcement: api.Advisory})
		r.CreatorMayApply = c.vouched
		got := r.Blockers(r.now, r.at)[0].Message
		if reason, ok := strings.CutPrefix(got, "the run is not confirmed"); !ok || !strings.Contains(reason, c.want) || c.want == "" && reason != "" {
			t.Errorf("got %q, want the reason %q", got, c.want)
		}
	}
}
