package repo_test

import (
	"os"
	"os/exec"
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
		`"infra/dev:eu", "infra/**"`: "policies take directories",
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
		for _, got := range [][]repo.PatternProblem{r.PatternProblems(nil), r.Config.PatternProblems("infra/prod/db")} {
			if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].String(), want)) {
				t.Errorf("%s: got %q, want %q", patterns, got, want)
			}
		}
		isError := strings.Contains(want, "write") || want == "matches no stack"
		if (r.PatternErr != nil) != isError {
			t.Errorf("%s: error %v", patterns, r.PatternErr)
		}
	}
}

func TestMandatoryPatternMustMatch(t *testing.T) {
	t.Parallel()
	const setUp = `
stack() { mkdir -p "$1"; printf 'terraform {\n  backend "local" {}\n}\n' >"$1/main.tf"; }
save() { git add -A; git -c user.name=a -c user.email=a@example.test commit -qm change; }
git init -q -b main; stack dev; stack prod/db; echo 'instances: {eu: {workspace: eu}}' >prod/db/.assize.yaml; save
`
	const policy, branch = "policies: [{path: p.json, stacks: [dev, 'prod/**']}]\n", "branches: {live: ['prod/**']}\n"
	const instance, rename = "checks: [{name: a, command: x, stacks: ['prod/*:eu']}]\n", "mv prod production"
	for _, tc := range []struct {
		name, settings, change string
		refused                bool
	}{
		{name: "it matches", settings: policy + instance},
		{name: "a renamed folder", settings: policy, change: rename, refused: true},
		{name: "a leftover file", settings: policy, change: rename + "; mkdir -p prod/db; touch prod/db/README.md", refused: true},
		{name: "a soft-mandatory policy", settings: "policies: [{path: p.json, stacks: [gone], enforcement: soft_mandatory}]", refused: true},
		{name: "an advisory policy", settings: "policies: [{path: p.json, stacks: [gone], enforcement: advisory}]"},
		{name: "an advisory check", settings: "checks: [{name: a, command: x, stacks: [gone], enforcement: advisory}]"},
		{name: "a check's folder", settings: instance, change: rename, refused: true},
		{name: "a renamed instance", settings: instance, change: "echo 'instances: {us: {workspace: eu}}' >prod/db/.assize.yaml", refused: true},
		{name: "a workspace", settings: instance, change: "rm prod/db/.assize.yaml"},
		{name: "a syntax error", settings: policy, change: "echo 'locals {' >prod/db/main.tf"},
		{name: "unreadable instances", settings: instance, change: "echo 'instances: [' >prod/db/.assize.yaml"},
		{name: "another stack is unreadable", settings: policy, change: rename + "; echo 'locals {' >dev/main.tf", refused: true},
		{name: "a sparse checkout", settings: policy + instance, change: "git sparse-checkout set dev"},
		{name: "an environment branch has it", settings: policy + branch, change: "git branch live; git rm -qr prod; save"},
		{name: "the default branch has it", settings: policy + branch, change: "git checkout -qb live; git rm -qr prod; save"},
		{name: "no branch has it", settings: policy + branch, change: "git rm -qr prod; save; git branch live", refused: true},
		{name: "an undeclared branch has it", settings: policy, change: "git branch live; git rm -qr prod; save", refused: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			script := exec.CommandContext(t.Context(), "sh", "-ec", setUp+tc.change+"\nprintf %s \"$0\" >assize.yaml", tc.settings)
			script.Dir, script.Env = t.TempDir(), append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
			if out, err := script.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			r, err := repo.Open(t.Context(), script.Dir)
			if err != nil {
				t.Fatal(err)
			}
			_, alone := repo.CheckPatterns(r.Config.PatternProblems("dev"))
			if (r.PatternErr != nil) != tc.refused || (alone != nil) != tc.refused {
				t.Errorf("the repository has the error %v, and one stack %v", r.PatternErr, alone)
			}
		})
	}
}
