//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/tools/moto"
)

// TestTerragrunt covers what plain Terragrunt does differently: mocks, stale plans and exit codes.
func TestTerragrunt(t *testing.T) { runScripts(t, "terragrunt", tofu) }

// TestAdoptTerragrunt follows the guide with examples/terragrunt, the AWS provider and Gitea.
func TestAdoptTerragrunt(t *testing.T) {
	t.Parallel()
	j := newGuideJourney(t)
	cloud, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	j.check(err)
	t.Cleanup(cloud.Stop)
	j.check(cloud.CreateBucket("assize-example-state"))
	g := j.connectExample("terragrunt", cloud.URL())

	page := j.readFile("../docs/guides/adopt-terragrunt.md")
	before, after, _ := strings.Cut(page, "Open a pull request from")
	j.followGuide(before)
	g.Open("author", "move")
	j.expectText(j.conversation, "Ready to apply 2 stacks", "live/app", "10.30.16.0/20", "known after apply")
	g.Comment(1, "author", "assize apply")
	j.expectCheck(strings.TrimSpace(j.run("/usr/bin/env", "git", "-C", "estate", "rev-parse", "HEAD")), "assize/apply", "success")
	j.followGuide(after)

	state, err := cloud.Object("assize-example-state", "live/app.tfstate")
	if text := state + j.conversation(); err != nil || !strings.Contains(state, "10.30.16.0/20") || strings.Contains(text, "vpc-mock") || strings.Contains(text, "192.0.2.") {
		t.Errorf("the state and the comments are %s, %v", text, err)
	}
}

// connectExample hosts an example and connects its repository to the server.
func (j *journey) connectExample(name, endpoint string) *giteaServer {
	g := j.hostExample(name, endpoint)
	j.connectGitea(g, endpoint)
	return g
}

// connectGitea connects the hosted repository to the server, whose runs then use the AWS emulator at endpoint.
func (j *journey) connectGitea(g *giteaServer, endpoint string) {
	j.run(*assize, "forge", "add", "gitea", "--url", g.url, "--token-file", j.writeFile("token", g.botToken+"\n"))
	j.run(*assize, "repo", "connect", repositoryName)
	j.run(*assize, "variable", "set", "--repository", repositoryName, "--env", "--pull-requests", "--file", j.writeFile("aws.env", strings.Join(moto.Env(endpoint), "\n")+"\nGOGC=400\n"))
}

// hostExample starts a server and a Gitea that has the example. Guides run in its clone, estate.
func (j *journey) hostExample(name, endpoint string) *giteaServer {
	return j.hostDirectory("../examples/"+name, endpoint)
}

// hostDirectory is [journey.hostExample] for the files of any directory.
func (j *journey) hostDirectory(dir, endpoint string) *giteaServer {
	providers, forgeAddress := j.useLauncherMirror(), j.freeAddress()
	j.check(os.Symlink(installedPath(j.t, terragruntProgram), filepath.Join(j.dir, "bin", "terragrunt")))
	j.t.Cleanup(func() { j.check(daemontest.DeleteSandboxes(filepath.Dir(j.ca))) })
	j.setenv("DATABASE_URL="+postgrestest.URL(j.t), "ASSIZE_ARTIFACTS="+j.t.TempDir(), "ASSIZE_ARTIFACT_KEY="+j.run(*assize, "server", "keygen"))
	j.start(*assize, "server", "--data", filepath.Dir(j.ca), "--listen", j.host, "--tool-mirror", "https://"+j.host, "--provider-mirror", providers,
		"--allow-network", forgeAddress+","+strings.TrimPrefix(endpoint, "http://"))
	j.awaitListener(j.host)
	g := startGitea(j.deployment, forgeAddress, j.ca)
	j.repo = g
	j.setenv(moto.Env(endpoint)...)
	j.setenv("ASSIZE_SERVER_URL=https://"+j.host, "ASSIZE_API_KEY="+strings.TrimSpace(j.readFile(filepath.Join(filepath.Dir(j.ca), "admin-token"))), "ASSIZE_CA="+j.ca,
		"CHECKPOINT_DISABLE=1", "GOGC=400")

	j.writeFile(".gitconfig", "[user]\nname = author\nemail = author@example.test\n")
	j.check(os.CopyFS(filepath.Join(j.dir, "estate"), os.DirFS(dir)))
	j.run("/bin/bash", "-ec", `cd estate; git init -qb main; git add -A; git commit -qm Add; git remote add origin "$0"; git push -q origin main`, g.remoteURL("author"))
	j.reader.Dir = filepath.Join(j.dir, "estate")
	return g
}
