package setup

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// convertFiles returns the proposal for two Atlantis files, in a repository with the stacks app, app/sub and net.
func convertFiles(t *testing.T, own, server string) string {
	t.Helper()
	text := "-- atlantis.yaml --\nversion: 3\n" + own + "\n-- repos.yaml --\n" + server + "\n-- net/a.tfvars --\n"
	for _, dir := range []string{"app", "app/sub", "net"} {
		text += "-- " + dir + "/main.tf --\nterraform {\n  backend \"local\" {}\n}\n"
	}
	p, err := Propose(writeCheckout(t, txtar.Parse([]byte(text))), Options{AtlantisRepoID: "h/acme/infra"})
	if err != nil {
		t.Fatalf("%s\n%s: %v", own, server, err)
	}
	return strings.Join(strings.Fields(describeProposal(p)), " ")
}

// cases maps a piece of YAML to the setting or note that it must add.
type cases map[string]string

func withNamed(all cases, keys string) cases {
	for key := range strings.FieldsSeq(keys + " surprise") {
		all[key+": x"] = key
	}
	return all
}

func withRequirements(all cases) cases {
	all["plan_requirements: [approved]"] = "require_approval: true"
	all["plan_requirements: [mergeable]"] = "plan requirement mergeable"
	all["plan_requirements: [undiverged]"] = "plan requirement undiverged"
	all["apply_requirements: [approved]"] = "require_approvals: 1"
	all["apply_requirements: [undiverged]"] = "require_up_to_date: true"
	all["apply_requirements: [surprise]"] = "apply requirement surprise"
	all["import_requirements: [approved]"] = "import requirement approved"
	all["branch: /^live$/"] = "branches: live:"
	all["branch: /a|b/"] = "branch does not name exactly one"
	all["workflow: missing"] = "defined on the Atlantis server"
	return all
}

func withAutodiscover(all cases) cases {
	all["autodiscover: {mode: disabled}"] = "not a project in Atlantis"
	all["autodiscover: {mode: surprise}"] = "autodiscover.mode"
	all["autodiscover: {ignore_paths: [net]}"] = "exclude: - net"
	all["autodiscover: {surprise: x}"] = "autodiscover.surprise"
	return all
}

func stageCases() cases {
	stages := cases{}
	for _, name := range []string{"policy_check", "import", "state_rm", "surprise"} {
		stages[name+": {steps: [{run: ./x.sh}]}"] = "workflows.w." + name
	}
	stages["plan: {surprise: x}"] = "workflows.w.plan.surprise"
	stages["plan: {steps: [init]}"] = "no plan step"
	stages["apply: {steps: []}"] = "no apply step"
	stages["apply: {steps: [{run: ./x.sh}, apply]}"] = "custom run step"
	stages["apply: {steps: [plan, apply]}"] = "plans again in the apply stage"
	stages["apply: {steps: [{run: tofu apply -var-file=a.tfvars}]}"] = "the plan stage lacks this -var-file"
	stages["policy_check: {steps: [{run: {command: tflint, surprise: x}}]}"] = "option surprise"
	stages["plan: {steps: [{plan: {extra_args: [-parallelism=2]}}]}, apply: {steps: [{apply: {extra_args: [-parallelism=3]}}]}"] = "one value for all commands"
	return stages
}

func stepCases() cases {
	steps := cases{
		"{init: {extra_args: [-backend-config=path=x]}}": "backend_config: - path=x",
		"{plan: {extra_args: [-var-file=a.tfvars]}}":     "var_files: - a.tfvars",
		"{plan: {extra_args: [-surprise]}}":              "argument -surprise",
		"{plan: {surprise: [x]}}":                        "option surprise",
		"{plan: text}":                                   "option command",
		"{show: {extra_args: [x]}}":                      "option extra_args",
		"plan, plan":                                     "second plan",
		"apply":                                          "applies in the plan stage",
		"{run: terraform apply}":                         "applies in the plan stage",
		"{env: {name: A, value: b}}":                     "env: A: plan: b",
		"{env: {name: A, command: date}}":                "computes environment variables",
		"{env: {name: A, value: b, shell: bash}}":        "option shell",
		"{multienv: ./x.sh}":                             "computes environment variables",
		"{run: ./x.sh}":                                  "custom run step",
		"{run: {command: ./x.sh}}":                       "custom run step",
		"{run: 'tflint && ./x.sh'}":                      "custom run step",
		"{run: {command: tofu plan, output: hide}}":      "option output",
		"{run: {command: tofu plan, shell: bash}}":       "option shell",
		"{run: {command: tofu plan, shellArgs: -c}}":     "option shellArgs",
		"{run: terraform plan -out $PLANFILE}":           ".assize.yaml tool: terraform",
		"{run: 'tofu plan | tee log'}":                   "tool: tofu",
	}
	for _, kind := range []string{"policy_check", "import", "state_rm", "surprise", "{surprise: x}"} {
		steps[kind] = "the step has no equivalent"
	}
	return steps
}

// The tables hold every key of Atlantis's two files, and an unknown one at each level. A key
// whose value is not read stands for the keys below it. Each must add a setting or a note.
func TestEveryAtlantisKeyIsConvertedOrNamed(t *testing.T) {
	const anyRepo = "repos: [{id: /.*/}]\n"
	const both = "delete_source_branch_on_merge repo_locks silence_pr_comments "
	stages, steps := stageCases(), stepCases()
	const usesW = "projects: [{dir: net, workflow: w}]\n"
	for _, level := range []struct {
		own, server string // one has the placeholder @
		cases       cases
	}{
		{"@", anyRepo, withAutodiscover(withNamed(cases{
			"automerge: true":            "auto_merge: merge",
			"projects: [{dir: gone}]":    "gone: the Atlantis project",
			"projects: [{dir: app}]":     "changes to the stacks below it",
			"workflows: {w: {plan: {}}}": "atlantis.yaml workflows.w: no converted project",
		}, both+"policies parallel_plan parallel_apply emoji_reaction allowed_regexp_prefixes abort_on_execution_order_fail"))},
		{"projects: [{dir: app/sub, name: sub}, {dir: net, @}]", "repos: [{id: /.*/, allowed_overrides: [apply_requirements]}]", withRequirements(withNamed(cases{
			"name: core":                       "aliases: - core",
			"workspace: blue":                  "workspace: blue",
			"terraform_distribution: opentofu": "tool: tofu",
			"terraform_version: v1.9.0":        "tool: terraform tool_version: 1.9.0",
			"depends_on: [sub]":                "depends_on: - app/sub",
			"execution_order_group: 1":         "after: - app/sub",
			"autoplan: {enabled: false}":       "require_comment: true",
			"autoplan: {when_modified: []}":    "empty when_modified",
			"autoplan: {surprise: x}":          "autoplan.surprise",
		}, both+"repo_locking policy_check custom_policy_check"))},
		{"projects: [{dir: app, autoplan: {when_modified: [@]}}]", anyRepo, cases{
			"../net/*.tf": "watch: - /net/*.tf", "files/*.md": "watch: - /app/files/*.md", "sub/*.json": "watch: - /app/sub/*.json",
			"sub": "watch: - /app/sub", "'**/*.tf'": "watch: - /app/**/*.tf", "'*'": "watch: - /app/*", "'!a'": "exclusions",
		}},
		{usesW + "workflows: {w: {@}}", anyRepo, stages},
		{usesW + "workflows: {w: {plan: {steps: [@]}}}", anyRepo, steps},
		{usesW, anyRepo + "workflows: {w: {plan: {steps: [@]}}}", steps},
		{"projects: [{dir: net, workflow: w, @}]\nworkflows: {w: {plan: {steps: [{run: tofu plan}]}}}", anyRepo, cases{
			"workspace: blue": "selects its workspace", "terraform_version: 1.9.0": "name both tools",
		}},
		{"", anyRepo + "@", withNamed(cases{"workflows: {w: {}}": "repos.yaml workflows.w"}, "policies metrics team_authz external_stores")},
		{"", "repos: [{id: /.*/, @}]", withAutodiscover(withRequirements(withNamed(cases{}, both+
			"repo_config_file pre_workflow_hooks post_workflow_hooks allowed_workflows allow_custom_workflows repo_locking policy_check custom_policy_check")))},
		{"projects: [{dir: net, branch: /^live$/, apply_requirements: []}]", "repos: [{id: /.*/, apply_requirements: [approved], @}]", cases{
			"allowed_overrides: [apply_requirements]": "require_approvals: 0",
			"branch: /^main$/":                        "Atlantis never applied it",
			"branch: /a/}, {id: /.*/, branch: /live/": "several entries with different branches",
		}},
	} {
		convert := func(text string) string {
			return convertFiles(t, strings.Replace(level.own, "@", text, 1), strings.Replace(level.server, "@", text, 1))
		}
		without := convert("")
		for text, want := range level.cases {
			if got := convert(text); strings.Count(got, want) <= strings.Count(without, want) {
				t.Errorf("%q in %q adds no %q:\n%s", text, level.own+level.server, want, got)
			}
		}
	}
}
