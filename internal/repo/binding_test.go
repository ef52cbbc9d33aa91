package repo_test

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo"
)

func TestPatternProblems(t *testing.T) {
	t.Parallel()
	stack := &fstest.MapFile{Data: []byte("terraform {\n  backend \"local\" {}\n}\n")}
	files := fstest.MapFS{
		"infra/dev/main.tf": stack, "infra/dev/nested/main.tf": stack, "infra/prod/db/main.tf": stack, "infra/prod/web/main.tf": stack,
		"infra/prod/shared.tf":           {Data: []byte(`variable "region" {}`)},
		"outputs/main.tf":                {Data: []byte(`output "a" { value = 1 }`)},
		"docs/a.md":                      {},
		".terraform/modules/net/main.tf": stack,
	}
	for patterns, want := range map[string]string{
		`infra/dev, "infra/**", "**/db", "infra/*/db", "{infra,other}/dev", "infra/*/**", outputs`: "",
		`infra/prod, "infra/prod/*"`: "",
		`infra/prod`:                 `such as infra/prod/db; write "infra/prod/**"`,
		`infra/prod, infra/prod/db`:  `such as infra/prod/web; write "infra/prod/**"`,
		`"**/prod"`:                  `write "**/prod/**"`,
		`"*/p{rod,rd}"`:              `write "*/p{rod,rd}/**"`,
		`.`:                          `write "**"`,
		`"infra/*"`:                  `matches a folder above infra/prod/db but not that stack`,
		`infra/prdo`:                 "matches no stack",
		`docs`:                       "matches no stack",
		`"**/net"`:                   "matches no stack",
		`"infra/*/db/*"`:             "matches no stack",
		`infra/dev/main.tf`:          "matches no stack",
		`"infra/dev:eu"`:             `write "infra/dev"`,
		`"infra/prod:eu"`:            `write "infra/prod/**"`,
		`"infra/dev:eu", "infra/**"`: "matches no stack",
		`"!infra/dev", "infra/**"`:   "excludes none",
	} {
		root := t.TempDir()
		files["assize.yaml"] = &fstest.MapFile{Data: []byte("policies: [{path: p.json, stacks: [" + patterns + "]}]")}
		if err := os.CopyFS(root, files); err != nil {
			t.Fatal(err)
		}
		r, err := repo.Open(t.Context(), root)
		if err != nil {
			t.Fatal(err)
		}
		// A command for one stack, which does not scan, must agree with the whole repository.
		for _, got := range [][]repo.PatternProblem{r.PatternProblems(), r.Config.PatternProblems("infra/prod/db")} {
			if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].String(), want)) {
				t.Errorf("%s: got %q, want %q", patterns, got, want)
			}
		}
		if (r.PatternErr != nil) != strings.Contains(want, "write") {
			t.Errorf("%s: error %v", patterns, r.PatternErr)
		}
	}
}
