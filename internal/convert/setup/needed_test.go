package setup

import (
	"strconv"
	"strings"
	"testing"
)

func remoteUnit(dir, bucket string) string {
	return "\n-- " + dir + "/main.tf --\n-- " + dir + "/terragrunt.hcl --\n" +
		"remote_state {\nbackend = \"s3\"\nconfig = { bucket = " + bucket + ", key = \"" + dir + "\" }\n}\n"
}

// projectWithSteps returns an atlantis.yaml with one project, whose plan steps are on line 3.
func projectWithSteps(dir, steps string) string {
	return "-- atlantis.yaml --\nversion: 3\nprojects: [{dir: " + dir + ", workflow: w}]\nworkflows: {w: {plan: {steps: [" + steps + "]}}}\n"
}

func runStep(script string) string { return "{run: " + strconv.Quote(script) + "}" }

func TestStateIsDoubtedOnlyForAReason(t *testing.T) {
	const (
		plain        = "\n-- db/main.tf --\nterraform {\nbackend \"s3\" {\nbucket = \"b\"\nkey = \"db\"\n}\n}\n"
		serverSide   = "-- atlantis.yaml --\nversion: 3\nprojects: [{dir: db, workflow: server}]"
		computed     = "{env: {name: STAGE, command: ./stage}}, {run: terragrunt plan}"
		choosesState = "atlantis.yaml:3 may choose the backend or workspace"
	)
	unit, stagedUnit := remoteUnit("db", `"b"`), remoteUnit("db", `get_env("STAGE", "dev")`)
	for _, c := range []struct{ name, files, reason string }{
		{name: "login", files: projectWithSteps("db", "{run: vault login}, {multienv: get-keys}, init, plan") + plain},
		{name: "filtered plan", files: projectWithSteps("db", runStep("terraform plan -out $PLANFILE | tfmask")) + plain},
		{name: "computed role", files: projectWithSteps("db", "{init: {extra_args: [-backend-config=role_arn=$ROLE]}}, plan") + plain},
		{name: "unread workflow, whole address", files: serverSide + plain},
		{name: "unread workflow, unit", files: serverSide + unit},
		{name: "variable outside the address", files: projectWithSteps("db", computed) + unit},
		{name: "account in the address", files: serverSide + remoteUnit("db", "get_aws_account_id()")},
		{name: "converted variable", files: projectWithSteps("db", "{env: {name: STAGE, value: a}}, {run: terragrunt plan}") + stagedUnit},

		{name: "variable in the address", files: projectWithSteps("db", computed) + stagedUnit, reason: "its address may depend on STAGE"},
		{name: "workspace", files: projectWithSteps("db", "{run: terraform workspace select blue}, {run: terraform plan}") + plain, reason: choosesState},
		{name: "other directory", files: projectWithSteps("db", runStep("cd ../x && terragrunt plan")) + unit, reason: choosesState},
		{name: "called script", files: projectWithSteps("db", "{run: sh prepare}, plan") + plain + "-- db/prepare --\ncp x override.tf", reason: choosesState},
		{name: "wrapper", files: projectWithSteps("db", "{run: deployer preview}") + plain, reason: "atlantis.yaml:3 may plan in a script"},
		{name: "other configuration", files: projectWithSteps("db", "{run: terragrunt plan --config b.hcl}") + unit, reason: "atlantis.yaml:3 passes --config"},
		{name: "unread workflow, no backend", files: serverSide + "\n-- db/main.tf --\n", reason: "its workflow on the Atlantis server"},
	} {
		got := describeCheckout(t, c.files)
		want := " []}]"
		if c.reason != "" {
			want = checkState + c.reason
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: no %q in\n%s", c.name, want, got)
		}
	}
}

func TestOnlyStepsWithOtherWorkAreListed(t *testing.T) {
	const branches = "if [ -f terragrunt.hcl ]; then\n terragrunt plan\nelse\n terraform plan\nfi"
	for _, c := range []struct {
		script string
		listed bool
	}{
		{script: "git lfs install --local && git lfs pull"},
		{script: "set -e\nterragrunt init >/dev/null\nterragrunt plan \\\n -out $PLANFILE 2>&1"},
		{script: "terragrunt run-all plan --terragrunt-log-level error"},
		{script: "TG_TF_PATH=tofu terragrunt --non-interactive run --all -- plan"},
		{script: "terragrunt plan $(echo $COMMENT_ARGS | tr , ' ') -out $PLANFILE"},
		{script: branches},

		{script: branches + "\nif true; then ./guard; fi", listed: true},
		{script: "git lfs pull && ./build", listed: true},
		{script: "terragrunt plan | ./guard", listed: true},
		{script: "terragrunt plan && terragrunt apply", listed: true},
		{script: "terragrunt run-all plan -target=a.b", listed: true},
		{script: "terragrunt run --all plan --queue-exclude-dir $SKIP", listed: true},
		{script: "STAGE=a terragrunt plan", listed: true},
	} {
		got := describeCheckout(t, projectWithSteps("db", runStep(c.script))+remoteUnit("db", `"b"`))
		if strings.Contains(got, "unconverted: atlantis.yaml:3") != c.listed {
			t.Errorf("%q: want listed = %t in\n%s", c.script, c.listed, got)
		}
	}
}

func TestUnitsThatNeverRanAreExcluded(t *testing.T) {
	const (
		listed = "-- atlantis.yaml --\nversion: 3\nprojects: [{dir: live/db}]\n"
		optOut = "locals {\n atlantis_skip = true\n}\n"
	)
	units := remoteUnit("live/db", `"b"`) + remoteUnit("live/old", `"b"`)
	withHook := func(script string) string {
		return "-- repos.yaml --\nrepos: [{id: /.*/, pre_workflow_hooks: [" + runStep(script) + "]}]\n"
	}
	generator := withHook("terragrunt-atlantis-config generate --output atlantis.yaml")
	withParent := strings.Replace(projectWithSteps("live", "{run: terragrunt plan}"), "projects: [", "projects: [{dir: live/db}, ", 1)

	for _, c := range []struct {
		name, files string
		excluded    bool
	}{
		{name: "hook that fetches", files: listed + withHook("git lfs pull") + units, excluded: true},
		{name: "opted out of Atlantis", files: generator + units + optOut, excluded: true},
		{name: "opted out of Digger", files: "-- digger.yml --\ngenerate_projects: {terragrunt: true}" + units + optOut, excluded: true},
		{name: "left out of a tree", files: projectWithSteps("live", "{run: terragrunt run --all plan --queue-exclude-dir old}") + units, excluded: true},
		{name: "below a project without --all", files: withParent + units, excluded: true},

		{name: "generated projects", files: listed + generator + units},
		{name: "unknown hook", files: listed + withHook("./prepare") + units},
		{name: "in a tree", files: projectWithSteps("live", "{run: terragrunt run-all plan}") + units},
	} {
		got := strings.Join(strings.Fields(describeCheckout(t, c.files)), " ")
		if strings.Contains(got, "exclude: - live/old") != c.excluded {
			t.Errorf("%s: want excluded = %t in\n%s", c.name, c.excluded, got)
		}
	}
}

func TestOldTerragruntIsNamed(t *testing.T) {
	for _, c := range []struct{ file, text, named string }{
		{file: "root.hcl", text: `terragrunt_version_constraint = "~> 0.58"`, named: "~> 0.58"},
		{file: "root.hcl", text: `terragrunt_version_constraint = ">= 0.50, < 1.0.0"`, named: ">= 0.50, < 1.0.0"},
		{file: "Dockerfile", text: "ARG TERRAGRUNT_VERSION=v0.55.1", named: "0.55.1"},
		{file: ".github/workflows/plan.yml", text: "with:\n  terragrunt-version: 0.54.2", named: "0.54.2"},
		{file: "mise.toml", text: "terragrunt = '0.67' # pinned", named: "0.67"},

		{file: "root.hcl", text: `terragrunt_version_constraint = ">= 0.50, < 1.2"`},
		{file: "root.hcl", text: `# terragrunt_version_constraint = "0.50.0"`},
		{file: "Dockerfile", text: "ARG TERRAGRUNT_VERSION=1.0.2"},
	} {
		got := describeCheckout(t, "-- "+c.file+" --\n"+c.text+remoteUnit("db", `"b"`))
		if strings.Contains(got, c.file+": pins Terragrunt "+c.named) != (c.named != "") {
			t.Errorf("%s: want the version %q in\n%s", c.text, c.named, got)
		}
	}
}
