package rollout

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// requests are the columns of the table of protections.
var requests = []ApplyRequest{
	{From: Laptop},
	{From: Laptop, Emergency: "outage"},
	{From: Assistant},
	{From: Assistant, Emergency: "outage", Approved: true},
	{From: Pipeline, Emergency: "outage"},
	{From: Pipeline, Approved: true},
}

func requiring(evidence settings.Evidence) AdmissionFacts {
	return AdmissionFacts{Requirements: []settings.Written{{Key: "apply.key", At: "assize.yaml:7", Evidence: evidence}}}
}

var protections = []struct {
	name, code    string
	with, without AdmissionFacts
	refuses       string // for each of the requests: x if it is refused
}{
	{name: "approvals", code: "requirement", with: requiring(settings.ByApproval), refuses: "x.xxx."},
	{name: "a merge", code: "requirement", with: requiring(settings.ByMerge), refuses: "x.xx.."},
	{name: "teams or checks", code: "requirement", with: requiring(settings.OnlyServer), refuses: "x.xxxx"},
	{name: "a dropped policy", code: "dropped_policy", with: AdmissionFacts{Dropped: []settings.Written{{Key: "policy p"}}}, refuses: "xxxxxx"},
	{name: "a lifted protection", code: "lifted_protection", with: AdmissionFacts{Lifted: []settings.Written{{Key: "apply.key"}}}, refuses: "x.xxx."},
	{name: "unreadable requirements", code: "unknown_requirements", with: AdmissionFacts{Unreadable: errors.New("invalid")}, refuses: "x.xxxx"},
	{
		name: "an outdated branch", code: "branch", refuses: "x.xx..",
		with: AdmissionFacts{Outdated: "behind"}, without: AdmissionFacts{Outdated: "behind", Retired: true},
	},
	{
		name: "a silent server", code: "server_unknown", refuses: "x.xxxx",
		with: AdmissionFacts{Server: "s", ServerErr: errors.New("down")}, without: AdmissionFacts{Server: "s"},
	},
	{
		name: "a server's policy", code: "server_policy", refuses: "xxxxxx",
		with: AdmissionFacts{Guard: v1.StackGuard{PolicySet: "base"}}, without: AdmissionFacts{Guard: v1.StackGuard{PolicySet: "base"}, RemoteRuns: true},
	},
	{
		name: "a server's approvals", code: "server_approval", refuses: "x.xxxx",
		with: AdmissionFacts{Guard: v1.StackGuard{NeedsApproval: true}}, without: AdmissionFacts{Guard: v1.StackGuard{NeedsApproval: true}, RemoteRuns: true},
	},
	{name: "a pause", code: "runs_paused", with: AdmissionFacts{Guard: v1.StackGuard{Pause: &api.Refusal{Hint: "wait"}}}, refuses: "xxxxxx"},
	{name: "a hold", code: "hold", with: AdmissionFacts{Guard: v1.StackGuard{Hold: &api.Refusal{Hint: "promote"}}}, refuses: "xxxxxx"},
	{name: "a lock", code: "lock", with: AdmissionFacts{Guard: v1.StackGuard{Lock: &api.Refusal{Hint: "wait"}}}, refuses: "xxxxxx"},
	{
		name: "a held state, or a remote backend", code: "server_state", refuses: "xxxxxx",
		with: AdmissionFacts{Guard: v1.StackGuard{HasState: true}, LocalBackend: true}, without: AdmissionFacts{Guard: v1.StackGuard{HasState: true}},
	},
	{
		name: "a held state, or none", code: "server_state", refuses: "xxxxxx",
		with: AdmissionFacts{Guard: v1.StackGuard{HasState: true}, LocalBackend: true}, without: AdmissionFacts{LocalBackend: true},
	},
}

func TestAdmit(t *testing.T) {
	for _, p := range protections {
		for i, r := range requests {
			if got := Admit(r, p.without); len(got) > 0 {
				t.Errorf("without %s, %+v is refused: %v", p.name, r, got)
			}
			got := Admit(r, p.with)
			if p.refuses[i] != 'x' {
				if len(got) > 0 {
					t.Errorf("with %s, %+v is refused: %v", p.name, r, got)
				}
				continue
			}
			if len(got) != 1 || got[0].What != p.code || got[0].Hint == "" {
				t.Errorf("with %s, %+v gets %v, want %s with a hint", p.name, r, got, p.code)
				continue
			}
			flagHelps := r.From == Laptop && p.refuses[1] != 'x'
			if strings.Contains(got[0].Hint, "--emergency") != flagHelps {
				t.Errorf("with %s, %+v gets the hint %q", p.name, r, got[0].Hint)
			}
		}
	}
}

func TestRefusalMentionsEmergencyLast(t *testing.T) {
	f := requiring(settings.ByApproval)
	f.Outdated = "behind"
	err := NotAdmitted(Admit(ApplyRequest{From: Laptop}, f))
	_, rest, _ := strings.Cut(problem.Hint(err), "--emergency")
	if !strings.Contains(err.Error(), "apply.key (assize.yaml:7)") || rest != " REASON, which is logged" {
		t.Errorf("got %q with the hint %q", err, problem.Hint(err))
	}
	f.Outdated, f.Guard.NeedsApproval = "", true
	if hint := problem.Hint(NotAdmitted(Admit(ApplyRequest{From: Laptop}, f))); hint != throughPullRequest+"; in an emergency, add --emergency REASON, which is logged" {
		t.Errorf("two refusals with the same way on get the hint %q", hint)
	}
	f.Guard.Pause = &api.Refusal{}
	if hint := problem.Hint(NotAdmitted(Admit(ApplyRequest{From: Laptop}, f))); strings.Contains(hint, "--emergency") {
		t.Errorf("the hint suggests a flag that the pause would refuse: %s", hint)
	}
}

func TestProtectionsAreComplete(t *testing.T) {
	source, err := os.ReadFile("admit.go")
	if err != nil {
		t.Fatal(err)
	}
	var codes, entryPoints []string
	for _, p := range protections {
		codes = append(codes, p.code)
	}
	for _, r := range requests {
		entryPoints = append(entryPoints, string(r.From))
	}
	for pattern, tested := range map[string][]string{`problem\.Notice\{(?:What: "(\w+)")?`: codes, `EntryPoint += "(\w+)"`: entryPoints} {
		var declared []string
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(source), -1) {
			declared = append(declared, m[1])
		}
		slices.Sort(declared)
		slices.Sort(tested)
		if tested = slices.Compact(tested); !slices.Equal(declared, tested) {
			t.Errorf("admit.go has %q, and the table has %q", declared, tested)
		}
	}
}
