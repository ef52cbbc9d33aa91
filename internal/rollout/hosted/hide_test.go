package hosted

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// shownText returns the JSON of a rollout for a reader who cannot see dns.
func shownText(t *testing.T, r *Rollout) string {
	t.Helper()
	text, err := json.Marshal(r.HideStacks([]string{"dns"}))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestHideStacksHidesResults(t *testing.T) {
	const placeholder = "a stack that you cannot see is blocked"
	for name, block := range map[string]func(*Rollout, *Member){
		"failed check": func(r *Rollout, m *Member) {
			r.Checks = append(r.Checks, v1.NamedCheck{Key: m.Key, Name: "pci", Status: "fail"})
		},
		"missing check": func(_ *Rollout, m *Member) { m.Requires.Checks = []string{"assize/pci"} },
		"denial":        func(_ *Rollout, m *Member) { m.Status = api.StackRefused },
		"run":           func(_ *Rollout, m *Member) { m.RunBlockers = []problem.Notice{{Message: "pci needs an override"}} },
	} {
		r := plannedRollout()
		show := func(key string) string {
			block(r, r.Member(key))
			r.Blockers = append(r.StackRefusals(), r.MergeStatusRefusals(forge.MergeStatus{}, nil)...)
			r.Refusals = r.Blockers
			return shownText(t, r)
		}
		r.Warn(problem.Notice{Stacks: []string{"dns"}, Message: "the plan of dns repeats -replace"})

		if got := show("dns"); strings.Contains(got, "dns") || strings.Contains(got, "pci") || !strings.Contains(got, placeholder) {
			t.Errorf("%s of the hidden stack: %s", name, got)
		}
		if got := show("app"); strings.Contains(got, "dns") || !strings.Contains(got, `"stacks":["app"]`) {
			t.Errorf("%s of a visible stack too: %s", name, got)
		}
	}
}

func TestDecodeLegacy(t *testing.T) {
	const record = `{"members": [{"key": "dns"}, {"key": "dns:prod", "run_blockers": [{"hint": "assize run approve run_1"}]}],
		"warnings": ["no stack matches typo", "the plan of dns has changed since its named checks passed; report them again"],
		"blockers": [{"what": "check", "message": "dns:prod: the run is not confirmed; run: assize run approve run_1"},
			{"what": "check", "message": "check lint failed for dns:prod"}, {"what": "check", "message": "check pci failed for dns"}],
		"refusals": [{"what": "review", "message": "required checks failed: assize/pci for dns, build"}]}`
	var r Rollout
	if err := json.Unmarshal([]byte(record), &r); err != nil {
		t.Fatal(err)
	}
	r.DecodeLegacy()

	if got := shownText(t, &r); strings.Contains(got, "pci") || strings.Contains(got, "named checks") || !strings.Contains(got, "lint") {
		t.Errorf("shown: %s", got)
	}
	if b := r.Blockers[0]; b.Action.Command() != "assize run approve run_1" || b.Summary != "dns:prod: the run is not confirmed" {
		t.Errorf("blocker: %+v", b)
	}
	if b := r.Members[1].RunBlockers[0]; b.Action.Verb != problem.ApproveRun {
		t.Errorf("blocker of the run: %+v", b)
	}

	r.Retract(rollout.PassesExpired, "dns")
	if !r.Warns(rollout.NoMatch, "typo") || len(r.Warnings) != 1 {
		t.Errorf("warnings: %q, %+v", r.Warnings, r.Notices)
	}
}

func TestHideStacksHidesTheReasonOfARule(t *testing.T) {
	r := plannedRollout()
	r.ApprovalRule = &v1.RuleDecision{Outcome: v1.RuleNeedsReview, Stack: "dns", Reason: "in dns, zone.private is updated"}
	if got := shownText(t, r); strings.Contains(got, "zone.private") {
		t.Error(got)
	}
}
