//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

func TestLayoutsOnLaptop(t *testing.T) {
	forEachLayout(t, func(t *testing.T, files firstFiles) (promoter, *moto.Server) {
		p := laptopPromoter{newGuideJourney(t).deployment}
		aws := startStateBucket(p.deployment)
		p.setenv(aws.Env()...)
		p.setenv("CHECKPOINT_DISABLE=1")
		p.check(os.Symlink(installedPath(t, terragruntProgram), filepath.Join(p.dir, "bin", "terragrunt")))
		p.writeFile(".gitconfig", "[user]\nname = author\nemail = author@example.test\n")
		p.writeFiles("estate", files(aws))
		p.run("/bin/bash", "-ec", "cd estate; git init -qb main; git add -A; git commit -qm Add; git switch -qc release")
		return p, aws
	})
}

func TestLayoutsOnGitHub(t *testing.T) {
	forEachLayout(t, func(t *testing.T, files firstFiles) (promoter, *moto.Server) {
		p := newPipelinePromoter(t, files, "github", gitHubFile)
		p.useAct(p.config)
		return p, p.aws
	})
}

func TestLayoutsOnGitLab(t *testing.T) {
	forEachLayout(t, func(t *testing.T, files firstFiles) (promoter, *moto.Server) {
		p := newPipelinePromoter(t, files, "gitlab", gitLabFile)
		p.useGitLab("--manual", "approve")
		return gitLabPromoter{p}, p.aws
	})
}

func TestLayoutsOnGitea(t *testing.T) {
	forEachLayout(t, func(t *testing.T, files firstFiles) (promoter, *moto.Server) {
		p := &giteaPromoter{journey: newGuideJourney(t)}
		p.aws = startStateBucket(p.deployment)
		p.writeFiles("source", files(p.aws))
		p.gitea = p.hostDirectory(filepath.Join(p.dir, "source"), p.aws.URL())
		p.connectGitea(p.gitea, p.aws.URL())
		return p, p.aws
	})
}

func startStateBucket(d *deployment) *moto.Server {
	aws, err := moto.Start(installedPath(d.t, "../.bin/e2e/moto"))
	d.check(err)
	d.t.Cleanup(aws.Stop)
	d.check(aws.CreateBucket("states"))
	return aws
}

func (d *deployment) writeFiles(dir string, files map[string]string) {
	for name, content := range files {
		d.writeFile(dir+"/"+name, content)
	}
}

type laptopPromoter struct{ *deployment }

func (p laptopPromoter) release(change map[string]string) {
	p.writeFiles("estate", change)
	p.run(*assize, "plan", "-C", "estate")
	for _, name := range []string{"dev", "staging", "prod"} {
		p.run(*assize, "apply", "-C", "estate", "--environment", name)
	}
}

func (p laptopPromoter) failInDev(change map[string]string) {
	p.writeFiles("estate", change)
	p.run(*assize, "plan", "-C", "estate")
	out, err := p.newCommand(p.t.Context(), *assize, "apply", "-C", "estate").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "1 failed") {
		p.t.Fatalf("want one failed stack, got %v:\n%s", err, out)
	}
}

func (p laptopPromoter) hotfix(change map[string]string, key string) {
	p.writeFiles("estate", change)
	p.run(*assize, "plan", "-C", "estate", key)
	p.run(*assize, "apply", "-C", "estate", key)
}

// A pipelinePromoter runs the pipeline that assize init --ci writes for the listed environments.
type pipelinePromoter struct{ *pipelineSite }

func newPipelinePromoter(t *testing.T, files firstFiles, service, file string) pipelinePromoter {
	s := newPipelineSite(t)
	s.writeFile("release/terragrunt_linux_amd64", "#!/bin/sh\nexec '"+installedPath(t, terragruntProgram)+"' \"$@\"\n")
	s.run("/bin/sh", "-ec", "cd release; cp terragrunt_linux_amd64 terragrunt_linux_arm64; sha256sum terragrunt_* >SHA256SUMS")
	s.project.Commit("main", files(s.aws))
	clone := s.cloneBranch("main")
	s.run(*assize, "init", "--ci", service, "-C", clone, "--install-from", "https://127.0.0.1:1/release") // the site's curl reads a directory
	s.commitPipeline(file, s.readFile(filepath.Join(s.dir, clone, file)))
	return pipelinePromoter{s}
}

func (p pipelinePromoter) release(change map[string]string) {
	p.project.Commit("topic", change)
	n := p.project.Open("author", "topic")
	p.expectPipeline("topic", n, true, "1 planned")
	if text := p.comments(); !strings.Contains(text, "`prod`") {
		p.t.Errorf("no review names the last environment:\n%s", text)
	}
	p.check(p.project.Merge(n, "author"))
	p.expectPipeline("main", 0, true, "2 applied")
}

func (p pipelinePromoter) failInDev(change map[string]string) {
	p.project.Commit("main", change)
	p.expectPipeline("main", 0, false, "it waits for ")
}

func (p pipelinePromoter) hotfix(change map[string]string, key string) {
	p.project.Commit("main", change)
	p.inputs = map[string]string{"stacks": key}
	p.expectPipeline("main", 0, true, key+" is named, so it does not wait")
}

type gitLabPromoter struct{ pipelinePromoter }

// failInDev also starts production's jobs by name. GitLab would run them, because it looks only at the jobs that a job
// needs directly, but the emulator skips a job if any of its ancestors has failed.
func (p gitLabPromoter) failInDev(change map[string]string) {
	p.pipelinePromoter.failInDev(change)
	wholePipeline := p.runJobs
	p.useGitLab("--no-needs", "plan-prod", "apply-prod")
	p.expectPipeline("main", 0, false, "it waits for ")
	p.runJobs = wholePipeline
}

// A giteaPromoter comments on pull requests, which a server applies.
type giteaPromoter struct {
	*journey
	aws    *moto.Server
	gitea  *giteaServer
	number int // of the open pull request
	head   string
}

// push commits a change to the open pull request, or to a new one, and waits for its plans.
func (p *giteaPromoter) push(change map[string]string, branch string) {
	p.writeFiles("estate", change)
	p.head = strings.TrimSpace(p.run("/bin/bash", "-ec", `cd estate; git commit -qam Change; git push -q origin "HEAD:refs/heads/$0" 2>/dev/null; git rev-parse HEAD`, branch))
	if p.number == 0 {
		p.number = p.gitea.Open("author", branch)
	}
	p.awaitCheck("assize/plan")
}

// awaitCheck waits for a check of the head to pass. Unlike [journey.expectCheck], it gives up when the check fails.
func (p *giteaPromoter) awaitCheck(name string) {
	p.t.Helper()
	p.await(name, func() bool {
		state := p.gitea.checkState(p.head, name)
		if state == "failure" {
			p.t.Fatalf("%s has failed:\n%s", name, p.gitea.conversation(p.number))
		}
		return state == "success"
	})
}

// commandResult matches the reply to a command, or the comment with which its apply ends.
var commandResult = regexp.MustCompile(`(?s)(Apply (refused|succeeded|failed|stopped)|\*\*Skipped).*`)

// command comments, and expects the texts in the result.
func (p *giteaPromoter) command(text string, want ...string) {
	p.t.Helper()
	p.gitea.Comment(p.number, "author", text)
	var result string
	p.await("the result of "+text, func() bool {
		all := p.gitea.conversation(p.number)
		result = commandResult.FindString(all[strings.LastIndex(all, "\n"+text+"\n"):])
		return result != ""
	})
	for _, part := range want {
		if !strings.Contains(result, part) {
			p.t.Fatalf("want %q after %s, got:\n%s", part, text, p.gitea.conversation(p.number))
		}
	}
}

func (p *giteaPromoter) merge() {
	p.awaitCheck("assize/apply")
	p.check(p.gitea.Merge(p.number, "author"))
	p.number = 0
	p.run("/usr/bin/env", "git", "-C", "estate", "pull", "-q", "--ff-only", "origin", "main")
}

func (p *giteaPromoter) release(change map[string]string) {
	p.push(change, "first")
	p.expectText(p.conversation, "dev → staging → prod")
	p.command("assize apply --environment prod", "earlier environments must be applied first")
	p.command("assize apply --environment dev", "Apply succeeded")
	expectReleases(p.t, p.aws, "dev/app=1 staging/app=none prod/app=none dev/dns=1 prod/dns=none")
	p.command("assize apply", "Apply succeeded")
	p.merge()
}

func (p *giteaPromoter) failInDev(change map[string]string) {
	p.push(change, "second")
	p.command("assize apply", "Apply failed", "The release does not start", "Not applied: ")
}

func (p *giteaPromoter) hotfix(change map[string]string, key string) {
	p.push(change, "second")
	p.command(`assize skip --environment dev --environment staging --reason "Hotfix"`, "**Skipped**")
	p.command("assize apply "+key, "Apply succeeded")
}
