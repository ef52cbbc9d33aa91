//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPipelineOnExpiredCredentials loses the states of a unit and of two instances that share a directory.
func TestPipelineOnExpiredCredentials(t *testing.T) {
	t.Parallel()
	s := newPipelineSite(t)
	s.setenv("ASSIZE_PLAN_KEY="+planKey, "ASSIZE_TERRAGRUNT_BIN="+installedPath(t, "../.bin/e2e/terragrunt-1.0"))
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.ServeFile(w, r, filepath.Join(s.dir, "states", r.URL.Path))
		} else if _, err := os.Stat(s.dir + "/expired"); err == nil {
			w.WriteHeader(http.StatusForbidden)
		} else if state, err := io.ReadAll(r.Body); err == nil {
			s.writeFile("states"+r.URL.Path, string(state))
		}
	}))
	defer backend.Close()
	job := func(succeeds bool, want string, args ...string) {
		t.Helper()
		args = append(args, "-C", s.cloneBranch("main"), "--branch", "main", "--out", "out-"+fmt.Sprint(args[0] == "recover"))
		out, err := s.newCommand(t.Context(), *assize, append([]string{"ci"}, args...)...).CombinedOutput()
		if (err == nil) != succeeds || !strings.Contains(string(out), want) {
			t.Fatalf("%v: want %q and success %t, got %v:\n%s", args, want, succeeds, err, out)
		}
	}

	const base = "terraform {\n  backend \"http\" {%s}\n}\nresource \"terraform_data\" \"a\" {}\n"
	s.project.Commit("main", map[string]string{
		"assize.yaml":         "tool: tofu\nterragrunt: {enabled: true}\n",
		"app/main.tf":         fmt.Sprintf(base, ""),
		"app/.assize.yaml":    "instances: [a, b]\nbackend_config: ['address=" + backend.URL + "/{{ .Instance }}']\n",
		"unit/main.tf":        fmt.Sprintf(base, `address = "`+backend.URL+`/unit"`),
		"unit/terragrunt.hcl": "inputs = {}\n",
	})
	job(true, "3 planned", "plan")
	job(true, "3 applied", "apply")

	const database = `resource "terraform_data" "database" {}`
	s.project.Commit("main", map[string]string{"app/db.tf": database, "unit/db.tf": database})
	job(true, "3 planned", "plan")
	expired := s.writeFile("expired", "")
	job(false, "assize ci recover unit --branch main", "apply", "--parallel=1")
	job(false, "was not restored", "recover", "unit")
	s.check(os.Remove(expired))
	job(false, "3 refused", "plan")

	job(false, "another instance", "recover", "app:b") // it never started
	job(true, "Discarded", "recover", "app:b", "--discard")
	job(true, "contains secrets", "recover", "app:a", "--export", "exported")
	s.run("/bin/sh", "-c", "grep -q database exported/*")
	job(true, "Restored", "recover", "app:a")
	s.run("/bin/sh", "-ec", `cd "$0"; git mv unit renamed; git -c user.name=a -c user.email=a@example.com commit -m Rename; git push`, s.cloneBranch("main"))
	job(false, "assize ci recover unit", "plan")
	job(true, "Restored", "recover", "unit")
	job(true, "1 planned; 1 to create\n", "plan")
	if refs := s.project.RunGit("for-each-ref", "refs/assize/unsaved"); refs != "" {
		t.Errorf("these states remain on origin:\n%s", refs)
	}
}
