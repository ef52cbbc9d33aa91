package setup

import (
	"fmt"
	"strings"
	"testing"
)

func TestFindStateCommand(t *testing.T) {
	for want, scripts := range map[string][]string{
		"apply": {
			"terraform apply $PLANFILE | tee log", "cd x && /bin/tofu -chdir=a \\\n apply", "terraform1.5.7 apply", `"$TF_BIN" apply`,
			"terraform${ATLANTIS_TERRAFORM_VERSION} apply", "terragrunt run-all apply", "terragrunt run --all -- apply", "terragrunt apply-all",
			"terragrunt --working-dir a apply", "aws-vault exec prod -- terraform apply", "bash -ec 'terraform apply'", `echo "$(tofu apply)"`,
			"echo yes | tofu apply", "# don't wait\ntofu apply -var 'a=b c'", "make apply", "make tf-apply", "./ci/apply.sh", "bash apply.sh", "./tf.sh apply",
		},
		"destroy":             {"tofu plan; tofu destroy", "terragrunt destroy-all"},
		"init -migrate-state": {"terraform init -input=false -migrate-state"},
		"": {
			"terraform plan -destroy -out destroy", "terraform state list", "terraform state pull", "terraform workspace select apply", "terraform output import",
			"echo terraform apply done", `curl -d "terraform apply done" $URL`, "# terraform apply", "kubectl apply -f a", "gpg --import key", "./post-apply.sh", "make lint",
		},
	} {
		for _, script := range scripts {
			if got := findStateCommand(script); got != want {
				t.Errorf("%q: got %q, want %q", script, got, want)
			}
		}
	}
	for command := range stateCommands {
		if got := findStateCommand("tofu " + command + " a"); got != command {
			t.Errorf("got %q, want %q", got, command)
		}
	}
}

const ownWorkflow = "-- atlantis.yaml --\nversion: 3\nprojects: [{dir: net, workflow: w}]\nworkflows:\n  w:\n    "

func TestStateChangesAreNotMovedToHooks(t *testing.T) {
	for _, files := range []string{
		ownWorkflow + "plan: {steps: [plan, {run: %q}]}",
		ownWorkflow + "apply: {steps: [{run: %q}]}",
		ownWorkflow + "apply: {steps: [{run: %q}]}\n-- net/terragrunt.hcl --",
		ownWorkflow + "apply: {steps: [{multienv: %q}, apply]}",
		ownWorkflow + "apply: {steps: [apply, {env: {name: A, command: %q}}]}",
		ownWorkflow + "policy_check: {steps: [{run: %q}]}",
		"-- repos.yaml --\nrepos: [{id: /.*/, pre_workflow_hooks: [{run: %[1]q}], post_workflow_hooks: [{run: %[1]q}]}]",
		"-- digger.yml --\nprojects: [{dir: net}]\nworkflows: {default: {apply: {steps: [{run: %q}]}}}",
		"-- .terrateam/config.yml --\nhooks: {all: {post: [{type: run, cmd: [sh, -c, %q]}]}}",
		"-- .terrateam/config.yml --\nworkflows: [{tag_query: '', apply: [{type: run, cmd: [sh, -c, %q]}]}]",
	} {
		for _, script := range []string{"terragrunt run-all apply | notify", "tofu validate && tofu apply", "tflint; tofu destroy", "tofu state rm a.b"} {
			archive := fmt.Sprintf(files, script)
			got := describeCheckout(t, archive+twoStacks)
			if !strings.Contains(got, "would bypass the reviewed plan") || strings.Contains(got, ".assize/hooks") || strings.Contains(got, "add it under checks") {
				t.Errorf("%s:\n%s", archive, got)
			}
		}
	}
}

func TestUnknownScriptMayBeTheApply(t *testing.T) {
	for steps, want := range map[string]string{
		"{run: ./ship.sh}":              "may be the stage's apply",
		"{run: echo apply is disabled}": "has no apply step",
		"apply, {run: ./ship.sh}":       "post-apply.sh" + withoutStateChanges,
	} {
		expectParts(t, steps, describeCheckout(t, ownWorkflow+"apply: {steps: ["+steps+"]}"+twoStacks), want)
	}
}
