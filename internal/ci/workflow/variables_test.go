package workflow

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// TestPlainVariables runs the step of each pipeline that exports them.
func TestPlainVariables(t *testing.T) {
	steps := map[string]*regexp.Regexp{
		GitHub: regexp.MustCompile(`(?s)\$\{\{ vars.EU_DEV_VARIABLES \}\}.*?if: env.ASSIZE_PLAIN_VARIABLES\s+run: \|(.*?<<<"\$ASSIZE_PLAIN_VARIABLES")`),
		GitLab: regexp.MustCompile(`(?s)(name=\$\{LOGIN_PREFIX.*?<<<"\$ASSIZE_PLAIN_VARIABLES")`),
	}
	source := map[string]string{GitHub: "ASSIZE_PLAIN_VARIABLES", GitLab: "EU_DEV_VARIABLES"}
	for service, step := range steps {
		_, text, err := Pipeline{Service: service, Branches: []string{"main"}, Environments: []Environment{{Name: "eu-dev"}}}.Render()
		script := step.FindSubmatch(text)
		if err != nil || script == nil {
			t.Fatalf("%s: no step in %s: %v", service, text, err)
		}
		for lines, want := range map[string]string{
			"":                                    "",
			"# note\r\n\r\nTF_VAR_a=b=$(c) *\r\n": "TF_VAR_a=b=$(c) *\n",
			"TF_VAR_a b":                          "A line of the plain variables is not NAME=VALUE: TF_VAR_a b\n",
		} {
			cmd := exec.Command("bash", "-ec", string(script[1])+"\n"+`touch "$GITHUB_ENV"; env | grep ^TF_VAR_a= | grep -v $'\r' || cat "$GITHUB_ENV"`)
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GITHUB_ENV=" + filepath.Join(t.TempDir(), "env"), "LOGIN_PREFIX=EU_DEV_APPLY_", source[service] + "=" + lines}
			if got, err := cmd.CombinedOutput(); string(got) != want || (err != nil) != (lines == "TF_VAR_a b") {
				t.Errorf("%s with %q: got %q, %v; want %q", service, lines, got, err, want)
			}
		}
	}
}
