//go:build unix

package checkrun

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

// fakeScanner defines a command that prints one result. Its arguments are the tool, the level and the exit code.
const fakeScanner = `scan() { printf '{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "%s"}}, "results": [{"level": "%s"}]}]}\n' $1 $2; return $3; }
`

func runCheckIn(t *testing.T, root string, d checkspec.Definition) checkspec.Result {
	t.Helper()
	d.Timeout = time.Minute
	c := Check{Spec: checkspec.Spec{Name: "c", Definition: d}, Root: root, Dir: "."}
	c.Tool.Name, c.Tool.Path = "tofu", "/bin/sh"
	return c.Run(t.Context(), t.TempDir())
}

func TestUnfinishedScanIsAnError(t *testing.T) {
	for command, want := range map[string]string{ // a part of the error
		"scan tflint note 2": "",
		"export A='a;b' B=\"$(echo \"c; d\")\"; true && scan tflint error 2; # a; b": "",
		"scan tflint note 0\nscan tflint error 2 |\n cat\n":                          "",
		`scan Checkov error 1 >"$ASSIZE_REPORT"`:                                     "",
		"cat <<END\na; b\nEND\ncase a in a) ;; esac; scan tflint note 2":             "",
		"true | { scan tflint note 2; }":                                             "may have stopped early",
		"scan tflint note 2 || exit $?":                                              "",
		"for d in a b; do scan tflint note 0; done":                                  "",
		"scan tflint note 2\nscan tflint error 2":                                    "stopped early",
		"scan tflint note 2 && scan tflint error 2":                                  "stopped early",
		"for d in a b; do scan tflint note 2; done":                                  "may have stopped early",
		"(scan tflint note 2; scan tflint error 2)":                                  "may have stopped early",
		"scan tflint note 2 | sh -c cat":                                             "may have stopped early",
		"scan Checkov error 0; false":                                                "after its report",
		`scan Checkov error 0 >"$ASSIZE_REPORT"; false`:                              "after its report",
		"scan tflint note 0; false":                                                  "does not explain",
		"scan Checkov error 2":                                                       "does not explain",
		"scan custom note 1":                                                         "does not explain",
	} {
		r := runCheckIn(t, t.TempDir(), checkspec.Definition{Format: check.SARIF, Command: fakeScanner + command})
		if !strings.Contains(r.Error, want) || (want == "") != (len(r.Report.Results) > 0) {
			t.Errorf("%s: got %q and %d results, want %q", command, r.Error, len(r.Report.Results), want)
		}
	}
}

func TestPrintedReportCountsBesideTheFile(t *testing.T) {
	for command, want := range map[string]int{ // results; 0 is an error
		`scan tflint error 0; scan Checkov note 0 >"$ASSIZE_REPORT"`: 2,
		`scan tflint error 0 | tee "$ASSIZE_REPORT"`:                 1,
		`echo banner; scan Checkov note 0 >"$ASSIZE_REPORT"`:         1,
		`scan tflint error 0; : >"$ASSIZE_REPORT"`:                   0,
	} {
		r := runCheckIn(t, t.TempDir(), checkspec.Definition{Format: check.SARIF, Command: fakeScanner + command})
		if len(r.Report.Results) != want || (r.Error != "") != (want == 0) {
			t.Errorf("%s: got %d results and %q, want %d", command, len(r.Report.Results), r.Error, want)
		}
	}
}

func TestFailuresInPipelines(t *testing.T) {
	if _, err := os.Stat("/bin/bash"); err != nil {
		t.Skip("needs bash")
	}
	for command, want := range map[string]string{
		"true | cat":                       "pass",
		"false | tee /dev/null && echo ok": "deny",
		"(echo HIGH; false) | tee /dev/null | grep HIGH && exit 1; true": "deny",
		"false | cat":           "deny",
		"no-such-scanner | cat": "error",
		"! no-such-scanner":     "error",
		"(echo HIGH; false) | grep HIGH && exit 1; true":       "deny",
		"bad() { echo HIGH; return 1; }\n! bad | grep -q HIGH": "deny",
	} {
		r, got := runCheckIn(t, t.TempDir(), checkspec.Definition{Format: check.ExitCode, Command: command}), "pass"
		if r.Error != "" {
			got = "error"
		} else if len(r.Report.Results) > 0 {
			got = "deny"
		}
		if got != want {
			t.Errorf("%s: got %s (%s), want %s", command, got, r.Error, want)
		}
	}
}

func TestCheckMasksVariableFiles(t *testing.T) {
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "envs"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"main.tf":               "variable \"a\" { sensitive = true }\nvariable \"b\" {}\n",
		"terraform.tfvars":      "a = <<END\ncanary-5512 first\ncanary-7731 second\nEND\nb = \"public\"\n",
		"envs/prod.tfvars":      `a = { k = ["canary-9204 \"quoted\"\nand canary-1180"] }` + "\n",
		"envs/test.tfvars.json": `{"a": "canary-3347-json"}` + "\n",
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, beforePlan := range []bool{true, false} {
		for _, exit := range []string{"1", "127"} { // a finding and an error
			r := runCheckIn(t, root, checkspec.Definition{Format: check.ExitCode, BeforePlan: beforePlan, Command: "sed 's/^/+/' terraform.tfvars envs/*; exit " + exit})
			text := r.Error + r.Report.Output
			for _, result := range r.Report.Results {
				text += result.Message
			}
			if strings.Contains(text, "canary") || !strings.Contains(text, "public") {
				t.Errorf("before the plan: %v, exit %s: %s", beforePlan, exit, text)
			}
		}
	}
}

func TestGuardMasksSensitiveDefaults(t *testing.T) {
	root := t.TempDir()
	code := "variable \"a\" {\n  default = { k = \"canary-5512\" }\n  sensitive = true\n}\nvariable \"b\" { default = \"public\" }\nvariable \"c\" { sensitive = true }\n"
	if err := os.WriteFile(filepath.Join(root, "main.tf"), []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	r := runCheckIn(t, root, checkspec.Definition{Format: check.ExitCode, BeforePlan: true, Command: "grep default main.tf; exit 1"})
	if len(r.Report.Results) != 1 {
		t.Fatalf("got %+v", r)
	}
	if text := r.Report.Results[0].Message; strings.Contains(text, "canary") || !strings.Contains(text, "public") {
		t.Error(text)
	}
}

func TestCheckovParsingErrors(t *testing.T) {
	bin := t.TempDir()
	const checkov = "#!/bin/sh\n" + fakeScanner + `case "$CKV_PARSE_ERROR_FAIL $*" in
true*broken | *HIGH*) scan Checkov error 1 ;;
*--soft-fail*) scan Checkov error 0 ;;
*) scan Checkov error 1 ;;
esac`
	if err := os.WriteFile(filepath.Join(bin, "checkov"), []byte(checkov), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	for command, fails := range map[string]bool{
		"checkov -d valid": false, "checkov --hard-fail-on HIGH --hard-fail-on=HIGH -d a/b": false,
		"checkov -d broken": true, "checkov --soft-fail -d broken || true": true,
	} {
		r := runCheckIn(t, t.TempDir(), checkspec.Definition{Format: check.SARIF, Command: command})
		if strings.Contains(r.Error, "could not parse") != fails || (!fails && len(r.Report.Results) != 1) {
			t.Errorf("%s: got %+v", command, r)
		}
	}
}

func TestWarningsAndUnscannedFiles(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "main.tofu"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SCAN_KEY", "canary-7731")
	r := runCheckIn(t, root, checkspec.Definition{Format: check.SARIF, Secrets: []string{"SCAN_KEY"},
		Command: fakeScanner + `printf "[WARNI] $SCAN_KEY\nWarning: b\n0 warnings\n" >&2; scan Checkov note 0`})
	v := check.Verdict(policy.Source{}, r.Report, check.Subject{Plan: &plan.Plan{}, Dir: "."})
	if len(v.Notes) != 1 || v.Notes[0] != "the command printed 2 warnings, first: [WARNI] (sensitive)" {
		t.Errorf("notes: %q (%s)", v.Notes, r.Error)
	}
	if v.Outcome != api.Failed || !slices.ContainsFunc(v.Findings, func(f api.Finding) bool { return f.Rule == "not-scanned" }) {
		t.Errorf("%s: %+v", v.Outcome, v.Findings)
	}
}

func TestPathsAfterCd(t *testing.T) {
	root, bin := t.TempDir(), t.TempDir()
	const scanner = `#!/bin/sh
echo '{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "'${0##*/}'"}}, "results": [{"locations":
	[{"physicalLocation": {"artifactLocation": {"uri": "main.tf"}, "region": {"startLine": 1}}}]}]}]}'`
	for name, text := range map[string]string{bin + "/tflint": scanner, bin + "/other": scanner, root + "/main.tf": "\n", root + "/m/main.tf": "\n"} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	for command, want := range map[string]string{ // "" if the file is unknown
		"tflint": "main.tf", "other": "main.tf", "cd m && tflint": "m/main.tf", "sh -c 'cd m; tflint'": "m/main.tf",
		"for d in . m; do (cd $d && tflint); done": "", "cd m && other": "", "cd .. && tflint": "",
	} {
		r := runCheckIn(t, root, checkspec.Definition{Format: check.SARIF, Command: command})
		got := r.Report.Results
		asExpected := len(got) > 0 && got[0].Located == (want != "")
		if !asExpected || (got[0].Located && got[0].File != want) {
			t.Errorf("%s: got %+v, want %q", command, r, want)
		}
	}
}

func TestBackgroundProcessIsNoTimeout(t *testing.T) {
	t.Parallel()
	for command, timesOut := range map[string]bool{"sleep 1 & echo started": false, "trap 'exit 0' INT; sleep 5": true} {
		c := Check{Spec: checkspec.Spec{Name: "c"}, Root: t.TempDir(), Dir: "."}
		c.Command, c.Format, c.Timeout = command, check.ExitCode, 900*time.Millisecond
		c.Tool.Name, c.Tool.Path = "tofu", "/bin/sh"
		if r := c.Run(t.Context(), t.TempDir()); strings.Contains(r.Error, "did not finish") != timesOut || (!timesOut && r.Error != "") {
			t.Errorf("%s: got %+v", command, r)
		}
	}
}

func TestChangedFilesOutdateAResult(t *testing.T) {
	d := checkspec.Definition{Command: "sh check.sh --config ../../outside.hcl --external-checks-dir ../../rules >./out", Globs: []string{"lib"}}
	for name, outdates := range map[string]bool{"repo/app/check.sh": true, "repo/lib/helper": true, "repo/app/.tflint.hcl": true, "outside.hcl": true,
		"rules/new.yaml": true, "repo/app/out": false, "repo/other/out": false, "repo/README.md": false, "repo/app/.infracost/cache": false} {
		dir := t.TempDir()
		write := func(name, text string) {
			_ = os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700) // the next step fails too
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		c := Check{Spec: checkspec.Spec{Name: "c", Definition: d}, Root: filepath.Join(dir, "repo"), Dir: "app"}
		write("repo/app/check.sh", "old")
		before := c.readOwnFiles()
		write("repo/app/out", "old")
		result := checkspec.Result{Files: c.describeOwnFiles(before)}
		write(name, "new")
		if c.HasSameFiles(result) == outdates {
			t.Errorf("%s: want outdated = %v", name, outdates)
		}
	}
}

func TestInfracostScansBothStates(t *testing.T) {
	// Each letter x in the planned values costs 1. The plan is targeted, and leaves out vm.other.
	const estimator = `scan() { printf '{"currency": "USD", "summary": {"total_monthly_cost": "%d"}, "projects": [{%s}]}' ` +
		`$(sed 's/.*planned_values//' "$1" | tr -cd x | wc -c) "$2"; }; `
	const targeted = `{"resource_changes": [{"address": "module.m.vm.a"}], "prior_state": {"values": {"root_module": {` +
		`"resources": [{"address": "vm.other", "values": "xxxxxxx"}], "child_modules": [{"resources": [{"address": "module.m.vm.a", "values": "xx"}]}]}}}, ` +
		`"planned_values": "xxxxx"}`
	for command, want := range map[string]string{
		`scan $ASSIZE_PLAN_JSON '"resources": [{"name": "free", "is_free": true}, {"name": "usage", "cost_components": [{"total_monthly_cost": "0"}]},
			{"name": "paid", "subresources": [{"cost_components": [{"total_monthly_cost": "5"}]}]}]'`: "2.00 + 3.00 = 5.00 for free paid",
		`scan /dev/null`: "no prior cost",
		`scan $ASSIZE_PLAN_JSON '"resources": [{"metadata": {"filename": "main.tf"}}]'`:        "no prior cost",
		`scan $ASSIZE_PLAN_JSON '"diagnostics": [{"severity": "critical", "message": "bad"}]'`: "could not finish: bad",
		`grep -q prior_state $ASSIZE_PLAN_JSON; scan $ASSIZE_PLAN_JSON`:                        "gave no report",
	} {
		c := newCheckRun(t, check.Infracost, estimator+command)
		c.PlanJSON = []byte(targeted)
		r := c.Run(t.Context(), t.TempDir())

		got := r.Error
		if cost := r.Report.Cost; cost != nil {
			got = cost.Prior + " + " + cost.Delta + " = " + cost.Proposed + " for " + strings.Join(cost.Priced, " ")
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
