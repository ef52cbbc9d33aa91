package runner_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

// Only a cloud backend may change the selected workspace during init.
func TestInitSelectsAnotherWorkspace(t *testing.T) {
	t.Parallel()
	for backend, refused := range map[string]bool{"s3": true, "cloud": false} {
		st := newStage(t, map[string]tofutest.Fault{"init": {Files: map[string]string{
			".terraform/environment":       "other",
			".terraform/terraform.tfstate": `{"backend": {"type": "` + backend + `"}}`,
		}}})
		st.writeFile(".terraform/environment", "prod")

		p, err := st.Plan(t.Context(), runner.Options{})
		if err == nil {
			p.Close()
		}
		if refused != (err != nil) || (refused && !strings.Contains(err.Error(), `uses the workspace "other", but the stack's is "prod"`)) {
			t.Errorf("%s: got %v", backend, err)
		}
	}
}
