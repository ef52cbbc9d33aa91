package runner_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

var errStep = errors.New("the step failed")

// A recordingSite lists the steps that a sequence calls, and fails at one of them.
type recordingSite struct {
	stage  *stage
	failAt string
	steps  []string
}

func (r *recordingSite) take(step string) error {
	r.steps = append(r.steps, step)
	if step == r.failAt {
		return errStep
	}
	return nil
}

func (r *recordingSite) EnterUnit(context.Context, []string) error      { return r.take("unit") }
func (r *recordingSite) PrepareDirectory() error                        { return r.take("directory") }
func (r *recordingSite) SetVariables(context.Context, plan.Flags) error { return r.take("variables") }
func (r *recordingSite) Init(context.Context) error                     { return r.take("init") }
func (r *recordingSite) Bind(context.Context) (api.State, error)        { return api.State{}, r.take("bind") }
func (r *recordingSite) Warn(string, string)                            { _ = r.take("warn") }
func (r *recordingSite) Prepare(context.Context) error                  { return r.take("prepare") }
func (r *recordingSite) Execute(context.Context) error                  { return r.take("execute") }

func (r *recordingSite) OpenStage(context.Context) (runner.Stage, error) {
	closeStage := func(result error) error { return errors.Join(result, r.take("close")) }
	return runner.Stage{Session: r.stage.Session(), File: filepath.Join(r.stage.dir, "plan"), Close: closeStage}, r.take("open")
}

func (r *recordingSite) Inspect(context.Context, runner.PlanOutcome) ([]byte, error) {
	return nil, r.take("inspect")
}

// A recordingWrapper adds its steps to those of a site.
type recordingWrapper struct {
	unit.None
	site *recordingSite
}

func (w recordingWrapper) FinishPlan(string) error       { return w.site.take("after hooks") }
func (w recordingWrapper) Continue() error               { return w.site.take("before hooks") }
func (w recordingWrapper) Finish(context.Context, error) { _ = w.site.take("error hooks") }

func (w recordingWrapper) Plan(context.Context, tofu.Session, string, []string) (bool, error) {
	return true, w.site.take("plan")
}

func TestPlanSequence(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ failAt, want string }{
		{failAt: "", want: "directory, variables, init, bind, open, plan, close, inspect"},
		{failAt: "variables", want: "directory, variables"},
		{failAt: "bind", want: "directory, variables, init, bind"},
		{failAt: "open", want: "directory, variables, init, bind, open"},
		{failAt: "plan", want: "directory, variables, init, bind, open, plan, error hooks, close"},
	} {
		st := newStage(t, nil)
		site := &recordingSite{stage: st, failAt: tc.failAt}
		st.Wrapper = recordingWrapper{site: site}
		_, err := st.PlanAt(t.Context(), site, runner.PlanRequest{})
		if got := strings.Join(site.steps, ", "); got != tc.want || (err != nil) != (tc.failAt != "") {
			t.Errorf("failing at %q: got %s and %v, want %s", tc.failAt, got, err, tc.want)
		}
	}
}

func TestSequenceAfterPlan(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ failAt, postPlan, want string }{
		{want: "check, evaluate, post-plan, accept, after hooks, store"},
		{failAt: "check", want: "check"},
		{failAt: "evaluate", want: "check, evaluate"},
		{postPlan: "exit 1", want: "check, evaluate, post-plan, explain"},
		{failAt: "accept", want: "check, evaluate, post-plan, accept"},
		{failAt: "after hooks", want: "check, evaluate, post-plan, accept, after hooks, explain"},
	} {
		st := newMaskingStage(t, "", tofutest.Fault{})
		st.writeScript(".assize/hooks/post-plan.sh", tc.postPlan)
		site := &recordingSite{stage: st, failAt: tc.failAt}
		st.Wrapper = recordingWrapper{site: site}
		st.Step = func(doing string) {
			if hook, ok := strings.CutPrefix(doing, "running the hook "); ok {
				site.steps = append(site.steps, hook)
			}
		}
		step := func(name string) runner.Step { return func(context.Context) error { return site.take(name) } }

		err := st.FinishPlan(t.Context(), runner.AfterPlan{
			Show:             func(context.Context) ([]byte, error) { return []byte("{}"), nil },
			Check:            step("check"),
			Evaluate:         step("evaluate"),
			Accept:           step("accept"),
			Store:            step("store"),
			ExplainHookError: func(err error) error { return errors.Join(err, site.take("explain")) },
		})
		if got := strings.Join(site.steps, ", "); got != tc.want || (err == nil) != (tc.failAt+tc.postPlan == "") {
			t.Errorf("got %s and %v, want %s", got, err, tc.want)
		}
	}
}

func TestApplySequence(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, preApply, failAt string
		undecided              bool
		want                   string
		succeeds               bool
	}{
		{name: "allowed", want: "pre-apply, before hooks, prepare, execute, post-apply", succeeds: true},
		{name: "without a decision", undecided: true, want: ""},
		{name: "the hook fails", preApply: "exit 1", want: "pre-apply"},
		{name: "the hook edits the configuration", preApply: "echo >> main.tf", want: "pre-apply, before hooks"},
		{name: "the site refuses", failAt: "prepare", want: "pre-apply, before hooks, prepare"},
		{name: "the tool fails", failAt: "execute", want: "pre-apply, before hooks, prepare, execute"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			st := newMaskingStage(t, "", tofutest.Fault{})
			st.writeScript(".assize/hooks/pre-apply.sh", tc.preApply)
			st.writeScript(".assize/hooks/post-apply.sh", "")
			planned := st.planAndSave()
			request := runner.ApplyRequest{Saved: st.takeSaved()}
			if !tc.undecided {
				request.Decision = allowDecision(t, planned)
			}
			site := &recordingSite{stage: st, failAt: tc.failAt}
			st.Wrapper = recordingWrapper{site: site}
			st.Step = func(doing string) {
				if hook, ok := strings.CutPrefix(doing, "running the hook "); ok {
					site.steps = append(site.steps, hook)
				}
			}

			err := st.ApplyAt(t.Context(), site, request)
			if got := strings.Join(site.steps, ", "); got != tc.want || (err == nil) != tc.succeeds {
				t.Errorf("got %s and %v, want %s", got, err, tc.want)
			}
		})
	}
}
