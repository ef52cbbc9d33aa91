//go:build e2e

package e2e

import (
	"path/filepath"
	"strings"
	"testing"
)

const scannerSettings = `tool: tofu
exceptions: exceptions.yaml
checks:
  - name: tflint
    command: tflint --format sarif
    format: sarif
  - name: checkov
    command: checkov -d . --skip-download --framework terraform --external-checks-dir $ASSIZE_ROOT/checkov -o sarif --output-file-path $ASSIZE_REPORT,
    format: sarif
    files: [checkov]
`

// checkov's own rules need a cloud provider, which would triple the time of each plan.
const checkovRule = `metadata: {id: CKV2_SHOP_1, name: Data must not be public, category: GENERAL_SECURITY}
definition: {cond_type: attribute, resource_types: [terraform_data], attribute: input, operator: not_equals, value: public}
`

const scannerExceptions = `- {rule: CKV2_SHOP_1, files: [app/main.tf], reason: a brochure, owner: shop, expires: 2099-12-31}
- {rule: terraform_naming_convention, address: terraform_data.Legacy, reason: imported, owner: shop, expires: 2099-12-31}
`

// The default branch already has a result of tflint, for its missing required_version.
func TestScannersOnGitea(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	j.exposePrograms("tflint", "checkov")
	address := j.freeAddress()
	j.startServer(address)
	g := startGitea(j.deployment, address, j.ca)
	j.repo = g
	files := appStack("private")
	files["assize.yaml"], files["exceptions.yaml"], files["checkov/public.yaml"] = scannerSettings, "[]\n", checkovRule
	files["app/.tflint.hcl"] = "rule \"terraform_naming_convention\" { enabled = true }\n"
	base := g.Commit("main", files)
	j.run(*assize, "forge", "add", "gitea", "--url", g.url, "--token-file", j.writeFile("token", g.botToken+"\n"))
	j.run(*assize, "repo", "connect", repositoryName)

	j.logStep("Findings block")
	change := appStack("public")
	change["app/main.tf"] += "resource \"terraform_data\" \"Legacy\" {}\n"
	head := g.Commit("change", change)
	g.Open("author", "change")
	findings := []string{"CKV2_SHOP_1", "terraform_data.x", "terraform_naming_convention", "terraform_data.Legacy"}
	j.expectText(j.conversation, findings...)
	j.expectCheck(head, "assize/plan", "failure")
	if text := j.conversation(); strings.Contains(text, "DENY terraform_required_version") {
		t.Errorf("a result on unchanged code is a finding:\n%s", text)
	}

	j.logStep("The pull request cannot remove the checks, configure them, or add exceptions or ignore comments")
	silenced := strings.Replace(change["app/main.tf"], `resource "terraform_data" "Legacy" {}`,
		"# tflint-ignore: terraform_naming_convention\nresource \"terraform_data\" \"Legacy\" {\n  #checkov:skip=CKV2_SHOP_1:no\n  input = \"public\"\n}", 1)
	head = g.Commit("change", map[string]string{"assize.yaml": "tool: tofu\n", "exceptions.yaml": scannerExceptions, "checkov/public.yaml": "\n",
		"app/main.tf": silenced, "app/.checkov.yaml": "skip-check: [CKV2_SHOP_1]\n", "app/.tflint.hcl": "config { disabled_by_default = true }\n"})
	j.expectCheck(head, "assize/plan", "failure")
	j.expectText(j.conversation, append(findings, head[:8], "DENY CKV2_SHOP_1 (checkov) terraform_data.Legacy", "new ignore comments")...)

	j.logStep("Exceptions on the default branch clear the findings")
	g.git("checkout", "--detach", base)
	g.Commit("main", map[string]string{"exceptions.yaml": scannerExceptions})
	j.expectCheck(head, "assize/plan", "success")
	g.Review(1, "reviewer", "APPROVED") // the pull request still removes the checks
	g.Comment(1, "author", "assize apply")
	j.expectCheck(head, "assize/apply", "success")
}

// exposePrograms gives the server's sandboxes programs from tools/install.
func (j *journey) exposePrograms(names ...string) {
	var prefixes, dirs []string
	for _, name := range names {
		program, err := filepath.EvalSymlinks(installedPath(j.t, "../.bin/e2e/"+name))
		j.check(err)
		j.run(program, "--version") // Python cannot cache its bytecode in a read-only mount
		dirs = append(dirs, filepath.Dir(program))
		prefixes = append(prefixes, filepath.Dir(filepath.Dir(program)))
	}
	path := strings.TrimSpace(j.run("/bin/sh", "-c", "echo $PATH"))
	j.setenv("PATH="+path+":"+strings.Join(dirs, ":"), "ASSIZE_RUN_ENV=PATH", "ASSIZE_RUN_MOUNT="+strings.Join(prefixes, ","))
}
