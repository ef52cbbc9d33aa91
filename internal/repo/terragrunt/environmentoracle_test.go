//go:build integration && e2e

package terragrunt_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// recordingTool stands in for the tool. It writes down what a plan of app gets: the module, the inputs and the login.
const recordingTool = `#!/bin/sh
case $1 in
-version | --version | version) echo 'OpenTofu v1.11.5' ;;
output) echo '{"id": {"sensitive": false, "type": "string", "value": "real"}}' ;;
show) echo '{}' ;;
plan) [ -z "$TF_VAR_id" ] || { cat main.tf; env | grep '^TF_VAR_\|^LOGIN=' | sort; } >"$HOME/planned" ;;
esac
`

var environmentFiles = fstest.MapFS{
	"tool":                {Data: []byte(recordingTool), Mode: 0o755},
	"login":               {Data: []byte("#!/bin/sh\necho '{\"envs\": {\"LOGIN\": \"yes\"}}'\n"), Mode: 0o755},
	"clone/app/main.tf":   {Data: []byte("# from the clone\n")},
	"net/main.tf":         {},
	"net/terragrunt.hcl":  {},
	"modules/app/main.tf": {Data: []byte("# from the repository\n")},
	"app/terragrunt.hcl": {Data: []byte(`
feature "size" { default = "small" }
dependency "net" { config_path = "../net" }
terraform {
  source = "${get_env("TG_SOURCE_MAP", get_env("TERRAGRUNT_SOURCE_MAP", "")) == "" ? "../modules" : "git::https://127.0.0.1:9/catalog.git"}//app"
}
inputs = { id = dependency.net.outputs.id, size = feature.size.value, own = get_env("TG_NAME_OF_THE_USER", "") }
`)},
}

// TestVariablesAgainstTerragrunt requires that a unit which runs alone, in the environment that Assize leaves, gives
// the tool the same module and inputs as in terragrunt run --all.
func TestVariablesAgainstTerragrunt(t *testing.T) {
	program := tooltest.Path(t, "e2e/terragrunt-1.0")
	help, err := exec.Command(program, "run", "--help").Output()
	if err != nil {
		t.Fatal(err)
	}
	rows := slices.Concat(passedVariables, droppedVariables)
	for _, match := range regexp.MustCompile(`\$(TG_\w+)`).FindAllSubmatch(help, -1) {
		isNamed := func(row string) bool { return strings.HasPrefix(row+"=", string(match[1])+"=") }
		if !slices.ContainsFunc(slices.Concat(rows, refusedVariables), isNamed) {
			t.Errorf("%s has no row", match[1])
		}
	}

	rows = slices.DeleteFunc(rows, func(row string) bool { return !strings.Contains(row, "=") })
	for group := range slices.Chunk(rows, 8) { // a run for each variable would take a minute
		name, _, _ := strings.Cut(group[0], "=")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if alone, all := recordPlan(t, program, group, false), recordPlan(t, program, group, true); alone != all {
				t.Errorf("with %s, the unit alone gets\n%s\nbut with --all\n%s", group, alone, all)
			}
		})
	}
}

// recordPlan plans the unit app with some variables, and returns what [recordingTool] has written down.
func recordPlan(t *testing.T, program string, rows []string, all bool) string {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = os.CopyFS(root, environmentFiles)
	}
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "run", "--all", "--non-interactive", "--tf-path", root+"/tool", "--", "plan")
	cmd.Dir, cmd.Env = root, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + root}
	for _, row := range rows {
		cmd.Env = append(cmd.Env, expandRow(row, root))
	}
	if !all {
		u, err := terragrunt.Load(environmentFiles, "app", terragrunt.Options{})
		if err == nil {
			cmd.Env, err = u.FilterEnvironment(root, cmd.Env)
		}
		if err != nil {
			t.Fatal(err)
		}
		cmd.Dir, cmd.Args = filepath.Join(root, "app"), slices.Delete(cmd.Args, 2, 3)
	}
	out, err := cmd.CombinedOutput()
	planned, _ := os.ReadFile(filepath.Join(root, "planned"))
	if err != nil || !strings.Contains(string(planned), "TF_VAR_id=real") {
		t.Fatalf("%s with %s: %v\n%s", cmd, rows, err, out)
	}
	return string(planned)
}
