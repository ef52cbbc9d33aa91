//go:build integration

package runner_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/tofu"
)

// toolDigests saves each plan and apply from reading the tool again.
var toolDigests tofu.Digests

// A checkout is a repository that uses the real tool.
type checkout struct {
	t       *testing.T
	root    string
	environ []string
}

func newCheckout(t *testing.T, files map[string]string) *checkout {
	t.Helper()
	bin, err := tooltest.Dir()
	if err != nil {
		t.Fatal(err)
	}
	e := &checkout{t: t, root: t.TempDir(), environ: []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "CHECKPOINT_DISABLE=1", "TF_PLUGIN_CACHE_DIR=" + t.TempDir(),
		"GOGC=400", "TF_DISABLE_PLUGIN_TLS=1",
		"ASSIZE_TOFU_BIN=" + filepath.Join(bin, "tofu"), "TF_CLI_CONFIG_FILE=" + filepath.Join(bin, "tofurc"),
	}}
	for name, text := range files {
		e.writeFile(name, text)
	}
	return e
}

func (e *checkout) pathOf(name string) string { return filepath.Join(e.root, name) }

func (e *checkout) writeFile(name, text string) {
	e.t.Helper()
	if err := os.MkdirAll(filepath.Dir(e.pathOf(name)), 0o700); err != nil {
		e.t.Fatal(err)
	}
	if err := os.WriteFile(e.pathOf(name), []byte(text), 0o600); err != nil {
		e.t.Fatal(err)
	}
}

// readFile returns a file's content, or "absent".
func (e *checkout) readFile(name string) string {
	data, err := os.ReadFile(e.pathOf(name))
	if err != nil {
		return "absent"
	}
	return string(data)
}

// An opened is a stack and its output.
type opened struct {
	*runner.Stack
	t      *testing.T
	output *bytes.Buffer
}

func (e *checkout) openStack(mode settings.Mode, s settings.Effective, environ ...string) *opened {
	e.t.Helper()
	st, err := openWithTool(runner.Setup{Root: e.root, Settings: s, Mode: mode, Environ: slices.Concat(e.environ, environ)})
	if err != nil {
		e.t.Fatal(err)
	}
	o := &opened{Stack: st, t: e.t, output: &bytes.Buffer{}}
	st.Console.Out, st.Console.Err, st.Console.Plain = o.output, o.output, true
	return o
}

func (o *opened) planAndSave(options runner.Options) *runner.Planned {
	o.t.Helper()
	p, err := o.Plan(context.Background(), options)
	if err != nil {
		o.t.Fatalf("%v\n%s", err, o.output)
	}
	o.t.Cleanup(p.Close)
	if err := o.Save(p, "", []byte("warrant")); err != nil {
		o.t.Fatal(err)
	}
	return p
}

// applySaved applies the saved plan, and returns the inputs that changed since was.
func (o *opened) applySaved(was api.Binding) []problem.Notice {
	o.t.Helper()
	ctx := context.Background()
	saved, err := o.Take("")
	if err != nil {
		o.t.Fatal(err)
	}
	defer saved.Close()
	if err := o.RestoreVariables(was, saved.Variables()); err != nil {
		o.t.Fatal(err)
	}
	now, err := o.Binder.HashInputs(api.Binding{Plan: saved.Digest, Mode: was.Mode, Salt: was.Salt, VarFiles: was.VarFiles, Values: was.Values, Flags: was.Flags, Address: was.Address})
	if err != nil {
		o.t.Fatal(err)
	}
	if early := gate.CompareWithoutTool(was, now); gate.Unsafe(early) {
		return early
	}
	if err := o.Prepare(ctx); err != nil {
		o.t.Fatalf("%v\n%s", err, o.output)
	}
	if now, err = o.Observe(ctx, now); err != nil {
		o.t.Fatal(err)
	}
	if moved := gate.Compare(was, now); len(moved) > 0 {
		return moved
	}
	if _, err := o.Read(ctx, saved, was); err != nil {
		o.t.Fatalf("%v\n%s", err, o.output)
	}
	if _, err := o.Apply(ctx, saved, allowDecision(o.t, was)); err != nil {
		o.t.Fatalf("%v\n%s", err, o.output)
	}
	return nil
}

func stringPointer(s string) *string { return &s }

func forEachMode(s string) settings.PerMode {
	return settings.PerMode{Plan: stringPointer(s), Apply: stringPointer(s), Drift: stringPointer(s)}
}

const network = `
terraform {
  backend "local" {}
}
variable "zone" { type = string }
variable "size" { type = number }
resource "terraform_data" "net" { input = "${terraform.workspace} ${var.zone} ${var.size}" }
output "net" { value = terraform_data.net.input }
`

func instanceSettings(name string) settings.Effective {
	return settings.Effective{
		Path: "infra/network", Instance: name,
		BackendConfig: []string{"infra/state.tfbackend", "path=" + name + ".tfstate"},
		VarFiles:      []string{"../common.tfvars", name + ".tfvars"},
		Env:           map[string]settings.PerMode{"TF_VAR_size": forEachMode("3")},
	}
}

// Instances run the same code with their own state object, var files and environment. Two of them
// share one checkout and run concurrently, and a later var file wins.
func TestInstancesOfOneDirectory(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{
		"infra/state.tfbackend":          `workspace_dir = "spaces"` + "\n" + `path = "wrong.tfstate"`,
		"infra/network/main.tf":          network,
		"infra/common.tfvars":            `zone = "common"`,
		"infra/network/prod.tfvars":      `zone = "p"`,
		"infra/network/staging.tfvars":   `zone = "s"`,
		"infra/network/review.tfvars":    `zone = "r"`,
		".assize/hooks/README":           "hooks",
		"infra/network/terraform.tfvars": "",
	})
	names := []string{"prod", "staging", "review"}
	stacks, bindings := make([]*opened, len(names)), make([]api.Binding, len(names))
	for i, name := range names {
		stacks[i] = e.openStack(settings.Plan, instanceSettings(name))
		if want := ".assize/instances/" + name + "/plan.tfplan"; stacks[i].Plans.DefaultFile() != want {
			t.Errorf("it is saved in %s, want %s", stacks[i].Plans.DefaultFile(), want)
		}
	}
	var wg sync.WaitGroup
	for i := range names {
		wg.Go(func() { bindings[i] = stacks[i].planAndSave(runner.Options{}).Binding })
	}
	wg.Wait()
	for i, name := range names {
		if moved := e.openStack(settings.Apply, instanceSettings(name)).applySaved(bindings[i]); moved != nil {
			t.Errorf("%s: %+v", name, moved)
		}
		if diff := cmp.Diff([]string{"../common.tfvars", name + ".tfvars"}, bindings[i].VarFiles); diff != "" {
			t.Error(diff)
		}
		state := e.readFile("infra/network/" + name + ".tfstate")
		if want := fmt.Sprintf("default %c 3", name[0]); !strings.Contains(state, want) {
			t.Errorf("the state of %s does not hold %q: %s", name, want, state)
		}
		if e.readFile("infra/network/.assize/instances/"+name+"/terraform/terraform.tfstate") == "absent" {
			t.Errorf("%s has no data directory of its own", name)
		}
	}
	if _, err := os.Stat(e.pathOf("infra/network/.terraform")); err == nil {
		t.Error("instances share .terraform")
	}
}

// When a saved plan is applied, only ephemeral variables take the apply value of env. The
// comparison uses the plan values.
func TestValuesOfModes(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": `
variable "role" { type = string }
variable "session" {
  type      = string
  ephemeral = true
}
resource "terraform_data" "x" {
  input = var.role
  provisioner "local-exec" {
    command     = "echo $ROLE $SESSION > seen"
    environment = { SESSION = var.session }
  }
}
`})
	s := settings.Effective{Path: "s", Env: map[string]settings.PerMode{
		"TF_VAR_role":    {Plan: stringPointer("reader"), Apply: stringPointer("deployer")},
		"TF_VAR_session": {Plan: stringPointer("one"), Apply: stringPointer("two")},
		"ROLE":           {Plan: stringPointer("r"), Apply: stringPointer("d")},
		"AWS_PROFILE":    {Plan: stringPointer("reading"), Apply: stringPointer("deploying")},
	}}
	was := e.openStack(settings.Plan, s).planAndSave(runner.Options{}).Binding
	if moved := e.openStack(settings.Apply, s).applySaved(was); moved != nil {
		t.Fatalf("inputs have changed: %+v", moved)
	}
	if state := e.readFile("s/terraform.tfstate"); !strings.Contains(state, "reader") || strings.Contains(state, "deployer") {
		t.Errorf("the plan's value is not frozen: %s", state)
	}
	if got := e.readFile("s/seen"); got != "d two\n" {
		t.Errorf("the apply ran with %q", got)
	}
	// Of the command's own environment, what the stack does not use is not compared.
	for _, variable := range []string{"AWS_REGION=elsewhere", "TF_VAR_other=1"} {
		was = e.openStack(settings.Plan, s).planAndSave(runner.Options{}).Binding
		if moved := e.openStack(settings.Apply, s, variable).applySaved(was); len(moved) > 0 {
			t.Errorf("%s: %+v", variable, moved)
		}
	}
}

// The replan inside an apply uses the apply values. Such a plan is applied with them, even by
// another process, because its warrant records which mode's values it used
// (docs/concepts/warrant.md#bound-inputs).
func TestReplanDuringApply(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": `
variable "role" { type = string }
resource "terraform_data" "x" { input = var.role }
`})
	s := settings.Effective{Path: "s", Env: map[string]settings.PerMode{"TF_VAR_role": {Plan: stringPointer("reader"), Apply: stringPointer("deployer")}}}
	was := e.openStack(settings.Apply, s).planAndSave(runner.Options{}).Binding
	if moved := e.openStack(settings.Apply, s).applySaved(was); moved != nil {
		t.Fatalf("%+v", moved)
	}
	if state := e.readFile("s/terraform.tfstate"); !strings.Contains(state, "deployer") {
		t.Error(state)
	}
}

// A warrant is bound to the settings that it was made with, in every mode.
func TestSettingsAreBound(t *testing.T) {
	t.Parallel()
	base := func() settings.Effective {
		return settings.Effective{Path: "s", Env: map[string]settings.PerMode{"ROLE": {Plan: stringPointer("a"), Apply: stringPointer("b")}}, VarFiles: []string{"x.tfvars"}}
	}
	e := newCheckout(t, map[string]string{"s/main.tf": "", "s/x.tfvars": ""})
	was := e.openStack(settings.Plan, base()).planAndSave(runner.Options{}).Binding
	for name, change := range map[string]func(*settings.Effective){
		"env of apply": func(s *settings.Effective) {
			s.Env["ROLE"] = settings.PerMode{Plan: stringPointer("a"), Apply: stringPointer("c")}
		},
		"env of drift": func(s *settings.Effective) {
			s.Env["ROLE"] = settings.PerMode{Plan: stringPointer("a"), Apply: stringPointer("b"), Drift: stringPointer("d")}
		},
		"var_files":      func(s *settings.Effective) { s.VarFiles = nil },
		"backend_config": func(s *settings.Effective) { s.BackendConfig = []string{"path=other"} },
		"workspace":      func(s *settings.Effective) { s.Workspace = "blue" },
	} {
		s := base()
		change(&s)
		moved := e.openStack(settings.Apply, s).applySaved(was)
		if len(moved) == 0 || moved[0].What != "settings" {
			t.Errorf("%s: %+v", name, moved)
		}
	}
	if moved := e.openStack(settings.Apply, base()).applySaved(was); moved != nil {
		t.Errorf("no input has changed, but got %+v", moved)
	}
}

// Each var file must exist, and the error names it.
func TestMissingVarFiles(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	for want, s := range map[string]settings.Effective{
		"s:prod: the var file gone.tfvars does not exist":                   {Path: "s", Instance: "prod", VarFiles: []string{"gone.tfvars"}},
		"s: the file infra/gone.tfbackend of backend_config does not exist": {Path: "s", BackendConfig: []string{"infra/gone.tfbackend"}},
	} {
		_, err := e.openStack(settings.Plan, s).Plan(context.Background(), runner.Options{})
		if err == nil || err.Error() != want || problem.Hint(err) == "" {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	_, err := openWithTool(runner.Setup{Root: e.root, Settings: settings.Effective{Path: "gone"}, Environ: e.environ})
	if problem.Code(err) != api.NotFound {
		t.Errorf("got %v", err)
	}
}

// Configured and command-line variables with secret-like names are never printed, in any mode.
func TestConfiguredSecretsAreHidden(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": `
variable "api_token" { type = string }
variable "db_password" { type = string }
output "both" { value = "${var.api_token} ${var.db_password}" }
`})
	s := settings.Effective{Path: "s", Env: map[string]settings.PerMode{"TF_VAR_api_token": {Plan: stringPointer("canary-plan"), Apply: stringPointer("canary-apply")}}}
	st := e.openStack(settings.Plan, s)
	st.Variables.Override([]string{"-var=db_password=canary-var"})
	st.planAndSave(runner.Options{})
	if output := st.output.String(); strings.Contains(output, "canary") || !strings.Contains(output, "both") {
		t.Error(output)
	}
	var clean bytes.Buffer
	w := st.Session().Secrets().Writer(&clean)
	fmt.Fprint(w, "canary-apply")
	w.Close()
	if strings.Contains(clean.String(), "canary") {
		t.Error("a secret of another mode is shown")
	}
}

func TestToolVersionIsEnforced(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	_, err := openWithTool(runner.Setup{Root: e.root, Settings: settings.Effective{Path: "s", Tool: "tofu", ToolVersion: "1.0.0"}, Mode: settings.Plan, Environ: e.environ})
	if err == nil || !strings.Contains(err.Error(), "and tool_version asks for 1.0.0") || problem.Hint(err) == "" {
		t.Errorf("got %v", err)
	}
}

// listUnignoredFiles lists what git would add.
func (e *checkout) listUnignoredFiles() []string {
	e.t.Helper()
	for _, args := range [][]string{{"init", "-q"}, {"add", "."}, {"ls-files"}} {
		cmd := exec.Command("git", args...)
		cmd.Dir = e.root
		out, err := cmd.Output()
		if err != nil {
			e.t.Fatal(args, err)
		}
		if args[0] == "ls-files" {
			return strings.Split(strings.TrimSpace(string(out)), "\n")
		}
	}
	return nil
}

// TestOwnSecretsAreNotInherited checks that Assize's secrets reach neither the tool, providers nor
// hooks.
func TestOwnSecretsAreNotInherited(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	st := e.openStack(settings.Plan, settings.Effective{Path: "s"}, "ASSIZE_API_KEY=hunter2", "ASSIZE_ARTIFACT_KEY=hunter2", "OTHER=kept")
	for name, want := range map[string]string{"ASSIZE_API_KEY": "", "ASSIZE_ARTIFACT_KEY": "", "OTHER": "kept"} {
		if got := st.Session().Tool().Getenv(name); got != want {
			t.Errorf("%s is %q", name, got)
		}
	}
}

// openWithTool opens a stack in its directory, with its tool.
func openWithTool(o runner.Setup) (*runner.Stack, error) {
	o.Digests = &toolDigests
	s, err := runner.Open(o)
	if err != nil {
		return nil, err
	}
	return s, s.ResolveTool(context.Background())
}
