package setup

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

const twoStacks = `
-- app/main.tf --
terraform {
  backend "local" {}
}
-- net/main.tf --
terraform {
  backend "local" {}
}
-- net/a.tfvars --
`

// describeCheckout returns the proposal and the accounts for an archive, on one line.
func describeCheckout(t *testing.T, archive string) string {
	t.Helper()
	p, err := Propose(writeCheckout(t, txtar.Parse([]byte(archive))), Options{})
	if err != nil {
		t.Fatalf("%s: %v", archive, err)
	}
	return strings.Join(strings.Fields(fmt.Sprint(describeProposal(p), p.Accounts)), " ")
}

// checkKeys puts each case at the @ of its level, where it must add a setting or a note.
func checkKeys(t *testing.T, file string, levels map[string]cases) {
	t.Parallel()
	for level, all := range levels {
		convert := func(text string) string {
			return describeCheckout(t, "-- "+file+" --\n\ufeff"+strings.Replace(level, "@", text, 1)+"\r"+twoStacks)
		}
		without := convert("")
		for text, want := range all {
			if got := convert(text); strings.Count(got, want) <= strings.Count(without, want) {
				t.Errorf("%q in %q adds no %q:\n%s", text, level, want, got)
			}
		}
	}
}

func TestEveryDiggerKeyIsConvertedOrNamed(t *testing.T) {
	const net, roles = "projects: [{name: core, dir: net}]\n", "aws_role_to_assume aws_cognito_oidc "
	checkKeys(t, "digger.yml", map[string]cases{
		"projects: [{name: a, dir: app}, {dir: net, depends_on: [a]}]\n@": withNamed(cases{
			"auto_merge: true": "auto_merge: squash",
			"auto_merge: true\nauto_merge_strategy: rebase": "auto_merge: rebase",
			"apply_after_merge: true":                       "mode: on_merge",
			"disable_digger_apply_comment: true":            "mode: on_merge",
			"dependency_configuration: {mode: soft}":        "after: - app",
			"workflows: {w: }":                              "workflows.w: no converted",
		}, "allow_draft_prs delete_prior_comments disable_digger_apply_status_check pr_locks comment_render_mode telemetry "+
			"mention_drifted_projects_in_pr report_terraform_outputs reporting"),
		"respect_layers: true\nprojects: [{name: a, dir: app}, {dir: net, @}]": withNamed(cases{
			"name: core":                         "aliases: - core",
			"workspace: blue":                    "workspace: blue",
			"opentofu: true":                     "tool: tofu",
			"pulumi: true":                       "exclude: - net",
			"branch: live":                       "live: - net",
			"layer: 1":                           "after: - app",
			"depends_on: [a]":                    "depends_on: - app",
			"workflow: gone":                     "check the state",
			"apply_requirements: [approved]":     "{net net {local net/terraform.tfstate 1 approval} {local net/terraform.tfstate 1 approval} []}",
			"apply_requirements: [aproved]":      "require_approvals: 1",
			"apply_requirement: [approved]":      "require_approvals: 1",
			"include_patterns: [lib/**, ../x/*]": "watch: - /lib/** - /x/*",
			"exclude_patterns: [x]":              "exclusions",
			"<<: {merged: x}":                    "projects.merged",
		}, roles+"alias block_name workflow_file drift_detection generated pulumi_stack"),
		"generate_projects: {@}": withNamed(cases{
			"include: '*', exclude: app":                "exclude: - app",
			"blocks: [{include: net, workspace: blue}]": "workspace: blue",
			"terragrunt: true":                          "matches no directory",
			"terragrunt_parsing: {filterPaths: []}":     "terragrunt_parsing.filterPaths",
		}, roles),
		net + "workflows: {default: {@}}": withNamed(cases{
			"env_vars: {state: [{name: A, value: b}]}":                                  "env: A: b",
			"env_vars: {commands: [{name: TF_WORKSPACE, value_from: B}]}":               "check the state",
			"env_vars: {state: [{name: A, value: b}], commands: [{name: A, value: c}]}": "different values",
			"plan: {filter_regex: x}":                                                   "filter_regex",
		}, ""),
		net + "workflows: {default: {workflow_configuration: {@}}}": withNamed(cases{
			"skip_merge_check: true":                 "skipped the merge check",
			"on_pull_request_pushed: []":             "require_comment: true",
			"on_pull_request_closed: [digger apply]": "on_pull_request_closed",
			"on_commit_to_default: [digger apply]":   "is not a project and a merge would apply it",
		}, "on_pull_request_to_draft"),
		net + "workflows: {default: {plan: {steps: [@]}}}": {
			"{init: {extra_args: [-backend-config=path=$PROJECT_NAME]}}": "local net/core",
			"{init: {extra_args: [-backend-config=path=$OTHER]}}":        "check the state",
			"{plan: , extra_args: [-var-file=a.tfvars]}":                 "var_files: - a.tfvars",
			"{run: ./x, shell: zsh}":                                     "steps.shell",
			"{run: ./x}, plan":                                           "check the state",
			"plan, {run: ./x}":                                           "post-plan.sh",
			"surprise":                                                   "the step has no equivalent",
		},
	})
}

func TestEveryTerrateamKeyIsConvertedOrNamed(t *testing.T) {
	checkKeys(t, ".terrateam/config.yml", map[string]cases{
		"@": withNamed(cases{
			"enabled: false":                                                     "enabled: false",
			"automerge: {enabled: true}":                                         "auto_merge: merge",
			"default_tf_version: 1.10":                                           `tool_version: "1.10"`,
			"engine: {name: tofu, version: 1.9.0}":                               "tool: tofu tool_version: 1.9.0",
			"engine: {name: pulumi}":                                             "no stack",
			"config_builder: {enabled: true}":                                    "require_approvals: 1",
			"when_modified: {autoapply: true}":                                   "mode: on_merge",
			"hooks: {apply: {post: [{type: run, cmd: [x]}]}}":                    "post-apply.sh",
			"dirs: {'**': {workspaces: {a: }}, 'net/*.tf': {workspaces: {b: }}}": "{net:b net:b",
			"stacks: {names: {a: {tag_query: 'dir:app', rules: {apply_after: [b]}}, b: {stacks: [default]}}}": "after: - net",
		}, "batch_runs checkout_strategy cost_estimation default_branch_overrides destination_branches drift indexer integrations "+
			"notifications parallel_runs storage tags tree_builder"),
		"dirs: {net: {@}}": withNamed(cases{
			"workspaces: {blue: }": "workspace: blue",
			"workspaces: {a: , b: }, create_and_select_workspace: false":                    "shared state",
			"when_modified: {file_patterns: []}":                                            "exclude: - net",
			"when_modified: {file_patterns: ['${DIR}/../lib/*']}":                           "watch: - /lib/*",
			"when_modified: {autoplan: false}":                                              "require_comment: true",
			"when_modified: {autoapply: true}":                                              "was applied after the merge",
			"when_modified: {depends_on: 'relative_dir:../app'}":                            "depends_on: - app",
			"when_modified: {depends_on: {tag_query: 'dir:app', prune_on_no_change: true}}": "after: - app",
		}, "create_if_missing lock_branch_target stacks"),
		"workflows: [{tag_query: 'dir:net', @}]": withNamed(cases{
			"environment: prod":        "require_approvals: 1",
			"terraform_version: 1.5.7": "tool_version: 1.5.7",
			"cdktf: true":              "no stack",
		}, "integrations lock_policy runs_on"),
		"workflows: [{tag_query: 'dir:net', plan: [{@}, {type: plan}]}]": withNamed(cases{
			"type: init, extra_args: [-backend-config=path=$TERRATEAM_DIR]":    "local net/net",
			"type: plan, extra_args: [-var-file=$TERRATEAM_ROOT/net/a.tfvars]": "var_files: - a.tfvars",
			"type: init, env: {A: b}":                               "A: plan: b",
			"type: env, name: A, cmd: [echo, $TERRATEAM_WORKSPACE]": "A: plan: default",
			"type: env, name: A, cmd: [echo, $B]":                   "computes",
			"type: env, name: A, cmd: [echo, b], sensitive: true":   "computes",
			"type: env, method: source, cmd: [x]":                   "check the state",
			"type: run, cmd: [tflint], ignore_errors: true":         "enforcement: advisory",
			"type: oidc":     "cloud credentials",
			"type: conftest": "no longer blocks",
			"type: gates":    "require_approvals: 1",
		}, "capture_output mode retry run_on visible_on"),
	})
}

func TestEveryTerrateamRequirementIsConvertedOrNamed(t *testing.T) {
	checkKeys(t, ".terrateam/config.yaml", map[string]cases{
		"apply_requirements: {checks: {@}}": withNamed(cases{
			"approved: {enabled: true}":                                          "require_approvals: 1",
			"approved: {enabled: true, count: 2}":                                "require_approvals: 2",
			"approved: {enabled: true, all_of: ['team:a', 'team:b']}":            "2 approvals, all checks, named approvers",
			"approved: {enabled: true, require_completed_reviews: true}":         "completed reviews",
			"approved: {enable: true}":                                           "require_approvals: 1",
			"apply_after_merge: {enabled: true}":                                 "mode: on_merge",
			"merge_conflicts: {enabled: false}, status_checks: {enabled: false}": "skipped the merge check",
		}, "require_ready_for_review_pr"),
		"dirs: {net: {tags: [prod]}}\napply_requirements: {checks: [{tag_query: 'x@', approved: {enabled: true, any_of_count: 3}}, {}]}": {
			" or prod":             "== app/.assize.yaml apply: require_approvals: 0",
			" or dest_branch:main": "app/terraform.tfstate 3 approvals, all checks}",
		},
		"access_control: {policies: [{@}]}": withNamed(cases{
			"apply: ['team:ops']":             "version: 1 apply: allowed_teams: - ops",
			"apply: ['team:ops', 'user:kim']": "user:kim can apply only",
			"apply: ['role:admin']":           "allowed_teams: - " + closedTeam,
			"apply: []":                       "allowed_teams: - " + closedTeam,
			"tag_query: 'dir:net'":            "app/.assize.yaml apply: allowed_teams: - " + closedTeam,
			"plan: ['team:ops']":              "require_approval: true",
		}, "apply_autoapprove apply_force apply_with_superapproval superapproval"),
		"access_control: {@}": withNamed(cases{}, "apply_require_all_dirspace_access ci_config_update files terrateam_config_update unlock"),
	})
}

func TestTagQuery(t *testing.T) {
	ds := &dirspace{project: &project{source: &source{base: "."}, Dir: "aws/prod/net"}, tags: []string{"a", "b"}}
	for want, queries := range map[[2]bool][]string{
		{true, true}:   {"", "a b", "a or x and y", "not x and a", "not (a and x)", "prod/net in dir", "dir~aws"},
		{false, true}:  {"a x", "(a or x) and y", "not a", "pro in dir"},
		{false, false}: {"(a", "a)", "a or", "a in b", "x a or b", "branch:main", strings.Repeat("a ", maxQueryWords+1)},
	} {
		for _, query := range queries {
			if matches, known := ds.evaluateQuery("test", query, ds); [2]bool{matches, known} != want {
				t.Errorf("%.30q: matches %v, known %v; want %v", query, matches, known, want)
			}
		}
	}
}
