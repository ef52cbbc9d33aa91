package runner_test

import (
	"context"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

func TestBackendIsUnreadable(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	st.writeFile(".terraform/terraform.tfstate", `{"backend": "hunter2"`)
	_, err := st.Binder.HashInputs(api.Binding{})
	if problem.Code(err) != api.Unavailable || problem.Hint(err) == "" || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v", err)
	}
}

// An apply that does not start does not consume the warrant.
func TestHiddenApplyFlags(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	b := st.planAndSave()
	saved := st.takeSaved()
	st.Env.Export("TF_CLI_ARGS_apply=-state=x")
	_, err := st.Apply(context.Background(), saved, allowDecision(t, b))
	if problem.Code(err) != api.Invalid || !strings.Contains(err.Error(), "TF_CLI_ARGS_apply has the option -state") {
		t.Errorf("got %v, hint %q", err, problem.Hint(err))
	}
	saved.Close()
	st.takeSaved()
}

func TestErroredState(t *testing.T) {
	t.Parallel()
	st := newStage(t, map[string]tofutest.Fault{"apply": {Exit: 1, Files: map[string]string{"errored.tfstate": "{}"}}})
	b := st.planAndSave()
	_, err := st.Apply(context.Background(), st.takeSaved(), allowDecision(t, b))
	if err == nil || !strings.Contains(err.Error(), "errored.tfstate") || !strings.Contains(problem.Hint(err), "tofu state push errored.tfstate") {
		t.Errorf("got %v, hint %q", err, problem.Hint(err))
	}
	if _, err := st.Plan(context.Background(), runner.Options{}); problem.Code(err) != api.Conflict {
		t.Errorf("a plan gave %v", err)
	}
	if err := st.Prepare(context.Background()); problem.Code(err) != api.Conflict {
		t.Errorf("an apply gave %v", err)
	}
}
