//go:build integration

package runner_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
)

// The stack's workspace is selected after init. With a backend_config, a previously selected
// workspace is reset.
func TestWorkspace(t *testing.T) {
	t.Parallel()
	const config = `
terraform {
  backend "local" {}
}
resource "terraform_data" "x" { input = terraform.workspace }
`
	for _, tc := range []struct {
		name    string
		s       settings.Effective
		environ string
		want    string
	}{
		{
			name:    "it is selected, whatever TF_WORKSPACE says",
			s:       settings.Effective{Instance: "blue", Workspace: "blue"},
			environ: "TF_WORKSPACE=green",
			want:    "blue",
		},
		{name: "an ad hoc key", s: settings.Effective{Instance: "mine", Workspace: "mine"}, want: "mine"},
		{
			name: "an instance with another workspace",
			s:    settings.Effective{Instance: "prod", Workspace: "blue", BackendConfig: []string{"path=x.tfstate"}},
			want: "blue",
		},
		{
			name:    "none with a backend_config",
			s:       settings.Effective{BackendConfig: []string{"path=x.tfstate"}},
			environ: "TF_WORKSPACE=default",
			want:    "default",
		},
		{name: "none without", s: settings.Effective{}, environ: "TF_WORKSPACE=green", want: "green"},
		{
			name: "env says it",
			s:    settings.Effective{BackendConfig: []string{"path=x.tfstate"}, Env: map[string]settings.PerMode{"TF_WORKSPACE": forEachMode("black")}},
			want: "black",
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			e := newCheckout(t, map[string]string{"s/main.tf": config})
			tc.s.Path = "s"
			if tc.s.Instance == "" { // left selected by an earlier command
				e.writeFile("s/.terraform/environment", "left")
			}
			was := e.openStack(settings.Plan, tc.s, tc.environ).planAndSave(runner.Options{}).Binding
			if was.Workspace != tc.want {
				t.Errorf("planned in %s, want %s", was.Workspace, tc.want)
			}
			if moved := e.openStack(settings.Apply, tc.s, tc.environ).applySaved(was); moved != nil {
				t.Fatalf("%+v", moved)
			}
			file, path := "terraform.tfstate", ""
			if len(tc.s.BackendConfig) > 0 {
				file = "x.tfstate"
			}
			path = "s/terraform.tfstate.d/" + tc.want + "/terraform.tfstate"
			if tc.want == "default" {
				path = "s/" + file
			}
			if state := e.readFile(path); !strings.Contains(state, `"`+tc.want+`"`) {
				t.Errorf("%s: %s", path, state)
			}
		})
	}
	e := newCheckout(t, map[string]string{"s/main.tf": config})
	s := settings.Effective{Path: "s", Workspace: "blue", Env: map[string]settings.PerMode{"TF_WORKSPACE": forEachMode("green")}}
	_, err := openWithTool(runner.Setup{Root: e.root, Settings: s, Mode: settings.Plan, Environ: e.environ})
	if want := `s: workspace is "blue", and env sets TF_WORKSPACE as well`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestBackendConfigWithAnotherWorkspace(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"x\" {}"})
	s := settings.Effective{Path: "s", BackendConfig: []string{"path=x.tfstate"}}
	was := e.openStack(settings.Plan, s).planAndSave(runner.Options{}).Binding
	e.writeFile("s/.terraform/environment", "prod")
	for environ, want := range map[string]string{"TF_WORKSPACE=green": `TF_WORKSPACE selects the workspace "green"`, "TF_WORKSPACE=": `the tool selects the workspace "prod"`} {
		if _, err := e.openStack(settings.Plan, s, environ).Plan(t.Context(), runner.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s: got %v, want %s", environ, err, want)
		}
	}
	if moved := e.openStack(settings.Apply, s).applySaved(was); moved != nil {
		t.Errorf("the earlier plan is refused: %+v", moved)
	}
	if got := e.readFile("s/.terraform/environment"); got != "prod" {
		t.Errorf("the selected workspace is now %q", got)
	}
}

// An apply does not recreate a workspace that was deleted after the plan.
func TestWorkspaceIsGone(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": `resource "terraform_data" "x" {}`})
	s := settings.Effective{Path: "s", Instance: "blue", Workspace: "blue"}
	e.openStack(settings.Plan, s).planAndSave(runner.Options{})
	if err := os.RemoveAll(e.pathOf("s/terraform.tfstate.d")); err != nil {
		t.Fatal(err)
	}
	st := e.openStack(settings.Apply, s)
	if err := st.Prepare(context.Background()); err == nil || err.Error() != "tofu workspace select ended with exit code 1" {
		t.Errorf("got %v", err)
	}
	if e.readFile("s/terraform.tfstate.d/blue/terraform.tfstate") != "absent" {
		t.Error("the workspace was created again")
	}
	e.openStack(settings.Plan, s).planAndSave(runner.Options{}) // a plan recreates it
}

// A user's TF_DATA_DIR is respected, with one directory per instance.
func TestDataDirOfTheUser(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	for _, tc := range []struct{ instance, variable, want string }{
		{instance: "", want: "s/.terraform"},
		{instance: "", variable: "TF_DATA_DIR=data", want: "s/data"},
		{instance: "prod", want: "s/.assize/instances/prod/terraform"},
		{instance: "prod", variable: "TF_DATA_DIR=data", want: "s/data/prod"},
		{instance: "prod", variable: "TF_DATA_DIR=" + e.pathOf("all"), want: "all/prod"},
	} {
		st := e.openStack(settings.Plan, settings.Effective{Path: "s", Instance: tc.instance}, tc.variable)
		if got := st.Session().DataDir(); got != e.pathOf(tc.want) {
			t.Errorf("%q with %q: %s", tc.instance, tc.variable, got)
		}
	}
}
