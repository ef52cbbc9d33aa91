package setup

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func TestScannerConfigurationThatIgnoresFailure(t *testing.T) {
	const force, ignores = "config { force = true }", "its configuration ignores failure"
	for _, tc := range []struct{ steps, file, text, want string }{
		{"run: tflint --config ../.tflint.hcl", ".tflint.hcl", force, ignores},
		{"run: tflint -c../x.hcl", "x.hcl", force, ignores},
		{"env: {name: TFLINT_CONFIG_FILE, value: ../x.hcl}}, {run: tflint", "x.hcl", force, ignores},
		{"run: tflint --chdir=..", ".tflint.hcl", force, ignores},
		{"run: tflint --chdir .. -c x.hcl", "x.hcl", force, ignores},
		{"run: tflint --recursive", "a/m/.tflint.hcl", force, ignores},
		{"run: checkov --config-file ../x.yaml -d .", "x.yaml", "{'soft-fail': True}", ignores},
		{"run: checkov -d ..", ".checkov.yml", "soft-fail: yes", ignores},
		{"run: checkov -d .", "a/.checkov.yaml", "hard-fail-on: [CKV_1]", "ignores some failures"},
		{"run: conftest test $SHOWFILE", "a/conftest.toml", "no-fail = true", ignores},
		{"run: tflint -c /x.hcl", "a/x.hcl", "", "configuration /x.hcl; if that ignores failure, its findings may now block"},
		{"run: tflint -c missing.hcl", "x", "", "cannot read its configuration missing.hcl"},
		{"run: checkov -d .", "x", "", "home directory"},
		{"run: tflint -c ../x.hcl", "x.hcl", "# force = true", ""},
	} {
		got := writeProposal(t, writeCheckout(t, txtar.Parse([]byte("-- atlantis.yaml --\nversion: 3\nprojects: [{dir: a, workflow: w}]\n"+
			"workflows: {w: {plan: {steps: [plan, show, {"+tc.steps+"}]}}}\n-- a/main.tf --\nterraform {\n  backend \"local\" {}\n}\n"+
			"-- a/m/main.tf --\nlocals {}\n-- "+tc.file+" --\n"+tc.text))))
		if !strings.Contains(got, tc.want) || strings.Contains(got, "now block") != (tc.want != "") {
			t.Errorf("%s: want %q in:\n%s", tc.steps, tc.want, got)
		}
	}
}

func TestAdviceFitsWhatChecksGet(t *testing.T) {
	const export, hook = "export them in the check's command", "move it to .assize/hooks/post-plan.sh"
	for _, tc := range []struct{ steps, want, not string }{
		{"{env: {name: TFLINT_CONFIG_FILE, command: ./x.sh}}, {run: tflint}", export, "write them to"},
		{"{multienv: ./x.sh}, {run: trivy config .}", export, "write them to"},
		{"{run: tflint}, {env: {name: A, command: date}}", "write them to $ASSIZE_ENV", export},
		{"{run: terraform validate}", hook, "under checks"},
		{"{run: tofu -chdir=. validate -no-color && tofu fmt -check}", hook + ", which runs after init, and add the other", "add it under checks"},
		{"{run: checkov -d . --soft-fail-on CKV_1}", "command: checkov -d . --check CKV_1 -o sarif --output-file-path \"$ASSIZE_REPORT,\"\n    format: sarif\n    enforcement: advisory", "not converted"},
		{"{run: checkov -d . --hard-fail-on=CKV_1}", "command: checkov -d . --skip-check CKV_1 -o sarif --output-file-path \"$ASSIZE_REPORT,\"\n    format: sarif\n    enforcement: advisory", "not converted"},
		{"{run: checkov -d . --hard-fail-on HIGH}", "not converted", "--skip-check"},
		{"{run: checkov -d . --hard-fail-on CKV_1 -c CKV_2}", "not converted", "--skip-check"},
		{"{run: conftest test --fail-on-warn -p ../rules $SHOWFILE}", `command: conftest test --fail-on-warn -p ../rules "$ASSIZE_PLAN_JSON"`, "not converted"},
		{"{run: tofu fmt -check}", "add it under checks", hook},
	} {
		got := writeProposal(t, writeCheckout(t, txtar.Parse([]byte("-- atlantis.yaml --\nversion: 3\nprojects: [{dir: a, workflow: w}]\n"+
			"workflows: {w: {plan: {steps: [init, "+tc.steps+", plan]}}}\n-- a/main.tf --\nterraform {\n  backend \"local\" {}\n}\n"))))
		if !strings.Contains(got, tc.want) || strings.Contains(got, tc.not) {
			t.Errorf("%s: want %q and not %q in:\n%s", tc.steps, tc.want, tc.not, got)
		}
	}
}
