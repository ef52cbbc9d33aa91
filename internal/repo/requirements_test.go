package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// protectedRepository has one person's default branch without a remote. The tag applied marks a pipeline's last apply.
const protectedRepository = `
commit() { git add -A && git -c user.name=a -c user.email=a@example.com commit -qm edit; }
stack() { mkdir -p $1 && printf 'terraform {\n  backend "http" { address = "http://127.0.0.1/%s" }\n}\n%s\n' "$2" "$3" >$1/main.tf; }
git init -qb main
printf 'policies: [{path: p.yaml, stacks: ["prod/**"]}, {path: hint.yaml, enforcement: advisory}]\n' >assize.yaml
printf 'checks: [{name: scan, command: "true", format: exit-code, stacks: ["prod/db"]}]\n' >>assize.yaml
touch p.yaml hint.yaml
stack prod/app app 'resource "terraform_data" "app" {}'
stack prod/db db 'resource "terraform_data" "db" {}'
stack dns dns 'resource "terraform_data" "dns" {}'
echo 'apply: {require_approvals: 1}' >dns/.assize.yaml
commit && git tag applied
`

func TestReadRequirements(t *testing.T) {
	const dropPolicy = `sed -i 's/{path: p.yaml[^}]*}, //' assize.yaml`
	for _, test := range []struct {
		name, edit, key string
		policies        repo.PolicyOptions
		inPipeline      bool
		want            string
	}{
		{name: "no edit", key: "prod/app"},
		{name: "--policy", key: "prod/db", policies: repo.PolicyOptions{Any: []string{"hint.yaml"}}, want: "dropped policy p.yaml, dropped check scan"},
		{name: "--policy with the mandatory one", key: "prod/app", policies: repo.PolicyOptions{Any: []string{"./p.yaml"}}},
		{name: "--policy for an uncovered stack", edit: "stack dev dev", key: "dev", policies: repo.PolicyOptions{Any: []string{"hint.yaml"}}},
		{name: "--add-policy", key: "prod/db", policies: repo.PolicyOptions{Added: []string{"hint.yaml"}}},
		{name: "a removed policy", edit: dropPolicy, key: "prod/app", want: "dropped policy p.yaml"},
		{name: "a removal on a branch", edit: "git checkout -qb topic; " + dropPolicy + "; commit", key: "prod/app", want: "dropped policy p.yaml"},
		{name: "a removal on the default branch", edit: dropPolicy + "; commit", key: "prod/app"},
		{name: "a weakened policy", edit: `sed -i 's/p.yaml,/& enforcement: soft_mandatory,/' assize.yaml`, key: "prod/app", want: "dropped policy p.yaml"},
		{name: "a removed advisory policy", edit: `sed -i 's/, {path: hint[^}]*}//' assize.yaml`, key: "prod/app"},
		{name: "an outer file's policy", edit: "touch prod/assize.yaml; commit; " + dropPolicy, key: "prod|app", want: "dropped policy p.yaml"},
		{name: "a rename out of a policy", edit: "git mv prod/app app", key: "app", want: "dropped policy p.yaml"},
		{name: "a rename within a policy", edit: "git mv prod/app prod/web", key: "prod/web"},
		{name: "a rename with its pattern", edit: `git mv prod live; sed -i s/prod/live/ assize.yaml`, key: "live/db"},
		{name: "a rename without the settings", edit: "mv dns zones; rm zones/.assize.yaml", key: "zones", want: "apply.require_approvals"},
		{name: "new code for the same state", edit: `rm -r dns; stack zones dns "$(seq -f 'output "o%g" { value = 1 }' 20)"`, key: "zones", want: "apply.require_approvals"},
		{name: "a declared rename", edit: "rm -r dns; stack zones other; echo 'moved: [{stack: dns}]' >zones/.assize.yaml", key: "zones", want: "apply.require_approvals"},
		{name: "a copy", edit: `stack zones other 'resource "terraform_data" "dns" {}'`, key: "zones"},

		{name: "an unchanged pipeline", inPipeline: true, key: "dns", want: "apply.require_approvals"},
		{name: "a pushed removal", inPipeline: true, edit: "rm dns/.assize.yaml; commit", key: "dns", want: "lifted apply.require_approvals"},
		{name: "an applied removal", inPipeline: true, edit: "rm dns/.assize.yaml; commit; git tag -f applied", key: "dns"},
		{name: "a pushed rename", inPipeline: true, edit: "mv dns zones; rm zones/.assize.yaml; commit", key: "zones", want: "lifted apply.require_approvals"},
		{name: "a pushed removal of a policy", inPipeline: true, edit: dropPolicy + "; commit", key: "prod/app", want: "lifted policy p.yaml"},
		{name: "a requirement that came and went", inPipeline: true, edit: "cp dns/.assize.yaml prod/app; commit; rm prod/app/.assize.yaml; commit", key: "prod/app", want: "lifted apply.require_approvals"},
		{name: "a repaired file", inPipeline: true, edit: "echo '[' >prod/app/.assize.yaml; commit; rm prod/app/.assize.yaml; commit", key: "prod/app"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			cmd := exec.Command("sh", "-ec", protectedRepository+"{ :; "+test.edit+"\n} >&2; git rev-parse applied")
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
			applied, err := cmd.Output()
			if err != nil {
				t.Fatal(err)
			}
			root, key, isNested := strings.Cut(test.key, "|")
			if !isNested {
				root, key = ".", test.key
			}
			cfg, err := repo.Settings(filepath.Join(dir, root))
			if err != nil {
				t.Fatal(err)
			}

			k := stack.Key{Path: key}
			test.policies.BaseDir = dir
			query := repo.RequirementQuery{Scan: func() (*repo.Repository, error) { return repo.Load(t.Context(), cfg) }, Policies: &test.policies}
			if test.inPipeline {
				query.Since = map[stack.Key]string{k: strings.TrimSpace(string(applied))}
			}
			q := cfg.ReadRequirements(t.Context(), []stack.Key{k}, query)[k]
			var got []string
			for prefix, all := range map[string][]settings.Written{"": q.Written, "dropped ": q.Dropped, "lifted ": q.Lifted} {
				for _, w := range all {
					got = append(got, prefix+w.Key)
				}
			}
			if strings.Join(got, ", ") != test.want || q.Err != nil {
				t.Errorf("got %q and %v, want %q", got, q.Err, test.want)
			}
		})
	}
}
