//go:build e2e

package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge/gittest"
)

// The apply of promotedModule needs its own environment's logins, and a secret that has two lines.
const promotedModule = `# These names add the other logins: "azurerm", "google".
variable "name" {}
variable "plain" { default = "" }
variable "region" { default = "unreviewed" }
variable "size" { default = "unreviewed" }
module "shared" { source = "./shared" }
output "plain" { value = "${var.plain}-${terraform_data.a.triggers_replace}" }
output "settings" { value = "${var.region} ${var.size} ${module.shared.owner}" }
resource "terraform_data" "a" {
  triggers_replace = %q
  provisioner "local-exec" {
    command = "test \"$CERTIFICATE\" = 'secret of\nthe ${var.name}' -a \"$ARM_USE_OIDC $ARM_CLIENT_ID\" = 'true ${var.name}' -a ! -e ~/${var.name}-outage"
  }
  provisioner "local-exec" { command = "grep -q token-for-sts.amazonaws.com \"$AWS_WEB_IDENTITY_TOKEN_FILE\"" }
}
`

const (
	promotedSecret = "Kq83-not-marked"
	promotedRole   = "arn:aws:iam::123456789012:role/apply"
	packageSize    = 6_000_000
)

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
	if findings := lintWorkflow(t, s.config); findings != "" {
		t.Error(findings)
	}
	var args []string
	for _, name := range []string{"dev", "production"} {
		prefix := strings.ToUpper(name)
		args = append(args,
			"--var", prefix+"_VARIABLES=TF_VAR_region=region-of-"+name,
			"-s", prefix+"_SECRETS=TF_VAR_plain="+promotedSecret,
			"-s", prefix+"_PLAN_ENV=TF_VAR_size=large",
			"-s", prefix+"_APPLY_ENV=CERTIFICATE<<END\nsecret of\nthe "+name+"\nEND",
			"--var", prefix+"_APPLY_ARM_CLIENT_ID="+name,
			"--var", prefix+"_APPLY_AWS_ROLE_ARN="+promotedRole)
	}
	s.useAct(s.config, args...)
	s.promote()
}

func TestPipelineOnGitLabPromotes(t *testing.T) {
	t.Parallel()
	s := newPipelineSite(t)
	s.generatePipeline("gitlab", gitLabFile)
	args := []string{"--manual", "approve", "--variable", "AWS_ID_TOKEN=token-for-sts.amazonaws.com", "--variable", "AZURE_ID_TOKEN=token"}
	for _, name := range []string{"dev", "production"} {
		for _, variable := range []string{
			"VARIABLES=TF_VAR_region=region-of-" + name, "SECRET_TF_VAR_plain=" + promotedSecret, "PLAN_TF_VAR_size=large",
			"APPLY_CERTIFICATE=secret of\nthe " + name, "APPLY_ARM_CLIENT_ID=" + name, "APPLY_AWS_ROLE_ARN=" + promotedRole,
		} {
			args = append(args, "--variable", strings.ToUpper(name)+"_"+variable)
		}
	}
	s.useGitLab(args...)

	// The emulator does not wait for a child pipeline, so read the one that a job has written.
	runJobs, hasRun := s.runJobs, false
	s.runJobs = func(clone string, number int) ([]byte, error) {
		out, err := runJobs(clone, number)
		approval, _ := os.ReadFile(filepath.Join(s.dir, clone, ".assize-ci/approval.yml")) // not every pipeline has one
		if strings.Contains(string(approval), "when: manual") != strings.Contains(string(out), "production  applied") {
			t.Errorf("want an approval exactly if production is applied, got %q:\n%s", approval, out)
		}
		if !hasRun { // the first pipeline deploys the package
			hasRun = true
			s.expectSmallApproval(clone)
		}
		return out, err
	}
	s.promote()
}

// expectSmallApproval checks GitLab's limit for the archive of a child pipeline, which the emulator lacks.
func (s *pipelineSite) expectSmallApproval(clone string) {
	const limit = 5 << 20
	measure := func(job string) (size int64) {
		s.check(filepath.Walk(filepath.Join(s.dir, clone, ".gitlab-ci-local/artifacts", job), func(_ string, info os.FileInfo, err error) error {
			if err == nil {
				size += info.Size()
			}
			return err
		}))
		return size
	}
	source := regexp.MustCompile(`artifact: \S+, job: ([\w-]+)`).FindStringSubmatch(s.config)[1]
	if plans, approval := measure("plan-production"), measure(source); plans < limit || approval > limit {
		s.t.Errorf("the plans have %d bytes and the approval %d; want only the plans above %d", plans, approval, limit)
	}
}

// generatePipeline commits two units with a private submodule, a stack with a large package, and a pipeline that builds the last commit of this repository.
func (s *pipelineSite) generatePipeline(service, file string) {
	out, err := exec.Command("sh", "-ec", "git rev-parse --show-toplevel HEAD; go env GOROOT GOCACHE GOMODCACHE").Output()
	s.check(err)
	facts := strings.Split(string(out), "\n")
	s.check(os.Symlink(filepath.Join(facts[2], "bin", "go"), s.dir+"/bin/go"))
	s.setenv("GOCACHE="+facts[3], "GOMODCACHE="+facts[4], "GOPROXY=off")

	s.writeFile("release/terragrunt_linux_amd64", "#!/bin/sh\nexec '"+installedPath(s.t, "../.bin/e2e/terragrunt-1.0")+"' \"$@\"\n")
	s.run("/bin/sh", "-ec", "cd release; cp terragrunt_linux_amd64 terragrunt_linux_arm64; sha256sum terragrunt_* >SHA256SUMS")

	function := make([]byte, packageSize)
	_, _ = rand.Read(function) // never fails
	shared := s.fake.Project("acme/cloud/shared").Commit("main", map[string]string{"main.tf": `output "owner" { value = "platform" }`})
	s.submodule = "module/shared"
	s.project.Commit("main", map[string]string{
		".gitmodules":               fmt.Sprintf("[submodule \"shared\"]\npath = %s\nurl = %s/acme/cloud/shared.git\n", s.submodule, s.fake.URL),
		s.submodule:                 gittest.SubmodulePrefix + shared,
		"function/function.zip":     "PK" + string(function),
		"function/main.tf":          s.stackText("function", `filebase64sha256("${path.module}/function.zip")`),
		"assize.yaml":               "tool: tofu\nterragrunt: {enabled: true}\n",
		"module/main.tf":            fmt.Sprintf(promotedModule, "first"),
		"dev/terragrunt.hcl":        fmt.Sprintf(promotedUnit, "dev", s.backendText("dev")),
		"production/terragrunt.hcl": fmt.Sprintf(promotedUnit, "production", s.backendText("production")),
	})
	clone := s.cloneBranch("main")
	s.run(*assize, "init", "--ci", service, "-C", clone, "--drift", "--environment", "dev=dev", "--environment", "production",
		"--install-from", "file://"+facts[0], "--install-commit", facts[1])
	s.project.Commit("main", map[string]string{"assize.yaml": s.readFile(filepath.Join(s.dir, clone, "assize.yaml"))})
	s.commitPipeline(file, s.readFile(filepath.Join(s.dir, clone, file)))
}

func (s *pipelineSite) promote() {
	s.expectPipeline("main", 0, true, "production  applied")
	s.expectState("function", "triggers_replace")
	for _, name := range []string{"dev", "production"} {
		s.expectState(name, "region-of-"+name+" large platform")
		s.expectState(name, promotedSecret+"-first")
	}

	// The reviewed replacement reaches production only once dev has it.
	s.project.Commit("topic", map[string]string{"module/main.tf": fmt.Sprintf(promotedModule, "second")})
	n := s.project.Open("author", "topic")
	s.expectPipeline("topic", n, true, "production  planned")
	if text := s.comments(); !strings.Contains(text, "plain") || strings.Contains(text, promotedSecret) {
		s.t.Errorf("want the output without its secret:\n%s", text)
	}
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
