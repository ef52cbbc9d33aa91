//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The apply of promotedModule needs its own environment's secret, which has two lines.
const promotedModule = `# These names add the other logins: "azurerm", "google".
variable "name" {}
variable "plain" { default = "" }
output "plain" { value = "${var.plain}-${terraform_data.a.triggers_replace}" }
resource "terraform_data" "a" {
  triggers_replace = %q
  provisioner "local-exec" {
    command = "test \"$CERTIFICATE\" = 'secret of\nthe ${var.name}' -a \"$ARM_USE_OIDC $ARM_CLIENT_ID\" = 'true ${var.name}' -a ! -e ~/${var.name}-outage"
  }
}
`

const promotedUnit = `terraform { source = "../module" }
inputs = { name = %q }
generate "backend" {
  path      = "backend.tf"
  if_exists = "overwrite"
  contents  = <<END
terraform {
  backend "s3" {%s}
}
END
}
`

func TestPipelineOnGitHubPromotes(t *testing.T) {
	t.Parallel()
	s := newPipelineSite(t)
	s.generatePipeline("github", gitHubFile)
	s.run("../.bin/e2e/actionlint", s.writeFile("lint.yml", s.config))
	const secret = "Kq83-not-marked"
	var args []string
	for _, name := range []string{"dev", "production"} {
		args = append(args, "-s", strings.ToUpper(name)+"_PLAN_ENV=TF_VAR_plain="+secret)
		prefix := strings.ToUpper(name) + "_APPLY_"
		args = append(args, "-s", prefix+"ENV=TF_VAR_plain="+secret+"\nCERTIFICATE<<END\nsecret of\nthe "+name+"\nEND", "--var", prefix+"ARM_CLIENT_ID="+name)
	}
	s.useAct(s.config, args...)
	s.promote()
	if text := s.comments(); !strings.Contains(text, "plain") || strings.Contains(text, secret) {
		t.Errorf("want the output without its secret:\n%s", text)
	}
}

func TestPipelineOnGitLabPromotes(t *testing.T) {
	t.Parallel()
	s := newPipelineSite(t)
	s.generatePipeline("gitlab", gitLabFile)
	args := []string{"--manual", "approve"}
	for _, name := range []string{"dev", "production"} {
		prefix := strings.ToUpper(name) + "_APPLY_"
		args = append(args, "--variable", prefix+"CERTIFICATE=secret of\nthe "+name, "--variable", prefix+"ARM_CLIENT_ID="+name)
	}
	s.useGitLab(args...)

	// The emulator does not wait for a child pipeline, so read the one that the plan job has written.
	runJobs := s.runJobs
	s.runJobs = func(clone string, number int) ([]byte, error) {
		out, err := runJobs(clone, number)
		approval, _ := os.ReadFile(filepath.Join(s.dir, clone, ".assize-ci/approval.yml")) // not every pipeline has one
		if strings.Contains(string(approval), "when: manual") != strings.Contains(string(out), "production  applied") {
			t.Errorf("want an approval exactly if production is applied, got %q:\n%s", approval, out)
		}
		return out, err
	}
	s.promote()
}

// generatePipeline commits two units, and a pipeline that builds the last commit of this repository.
func (s *pipelineSite) generatePipeline(service, file string) {
	out, err := exec.Command("sh", "-ec", "git rev-parse --show-toplevel HEAD; go env GOROOT GOCACHE GOMODCACHE").Output()
	s.check(err)
	facts := strings.Split(string(out), "\n")
	s.check(os.Symlink(filepath.Join(facts[2], "bin", "go"), s.dir+"/bin/go"))
	s.setenv("GOCACHE="+facts[3], "GOMODCACHE="+facts[4], "GOPROXY=off")

	s.writeFile("release/terragrunt_linux_amd64", "#!/bin/sh\nexec '"+installedPath(s.t, "../.bin/e2e/terragrunt-1.0")+"' \"$@\"\n")
	s.run("/bin/sh", "-ec", "cd release; cp terragrunt_linux_amd64 terragrunt_linux_arm64; sha256sum terragrunt_* >SHA256SUMS")

	s.project.Commit("main", map[string]string{
		"assize.yaml":               "tool: tofu\nterragrunt: {enabled: true}\n",
		"module/main.tf":            fmt.Sprintf(promotedModule, "first"),
		"dev/terragrunt.hcl":        fmt.Sprintf(promotedUnit, "dev", s.backendText("dev")),
		"production/terragrunt.hcl": fmt.Sprintf(promotedUnit, "production", s.backendText("production")),
		"production/.assize.yaml":   "after: [dev]\n",
	})
	clone := s.cloneBranch("main")
	s.run(*assize, "init", "--ci", service, "-C", clone, "--drift", "--environment", "dev=dev", "--environment", "production",
		"--install-from", "file://"+facts[0], "--install-commit", facts[1])
	s.commitPipeline(file, s.readFile(filepath.Join(s.dir, clone, file)))
}

func (s *pipelineSite) promote() {
	s.expectPipeline("main", 0, true, "Assize is in the cache.\n")
	s.expectState("production", "first")

	// The reviewed replacement reaches production only once dev has it.
	s.project.Commit("topic", map[string]string{"module/main.tf": fmt.Sprintf(promotedModule, "second")})
	n := s.project.Open("author", "topic")
	s.expectPipeline("topic", n, true, "production  planned")
	s.check(s.project.Merge(n, "author"))
	outage := s.writeFile("dev-outage", "")
	s.expectPipeline("main", 0, false, "it waits for dev")
	s.expectState("production", "first")
	s.check(os.Remove(outage))
	s.expectPipeline("main", 0, true, "production  applied")
	s.expectState("dev", "second")
	s.expectState("production", "second")

	// A direct push needs a manual run, which here names only dev.
	s.project.Commit("main", map[string]string{"module/main.tf": fmt.Sprintf(promotedModule, "third")})
	out := s.expectPipeline("main", 0, false, "no merged pull request showed")
	s.inputs = map[string]string{"stacks": "dev", "accept": regexp.MustCompile(`ASSIZE_ACCEPT=(\w+)`).FindStringSubmatch(out)[1]}
	s.expectPipeline("main", 0, true, "accepted without a review")
	s.expectState("dev", "third")
	s.expectState("production", "second")

	s.inputs = map[string]string{"stacks": "dev", "recover": "restore in dev"}
	if out := s.expectPipeline("main", 0, false, "has no unsaved state"); strings.Contains(out, "The plans are saved") {
		s.t.Errorf("a recovery has also planned:\n%s", out)
	}
}
