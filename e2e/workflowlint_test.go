//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/ci/workflow"
)

// lintWorkflow runs actionlint with shellcheck, and returns its findings.
func lintWorkflow(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "assize.yml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), installedPath(t, "../.bin/e2e/actionlint"), "-shellcheck", installedPath(t, "../.bin/e2e/shellcheck"), file).CombinedOutput()
	if err != nil {
		return err.Error() + "\n" + string(out)
	}
	return ""
}

func TestGeneratedWorkflowsPassLint(t *testing.T) {
	t.Parallel()
	one := []workflow.Environment{{Name: "production"}}
	three := []workflow.Environment{{Name: "dev", Unattended: true}, {Name: "staging", Previous: "dev"}, {Name: "production", Previous: "staging"}}
	release := workflow.Source{URL: "https://example.com/v1"}
	commit := workflow.Source{URL: "https://example.com/assize.git", Commit: strings.Repeat("a", 40)}
	clouds := workflow.Clouds{AWS: true, Azure: true, Google: true}

	for name, p := range map[string]workflow.Pipeline{
		"the smallest":      {Service: workflow.GitHub, Environments: one},
		"shared first":      {Service: workflow.GitHub, Environments: []workflow.Environment{{Name: "shared"}, {Name: "dev", Previous: "shared", Unattended: true}}},
		"a commit":          {Service: workflow.GitHub, Environments: one, Source: commit, Submodules: true},
		"everything":        {Service: workflow.GitHub, Environments: three, Source: release, Clouds: clouds, Terragrunt: "1.0.6", Drift: true, Submodules: true},
		"Enterprise Server": {Service: workflow.GitHubEnterpriseServer, Environments: three, Source: release, Clouds: clouds},
	} {
		p.Branches, p.Dir = []string{"main"}, "my infra"
		_, text, err := p.Render()
		if err != nil {
			t.Fatal(err)
		}
		if findings := lintWorkflow(t, string(text)); findings != "" {
			t.Errorf("%s: %s", name, findings)
		}
	}

	// actionlint passes if it cannot run shellcheck.
	if findings := lintWorkflow(t, "on: push\njobs: {a: {runs-on: ubuntu-latest, steps: [{run: echo $A}]}}\n"); !strings.Contains(findings, "SC2086") {
		t.Errorf("shellcheck has not run: %q", findings)
	}
}
