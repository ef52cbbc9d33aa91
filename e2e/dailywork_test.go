//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

// otherReaders are stacks of Terraform and Terragrunt. The server stores their states.
var otherReaders = map[string]string{
	"edge/.assize.yaml": "tool: terraform\nenvironment: staging\ninputs: {url: {stack: 'app:dev'}, token: {stack: 'keys:dev'}}\nafter: ['app:staging']\n",
	"edge/main.tf": `terraform {
  backend "local" {}
}
variable "url" {}
variable "token" { sensitive = true }
resource "terraform_data" "route" { triggers_replace = [var.url, var.token] }
`,
	"keys/.assize.yaml": "instances: [dev]\ndepends_on: [app]\n",
	"keys/main.tf": `variable "stamp" {}
resource "terraform_data" "key" { input = var.stamp }
output "token" {
  value     = "hidden-token"
  sensitive = true
}
`,
	"keys/terragrunt.hcl": `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_repo_root()}/${get_env("ASSIZE_INSTANCE")}.tfstate" }
}
inputs = { stamp = uuid() }
`,
}

// TestWorkingDay follows the guide, and then promotes a change in a pull request.
func TestWorkingDay(t *testing.T) {
	t.Parallel()
	j := newGuideJourney(t)
	cloud, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	j.check(err)
	t.Cleanup(cloud.Stop)
	j.check(cloud.CreateBucket("assize-example-state"))
	j.check(os.Symlink(installedPath(t, terraform.path), filepath.Join(j.dir, "bin", "terraform")))
	g := j.connectExample("environments", cloud.URL())
	j.followGuide(j.readFile("../docs/guides/instances.md"))

	for name, content := range otherReaders {
		j.writeFile("estate/"+name, content)
	}
	head := strings.TrimSpace(j.run("/bin/bash", "-ec", `cd estate; sed -i s/v2/v3/ app/main.tf; echo 'terragrunt: {enabled: true}' >>assize.yaml
		git add -A; git commit -qm Release; git push -q origin release 2>/dev/null; git rev-parse HEAD`))
	g.Open("author", "release")
	j.expectText(j.conversation, "Ready to apply 5 stacks", "6 to update, 2 to create")

	g.callApi("reviewer", "POST /repos/"+repositoryName+"/pulls/1/reviews", object{"event": "COMMENT", "body": "assize apply"}, nil)
	g.Comment(1, "author", "assize apply --environment prod")
	j.expectText(j.conversation, "earlier environments must be applied first", "`dev` → `staging` → `prod`", "wrote it in a review")
	g.Comment(1, "author", `assize skip app:prod --reason "Change freeze"`)
	g.Comment(1, "author", "assize apply")
	j.expectText(j.conversation, "Applied 4 stacks; 1 stack skipped", "pending after the merge: Change freeze")
	j.expectCheck(head, "assize/apply", "success")

	production := func() string {
		state, err := cloud.Object("assize-example-state", "app/prod.tfstate")
		j.check(err)
		return state
	}
	j.check(g.Merge(1, "author"))
	j.expectText(j.conversation, "1 stack held", "held until you promote it")
	j.expectText(func() string { return j.run(*assize, "output", "-C", "estate", "--raw", "token", "keys:dev") }, "hidden-token")
	if strings.Contains(production(), "v3") || strings.Contains(j.conversation(), "hidden-token") {
		t.Fatalf("production was applied, or the token is shown:\n%s", j.conversation())
	}
	g.Comment(1, "author", "assize apply")
	j.expectText(production, "v3")
}
