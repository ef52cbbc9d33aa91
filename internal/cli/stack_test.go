package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestHintsCanBeTypedAsShown(t *testing.T) {
	t.Parallel()
	const flags = " -C 'my stack' --policy p --out x"
	plan := problem.Plan.Action()
	for _, tc := range []struct {
		flags string
		next  problem.Action
		want  string
	}{
		{"", plan, "assize plan"},
		{flags, plan, "assize plan" + flags},
		{flags, plan.Between("", ", once"), "`assize plan" + flags + "`, once"},
		{flags, plan.Between("run ", " again"), "run `assize plan" + flags + "` again"},
		{flags, problem.Plan.Action("--destroy", "a").Between("run ", ""), "run assize plan --destroy a"},
		{flags, problem.Action{Before: "see the output of assize plan"}, "see the output of assize plan"},
	} {
		err := renderReplan(tc.flags, problem.New(api.Stale, "stale").WithAction(tc.next))
		if got := problem.Hint(err); got != tc.want {
			t.Errorf("got %s, want %s", got, tc.want)
		}
	}
}

func TestChosen(t *testing.T) {
	t.Parallel()
	cmd := newPlanCmd(&globals{Globals: &Globals{}})
	if err := cmd.ParseFlags([]string{"-C", "my stack", "--policy", "p", "--policy", "q r", "--all-namespaces"}); err != nil {
		t.Fatal(err)
	}
	if got, want := repeatFlags(cmd, evaluationFlagNames()), " -C 'my stack' --policy p --policy 'q r' --all-namespaces=true"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// If one policy warns and another denies, no output may say that the policies passed.
func TestWarningBesideDeny(t *testing.T) {
	t.Parallel()
	finding := func(l api.Level) []api.Finding {
		return []api.Finding{{Policy: "p", Rule: "r", Level: l, Message: "said so", Engine: api.Rules, Address: "a.b"}}
	}
	warns := api.Verdict{Path: "warns", Outcome: api.Passed, Findings: finding(api.Warn)}
	denies := api.Verdict{Path: "denies", Outcome: api.Failed, Findings: finding(api.Deny)}
	for _, tc := range []struct {
		verdicts []api.Verdict
		passed   bool
	}{{[]api.Verdict{warns}, true}, {[]api.Verdict{warns, denies}, false}} {
		var out, why bytes.Buffer
		if err := printVerdicts(&out, &why, tc.verdicts, nil, report.Options{}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), "said so") || strings.Contains(out.String(), "policy passed") != tc.passed {
			t.Errorf("got %q", out.String())
		}
	}
}
