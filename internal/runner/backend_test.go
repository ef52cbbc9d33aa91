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

// The plans of earlier releases are compared by the backend's digest.
func TestBackend(t *testing.T) {
	t.Parallel()
	const record = `{"version":3,"terraform_version":"1.12.6","backend":{"type":"http","config":{"address":"https://a/1","password":"hunter2"},"hash":7}}`
	for _, tc := range []struct {
		name, record, env string
		moves             bool
	}{
		{name: "the same", record: record, moves: false},
		{name: "another version of the tool wrote it", record: strings.Replace(record, "1.12.6", "1.13.0", 1), moves: false},
		{name: "another password", record: strings.Replace(record, "hunter2", "hunter3", 1), moves: false},
		{name: "a token in the environment", record: record, env: "TF_HTTP_PASSWORD=x", moves: false},
		{name: "an empty variable", record: record, env: "TF_HTTP_ADDRESS=", moves: false},
		{name: "another address", record: strings.Replace(record, "a/1", "a/2", 1), moves: true},
		{name: "another type", record: strings.Replace(record, `"http"`, `"s3"`, 1), moves: true},
		{name: "none", record: `{"version":3}`, moves: true},
		{name: "an address in the environment", record: record, env: "TF_HTTP_ADDRESS=https://a/2", moves: true},
		{name: "an endpoint in the environment", record: record, env: "AWS_ENDPOINT_URL_S3=https://a", moves: true},
		{name: "a database in the environment", record: record, env: "PGHOST=b", moves: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			st.writeFile(".terraform/terraform.tfstate", record)
			was, err := st.Binder.HashInputs(api.Binding{Salt: "s"})
			if err != nil {
				t.Fatal(err)
			}
			st.writeFile(".terraform/terraform.tfstate", tc.record)
			st.Env.Export(tc.env)
			now, err := st.Binder.HashInputs(api.Binding{Salt: "s"})
			if err != nil {
				t.Fatal(err)
			}
			if moves := was.Backend != now.Backend; moves != tc.moves {
				t.Errorf("moves: %t, want %t", moves, tc.moves)
			}
		})
	}
}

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
