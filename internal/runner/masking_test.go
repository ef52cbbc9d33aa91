package runner_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

// TestMasking covers a checkout and CI, and the reports and hooks that remote runs share with them.
func TestMasking(t *testing.T) {
	t.Parallel()
	beforePlan := []secrettest.Source{secrettest.Environment, secrettest.Declared, secrettest.Ephemeral, secrettest.Stored}
	for _, source := range append(slices.Clone(beforePlan), secrettest.Marked, secrettest.Upstream) {
		t.Run(string(source), func(t *testing.T) {
			t.Parallel()
			framed := func(severity string) string {
				return "╷\n│ " + severity + ": Rejected\n│ \n│ " + strings.Join(source.Copies(), "\n│ ") + "\n╵\n"
			}
			checkTool := func(step string, st *stage) {
				source.Check(t, "the report of "+step, fmt.Sprint(st.Report().Diagnostics))
				source.Check(t, "the CI log of "+step, st.Secrets.MaskLog(st.output.String()))
				if source == secrettest.Environment {
					source.Check(t, "the log of "+step, st.output.String())
				}
			}

			st := newMaskingStage(t, "plan", tofutest.Fault{Err: framed("Warning")})
			st.planAndSave()
			checkTool("a plan", st)

			st = newMaskingStage(t, "plan", tofutest.Fault{Err: framed("Error"), Exit: 1})
			if _, err := st.Plan(t.Context(), runner.Options{}); err == nil {
				t.Fatal("the plan succeeded")
			}
			checkTool("a failed plan", st)

			st = newMaskingStage(t, "apply", tofutest.Fault{Err: framed("Error"), Exit: 1})
			binding, saved := st.planAndSave(), st.takeSaved()
			p, err := st.Read(t.Context(), saved, binding)
			if err != nil {
				t.Fatal(err)
			}
			_, err = st.Apply(t.Context(), saved, allowDecision(t, binding))
			st.RecordApply(t.Context(), saved, p, err, true)
			checkTool("a failed apply", st)

			if source != secrettest.Ephemeral { // no plan can hold one
				copies, err := plan.Decode([]byte(secrettest.Plan(source.Copies()...)))
				if err != nil {
					t.Fatal(err)
				}
				given := copies.ExceptClearText(st.Secrets.Given())
				source.Check(t, "the diff", fmt.Sprint(review.Items(copies.WithSecrets(given), nil, review.Options{Scrub: given.ForDiff()})))
				source.Check(t, "the JSON", string(copies.WithSecrets(given).MaskedJSON(plan.Labels{})))
			}

			if source != secrettest.Environment && source != secrettest.Ephemeral { // a check gets neither
				report := check.Report{}
				for _, text := range source.Copies() {
					report.Results = append(report.Results, check.Result{Rule: "r", Level: api.Deny, Message: text})
				}
				source.Check(t, "the findings", fmt.Sprint(check.Verdict(policy.Source{Language: api.Checks}, report, check.Subject{Plan: p})))
			}

			st = runPrintingHook(t, "post-plan", source.Text(), secrettest.State(), p.Raw)
			source.Check(t, "a hook's log", st.output.String())
			source.Check(t, "a hook's error", fmt.Sprint(st.Report().Diagnostics))
			source.Check(t, "a hook's section", fmt.Sprint(st.Report().Sections))

			if slices.Contains(beforePlan, source) {
				st = runPrintingHook(t, "pre-plan", source.Text(), secrettest.State(), nil)
				source.Check(t, "the report of a hook before the plan", fmt.Sprint(st.Report()))
			}
		})
	}
}

func TestMaskingWithUnreadableSource(t *testing.T) {
	t.Parallel()
	for hook, planJSON := range map[string][]byte{"pre-plan": nil, "post-plan": []byte("{")} {
		st := runPrintingHook(t, hook, "unknown-secret", `{"version":5,"serial":1,"lineage":"l"}`, planJSON)
		if got := fmt.Sprint(st.Report()); strings.Contains(got, "unknown-secret") || !strings.Contains(got, "only in the log") {
			t.Errorf("%s: the report is %s", hook, got)
		}
	}
}

func TestLogMasksLaterSecrets(t *testing.T) {
	t.Parallel()
	st := newMaskingStage(t, "", tofutest.Fault{})
	log := st.OpenLog()
	path := st.StartLog()

	st.Secrets.Mask("restored-secret")
	fmt.Fprintln(st.Session().Err(), "a warning about restored-secret")
	if _, err := log.Close(errors.New("cannot use restored-secret")); err != nil {
		t.Fatal(err)
	}

	const want = "a warning about (sensitive)\nassize: error: cannot use (sensitive)\n"
	if got, err := os.ReadFile(path); string(got) != want {
		t.Errorf("the log is %q, %v; want %q", got, err, want)
	}
}

func newMaskingStage(t *testing.T, command string, fault tofutest.Fault) *stage {
	t.Helper()
	fake := tofutest.New(t, tofutest.Script{Plan: secrettest.Plan(), Faults: map[string]tofutest.Fault{command: fault}})
	st := &stage{t: t, fake: fake, output: &bytes.Buffer{}, dir: t.TempDir()}
	st.writeFile("main.tf", secrettest.Configuration())
	st.writeFile("terraform.tfstate", secrettest.State())

	var err error
	environ := slices.Concat(fake.Env, secrettest.Environ(), []string{"PATH=" + os.Getenv("PATH")})
	if st.Stack, err = runner.Open(runner.Setup{Root: st.dir, Settings: settings.Effective{Path: "."}, Mode: settings.Plan, Environ: environ}); err != nil {
		t.Fatal(err)
	}
	st.Tool.Pin(tofu.Tool{Name: "tofu", Path: st.writeScript("tofu", "exec '"+fake.Path+`' "$@"`)}, "") // quick to hash
	st.Console.Out, st.Console.Err = st.output, st.output
	st.Record()
	return st
}

// runPrintingHook runs a hook that prints text, adds it to the comment, and fails.
func runPrintingHook(t *testing.T, hook, text, state string, planJSON []byte) *stage {
	t.Helper()
	st := newMaskingStage(t, "", tofutest.Fault{})
	st.writeFile("terraform.tfstate", state)
	st.writeFile("text", text)
	st.writeScript(".assize/hooks/"+hook+".sh", `tee "$ASSIZE_COMMENT" < text; exit 1`)
	if err := st.Hooks.Run(t.Context(), hook, hooks.Input{PlanJSON: planJSON}); err == nil {
		t.Fatal("the hook succeeded")
	}
	return st
}

func (st *stage) writeScript(name, commands string) (path string) {
	st.t.Helper()
	syscall.ForkLock.RLock() // a concurrent fork would keep the script open for writing
	defer syscall.ForkLock.RUnlock()

	st.writeFile(name, "#!/bin/sh\n"+commands+"\n")
	path = filepath.Join(st.dir, name)
	if err := os.Chmod(path, 0o700); err != nil {
		st.t.Fatal(err)
	}
	return path
}
