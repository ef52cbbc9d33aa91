package checkspec_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/check/checkspec"
)

func TestOwner(t *testing.T) {
	t.Parallel()
	owns := checkspec.Definition{Command: `sh "$ASSIZE_ROOT/ci/scan.sh" --config=lint.hcl -d . ./main.tf ./.terraform.lock.hcl values.yaml && bash verify --external-checks-dir $ASSIZE_ROOT/custom/`, Globs: []string{"rules"}}.Owner()
	for name, want := range map[string]bool{
		"ci/scan.sh": true, "behind/a/link/scan.sh": true, "app/lint.hcl": true, "rules/a/b.py": true, "app/verify": true,
		".checkov.yaml": true, "app/.tflint.hcl": true, "app/.tflint.d": true, "app/.tflint.d/plugins/x": true,
		"app/main.tf": false, "rules/main.tf": false, "app/.terraform.lock.hcl": false, "app/user-data.sh": false, "app/rules/x": false,
		"app/values.yaml": false, "custom/a/r.yaml": true, "custom/main.tf": false, "customer/r.yaml": false,
	} {
		if owns(name) != want {
			t.Errorf("%s: got %t, want %t", name, !want, want)
		}
	}
}

func TestRulesAndScriptsAreOwnedOrExposed(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ command, file, want string }{
		{`conftest test "$ASSIZE_PLAN_JSON" --policy ../policy`, "policy/new.rego", "owned"},
		{`conftest test "$ASSIZE_PLAN_JSON" -p "$RULES"`, "any/m.rego", "owned"},
		{`conftest test "$ASSIZE_PLAN_JSON"`, "web/conftest.toml", "owned"},
		{`conftest test - -d ../a,../limits`, "limits/x.json", "owned"},
		{`conftest test - --data=limits.json`, "web/limits.json", "owned"},
		{`opa eval -b ${ASSIZE_ROOT}/rules data.deny`, "rules/data.json", "owned"},
		{`conftest test - && checkov -d charts`, "charts/values.yaml", "exposed"},
		{`conftest verify -p policy`, "policy/m.rego", "exposed"},
		{`sh ../scripts/$ASSIZE_STACK-lint`, "scripts/prod/app-lint", "owned"},
		{`"${ASSIZE_ROOT}/scripts/${ASSIZE_STACK}_lint"`, "scripts/app_lint", "owned"},
		{`sh ../scripts/$ASSIZE_STACK-lint`, "scripts/helper", "exposed"},
		{`sh $ASSIZE_STACK.sh`, "app/app.sh", "exposed"},
		{`sh "$(cat name)"`, "app/x", "exposed"},
		{`checkov -f k8s/d.yaml --framework kubernetes`, "app/k8s/d.yaml", "exposed"},
		{`checkov --skip-download --file=./Dockerfile`, "app/Dockerfile", "exposed"},
		{`A=b checkov -f a/b.yaml "a/c.yaml" --config-file ci/scan.yaml`, "app/a/c.yaml", "exposed"},
		{`checkov -f a/b.yaml --config-file ci/scan.yaml`, "ci/scan.yaml", "owned"},
		{`conftest test -p ../pol manifests/app.yaml`, "app/manifests/app.yaml", "exposed"},
		{`conftest test --policy=../pol --no-color - < k8s/d.yaml`, "app/k8s/d.yaml", "exposed"},
		{`cat k8s/d.yaml | conftest test -`, "app/k8s/d.yaml", "exposed"},
		{`cat ci/lint | sh`, "ci/lint", "owned"},
		{`conftest test $(sh ci/list.sh)`, "ci/list.sh", "owned"},
		{`shellcheck user-data.sh && sh ci/more.sh`, "app/user-data.sh", "exposed"},
		{`shellcheck user-data.sh && sh ci/more.sh`, "ci/more.sh", "owned"},
		{`semgrep -f ci/rules.yaml src/a.py`, "ci/rules.yaml", "owned"},
		{`./bin/trivy config --config=ci/t.yaml k8s/d.yaml`, "app/bin/trivy", "owned"},
		{`./bin/trivy config --config=ci/t.yaml k8s/d.yaml`, "ci/t.yaml", "owned"},
		{`./bin/trivy config --config=ci/t.yaml k8s/d.yaml`, "app/k8s/d.yaml", "exposed"},
		{`make lint`, "app/Makefile", "exposed"},
		{`make lint`, "app/main.tf", ""},
		{`make lint`, "README.md", ""},
		{`tofu fmt -check`, "app/Makefile", ""},
	} {
		owned, exposed := checkspec.Definition{Command: tc.command}.SplitChanges([]string{tc.file})
		if (len(owned) > 0) != (tc.want == "owned") || (len(exposed) > 0) != (tc.want == "exposed") {
			t.Errorf("%s: owned %q, exposed %q; want %s to be %q", tc.command, owned, exposed, tc.file, tc.want)
		}
	}
}
