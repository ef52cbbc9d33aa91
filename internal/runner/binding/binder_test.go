package binding

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/inputs"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

func TestBoundInputs(t *testing.T) {
	for _, tc := range []struct {
		edited, text string
		stale        bool
	}{
		{edited: "app/more.tf", text: "locals {}", stale: true},
		{edited: "app/motd.txt", text: "goodbye", stale: true},
		{edited: "app/terraform.tfvars", text: `size = "small"`, stale: true},
		{edited: "tofu", text: "another program", stale: true},
		{edited: "app/terraform.tfvars", text: `size = "large" # as before`, stale: false},
		{edited: "app/README.md", text: "notes", stale: false},
	} {
		work := runnertest.NewDir(t, settings.Effective{Path: "app"}, map[string]string{
			"tofu":                 "a program",
			"app/main.tf":          "variable \"size\" {}\nlocals { motd = file(\"motd.txt\") }",
			"app/motd.txt":         "hello",
			"app/terraform.tfvars": `size = "large"`,
		})
		runnertest.Derive(work, func(s tofu.Session) tofu.Session {
			return s.WithTool(tofu.Tool{Name: "tofu", Path: filepath.Join(work.Root, "tofu"), Env: []string{}})
		})
		env := toolenv.WithoutSettings(work, []string{})
		binder := New(work, env, Sources{Variables: variables.New(work, env, nil), Passed: inputs.New(work, env, nil, nil), Unit: unit.None{}})
		before, err := binder.HashInputs(binder.Origin(plan.Flags{}, "", api.Provenance{}))
		if err != nil {
			t.Fatal(err)
		}
		before.Plan = "the digest of a plan file"
		before.Tool.Version = "1.12.6"
		planned := Result{Plan: &plan.Plan{}, Binding: before}
		if err := binder.Complete(&planned, time.Now()); err != nil {
			t.Fatal(err)
		}

		runnertest.WriteFiles(t, work, map[string]string{tc.edited: tc.text})
		now, err := binder.HashInputs(planned.Binding)
		now.Tool.Version = before.Tool.Version // only running the tool would tell
		if refusals := gate.Compare(planned.Binding, now); err != nil || (len(refusals) > 0) != tc.stale {
			t.Errorf("%s with %q: got %v and %v", tc.edited, tc.text, refusals, err)
		}
	}
}
