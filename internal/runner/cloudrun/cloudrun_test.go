package cloudrun

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

func TestCloudRunVersion(t *testing.T) {
	t.Parallel()
	s := runnertest.NewDir(t, settings.Effective{Path: "."}, nil)
	file := filepath.Join(s.ToolDir(), "plan")
	if err := os.WriteFile(file, []byte(`{"remote_plan_format":1,"run_id":"run-1"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	choice := selection.Choice{Reason: ".opentofu-version", Candidates: []selection.Candidate{{Tool: "tofu",
		Requirements: []selection.Requirement{{Text: "1.9.1", Source: ".opentofu-version", Kind: selection.FromVersionFile}}}}}
	for output, want := range map[string]string{
		"OpenTofu v1.9.1\non linux_amd64\n":  "",
		"OpenTofu v1.12.6\non linux_amd64\n": "assize stack set app --tool-version '1.9.1'",
		"Terraform v1.9.1\non linux_amd64\n": "assize stack set app --tool tofu --tool-version '1.9.1'",
		"OpenTofu v1.12.6\non linux_amd64\nUsing tofu 1.12.6: version 1.12.6 from the stack's settings, which overrides .opentofu-version\n": "",
	} {
		err := CheckTool(s, choice, file, "Waiting for the plan to start...\n\n"+output, "app")
		if (err == nil) != (want == "") || (err != nil && !strings.HasSuffix(problem.Hint(err), want)) {
			t.Errorf("%q: got %v, want the hint %q", output, err, want)
		}
	}
}
