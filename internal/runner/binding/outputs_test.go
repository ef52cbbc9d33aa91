//go:build integration

package binding

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

func TestServerComparesOnlyUsedOutputs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	tofu, err := tooltest.Join("tofu")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(err)
	write := func(name, text string) { check(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)) }
	execute := func(args ...string) []byte {
		cmd := exec.Command(tofu, args...)
		cmd.Dir, cmd.Stderr = dir, t.Output()
		cmd.Env = append(os.Environ(), "TF_CLI_CONFIG_FILE="+os.DevNull)
		out, err := cmd.Output()
		check(err)
		return out
	}
	check(os.Mkdir(filepath.Join(dir, "m"), 0o700))
	write("main.tf", `module "m" { source = "./m" }`+"\n"+`output "o" { value = module.m.all.used }`)
	write("m/main.tf", "data \"terraform_remote_state\" \"up\" {\n  backend = \"local\"\n  config = { path = \"up.tfstate\" }\n}\n"+
		`output "all" { value = data.terraform_remote_state.up.outputs }`)
	execute("init")
	planWith := func(used, other string) *plan.Plan {
		write("up.tfstate", `{"version":4,"serial":1,"lineage":"l","outputs":{"used":{"type":"string","value":"`+used+`"},"other":{"type":"string","value":"`+other+`"}}}`)
		execute("plan", "-out=plan")
		p, err := plan.Decode(execute("show", "-json", "plan"))
		check(err)
		return p
	}
	reviewed := planWith("a", "a")
	sources, err := PlannedSources(filepath.Join(dir, "plan"))
	check(err)
	unused := UnusedOutputs(sources, reviewed.Raw)
	otherChanged := planWith("a", "b")
	if err := run.CompareStateReads(reviewed, otherChanged, unused); err != nil {
		t.Errorf("an unused output stops the apply: %v", err)
	}
	if run.CompareStateReads(reviewed, planWith("b", "a"), unused) == nil {
		t.Error("a used output changed unnoticed")
	}
	if run.CompareStateReads(reviewed, otherChanged, UnusedOutputs(nil, reviewed.Raw)) == nil {
		t.Error("without a readable plan file, every output must count")
	}
}
