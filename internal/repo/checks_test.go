package repo_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo"
)

func TestPatternOnAParentModule(t *testing.T) {
	t.Parallel()
	const backend = "terraform {\n  backend \"local\" {}\n}\n"
	const check, policy, exception = "checks: [{name: a, command: x, stacks: [%q]}]", "policies: [{path: p.yaml, stacks: [%q]}]", "exceptions: e.yaml # %s"
	for _, tc := range []struct{ settings, pattern, want string }{
		{check, "app", `write "app/**"`},
		{policy, "app", `write "app/**"`},
		{exception, "app", `write "app/**"`},
		{check, "app:eu", `write "app/**:eu"`},
		{check, "app/prod:us", "matches no instance"},
		{check, "app/**:eu", "[] <nil>"},
		{policy, "app/**", "[] <nil>"},
		{exception, "app/prod", "[] <nil>"},
	} {
		root := t.TempDir()
		err := os.CopyFS(root, fstest.MapFS{
			"assize.yaml":           {Data: fmt.Appendf(nil, tc.settings, tc.pattern)},
			"e.yaml":                {Data: fmt.Appendf(nil, "[{rule: r, address: a, reason: r, owner: o, expires: 2099-01-01, stacks: [%q]}]", tc.pattern)},
			"app/prod/.assize.yaml": {Data: []byte("instances: {eu: {workspace: eu}}")},
			"app/main.tf":           {Data: []byte(`resource "terraform_data" "x" {}`)},
			"app/prod/main.tf":      {Data: []byte(backend + `module "app" { source = "../" }`)},
		})
		if err != nil {
			t.Fatal(err)
		}
		r, err := repo.Open(t.Context(), root)
		if err != nil {
			t.Fatal(err)
		}
		for _, problems := range [][]repo.PatternProblem{r.PatternProblems(nil), r.Config.PatternProblems("app/prod")} {
			if warnings, err := repo.CheckPatterns(problems); !strings.Contains(fmt.Sprint(warnings, err), tc.want) {
				t.Errorf("%v: got %q and %v", tc, warnings, err)
			}
		}
	}
}
