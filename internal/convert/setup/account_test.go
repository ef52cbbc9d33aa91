package setup

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func TestAccounts(t *testing.T) {
	const (
		head     = "-- atlantis.yaml --\nversion: 3\n"
		approved = "version: 3\nprojects: [{dir: net, apply_requirements: [approved]}]\n"
		unit     = "\n-- live/db/terragrunt.hcl --\nremote_state {\nbackend = \"s3\"\nconfig = { bucket = \"b\", key = \"db\" }\n}\n-- live/db/main.tf --\n"
		stages   = "\nworkflows: {a: {plan: {steps: [{env: {name: STAGE, value: a}}, {run: terragrunt run-all plan}]}}}"
	)
	for name, c := range map[string]struct{ files, want string }{
		"inherited":                  {head + "projects: [{dir: app}, {dir: net, apply_requirements: [undiverged]}]", "unknown} {local app/terraform.tfstate 1 approval, up to date} []"},
		"explicitly none":            {head + "projects: [{dir: app}, {dir: net, apply_requirements: []}]", "none} {local net/terraform.tfstate none} []"},
		"kept rule":                  {"-- atlantis.yml --\n" + approved + "-- net/.assize.yaml --\napply: {require_approvals: 0}", "none} [check the rule]"},
		"kept state":                 {"-- atlantis.yml --\n" + approved + "-- net/.assize.yaml --\nworkspace: b", "[state differs]"},
		"kept root":                  {"-- atlantis.yml --\n" + approved + "-- assize.yaml --", "none} [check the rule]"},
		"kept instances":             {head + "projects: [{dir: net, workspace: b}, {dir: app, execution_order_group: 1}]\n-- net/.assize.yaml --", "names net:b, which is not a stack"},
		"order against a dependency": {head + "projects: [{dir: net, depends_on: [a]}, {name: a, dir: app, execution_order_group: 1}]", "cycle"},
		"paths from the root":        {"-- .ci/atlantis-prod.yml --\n" + approved, "{net net {local net/terraform.tfstate 1 approval}"},
		"paths from the file":        {"-- net/digger.yaml --\nprojects: [{name: n, dir: .}]", "{n net {"},
		"nested Terrateam":           {"-- net/.terrateam/config.yml --\ndirs: {.: {workspaces: {b: }}}", "[{net:b net:b {"},
		"discovered with a provider": {"-- .terrateam/config.yml --\nworkflows: [{tag_query: 'dir:new', plan: [{type: run, cmd: [tflint]}]}]\n-- new/main.tf --\nprovider \"aws\" {}", "tflint"},
		"discovered without one":     {"-- .terrateam/config.yml --\nworkflows: [{tag_query: 'dir:new', plan: [{type: run, cmd: [tflint]}]}]\n-- new/main.tf --\nlocals {}", "workflows[0]"},
		"server in a chart":          {head + "-- atlantis/app.yaml --\nhelm:\n  values: |\n    repoConfig: |\n      repos: [{id: /.*/, apply_requirements: [undiverged]}]", "require_up_to_date: true"},
		"parent unit": {"-- digger.yml --\ngenerate_projects: {terragrunt: true}\n-- live/terragrunt.hcl --\nlocals {}\n-- live/state.tf --\nterraform {\n backend \"s3\" {}\n}\n" +
			"-- live/a/main.tf --\nterraform {\n backend \"s3\" {}\n}\n-- live/a/terragrunt.hcl --\ninclude {\n path = find_in_parent_folders()\n}", "app, live, net: excluded"},
		"nested server":      {head + "-- ops/repos.yaml --\nrepos: [{id: /.*/, apply_requirements: [undiverged]}]", "require_up_to_date: true"},
		"example":            {"-- examples/atlantis.yaml --\n" + approved, "examples/atlantis.yaml: is not read"},
		"manifest":           {"-- k8s/atlantis.yaml --\nkind: Pod", "k8s/atlantis.yaml: is not read"},
		"unreadable":         {"-- ops/digger.yml --\nprojects: [", "require_approvals: 1"},
		"two tools":          {"-- atlantis.yml --\n" + approved + "-- digger.yml --\nprojects: [{dir: net}]", "(digger.yml) net {local net/terraform.tfstate none} {local net/terraform.tfstate 1 approval} []"},
		"tree of units":      {head + "projects: [{dir: live, workflow: a, apply_requirements: [approved]}, {dir: live/db, apply_requirements: []}]" + stages + unit, "1 approval} []}]"},
		"unit instances":     {head + "projects: [{name: a, dir: live/db, workflow: a}, {name: b, dir: live/db}]" + stages + unit, "{a live/db:a {s3 b/db"},
		"generated projects": {"-- digger.yml --\ngenerate_projects: {blocks: [{terragrunt: true, root_dir: live}]}" + unit, "[{live_db live/db {"},
	} {
		if got := describeCheckout(t, c.files+twoStacks); !strings.Contains(got, c.want) {
			t.Errorf("%s: no %q in\n%s", name, c.want, got)
		}
	}
}

func TestMergeKeepsWhatTheUserWrote(t *testing.T) {
	proposed := File{Data: []byte("# generated\napply:\n  require_approvals: 1\nwatch: [a]\n")}
	for present, want := range map[string]string{
		"# mine": "# mine\napply:\n  require_approvals: 1\nwatch: [a]\n",
		"watch:   [b, a]\napply: {require_approvals: 1}": "watch:   [b, a]\napply: {require_approvals: 1}",
		"tool: tofu # mine\r\n\r\nwatch: [b]\r\n":        "tool: tofu # mine\r\n\r\nwatch: [b, a]\r\napply:\r\n  require_approvals: 1\r\n",
		"apply: {require_approvals: 2} # mine\n":         "apply:\n  # mine\n  # `assize init` proposes require_approvals: 1\n  require_approvals: 2\nwatch: [a]\n",
	} {
		for _, text := range []string{present, want} { // a repeated merge adds nothing
			if got, err := mergeSettings(proposed, text); got != want || err != nil {
				t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
			}
		}
	}
}

func TestPatchOmitsSecrets(t *testing.T) {
	dir := writeCheckout(t, txtar.Parse([]byte("-- assize.yaml --\nenv: {DB_PASSWORD: hunter2}"+twoStacks)))
	p, err := Propose(dir, Options{})
	if err != nil || p.Files[0].Patch != "" || !strings.Contains(describeProposal(p), "may hold a secret") {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestOnlyCircularReadsAreIgnored(t *testing.T) {
	files := "-- atlantis.yaml --\nversion: 3\n"
	for dir, upstream := range map[string]string{"a": "b", "b": "a", "c": "a"} {
		files += fmt.Sprintf(`-- %s/main.tf --
terraform {
  backend "local" {}
}
data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = "../%s/terraform.tfstate" }
}
`, dir, upstream)
	}

	got := describeCheckout(t, files)
	if !strings.Contains(got, "a/.assize.yaml ignore_inferred: - b") || strings.Contains(got, "c/.assize.yaml") || strings.Contains(got, "dependency cycle") {
		t.Error(got)
	}
}
