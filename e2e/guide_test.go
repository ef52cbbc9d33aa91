//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/guidetest"
	"github.com/assize-iac/assize/tools/moto"
)

const releaseModule = `variable "name" {}
resource "terraform_data" "this" { input = var.name }
`

// TestFirstPullRequest follows the guide. The test itself only does what the guide lists as
// prerequisites, and what its reader does in Gitea's pages.
func TestFirstPullRequest(t *testing.T) {
	t.Parallel()
	j := newGuideJourney(t)
	cloud, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	j.check(err)
	t.Cleanup(cloud.Stop)
	j.check(cloud.CreateBucket("acme-states"))
	forgeAddress := j.freeAddress()
	page := strings.NewReplacer("https://git.example.com", "http://"+forgeAddress, "localhost:8443", j.host, "--poll-interval 10s", "--poll-interval 1s",
		"acme/infra", repositoryName, "acme/modules", "teahouse/modules", "cd infra", "cd estate").Replace(j.readFile("../docs/get-started/first-pull-request.md"))
	first, rest, _ := strings.Cut(page, "## Check the webhook")
	beforeComment, _, _ := strings.Cut(first, "\n> ")
	if n := len(regexp.MustCompile(`(?m)^    (\$ )?assize `).FindAllString(beforeComment, -1)); n > 2 {
		t.Errorf("the guide has %d Assize commands before the first comment, want at most 2", n)
	}
	g := startGitea(j.deployment, forgeAddress, j.writeFile("no-authority.pem", "")) // as for a new user, it rejects the server's certificate
	j.prepareGuide(g, cloud.URL())
	g.callApi("admin", "DELETE "+giteaRepository+"/branch_protections/main", nil, nil) // the reader works alone
	start := regexp.MustCompile(`assize server .*\\\n.*`).FindString(page)
	j.startGuideServer(start + " --allow-network " + strings.TrimPrefix(cloud.URL(), "http://"))

	j.followGuide(first)
	head := strings.TrimSpace(j.run("/usr/bin/env", "git", "-C", "estate", "rev-parse", "HEAD"))
	comments := blockQuote.FindAllString(page, -1)
	g.Open("author", "app")
	j.expectComment(comments[0])
	g.Comment(1, "author", "assize apply")
	j.expectComment(comments[1])
	j.expectCheck(head, "assize/apply", "success")
	j.check(g.Merge(1, "author"))

	export := regexp.MustCompile(`export ASSIZE_CA=.*\n`).FindString(rest)
	j.setenv("BASH_ENV=" + j.writeFile("exports", export))
	j.followGuide(rest)
	head = strings.TrimSpace(j.run("/usr/bin/env", "git", "-C", "estate", "rev-parse", "HEAD"))
	second := g.Open("author", "release")
	j.expectCheck(head, "assize/plan", "success")
	g.Comment(second, "author", "assize apply")
	j.expectCheck(head, "assize/apply", "success")
	j.check(g.Merge(second, "author"))
	state, err := cloud.Object("acme-states", "release.tfstate")
	if err != nil || !strings.Contains(state, "module.release") {
		t.Fatalf("the state in S3 is %q, %v", state, err)
	}
	j.withholdSecrets(g)
}

// newGuideJourney returns a journey in an empty home directory.
func newGuideJourney(t *testing.T) *journey {
	dir, err := os.MkdirTemp("", "assize-guide") // t.TempDir is closed to the account of Postgres
	j := &journey{deployment: &deployment{t: t, dir: dir}, ca: filepath.Join(dir, "assize-data", "ca.pem")}
	j.check(err)
	t.Cleanup(func() { j.check(os.RemoveAll(dir)) })
	j.check(os.Chmod(dir, 0o711))
	j.check(os.Mkdir(filepath.Join(dir, "bin"), 0o755))
	j.check(os.Symlink(installedPath(t, *assize), filepath.Join(dir, "bin", "assize")))
	j.host = j.freeAddress()
	j.setenv("HOME="+dir, "PATH="+filepath.Join(dir, "bin")+":"+installedPath(t, "../.bin")+":"+os.Getenv("PATH"))
	j.reader = guidetest.Reader{Dir: dir, Bash: func(args ...string) string { return j.run("/bin/bash", args...) }}
	return j
}

// followGuide takes the steps of a page, or of a part of one.
func (j *journey) followGuide(text string) {
	j.t.Helper()
	if err := j.reader.Follow(text); err != nil {
		j.t.Error(err)
	}
}

// startGuideServer adds mirrors that rule out downloads. The server is stopped gently,
// because it must stop its private Postgres.
func (j *journey) startGuideServer(command string) {
	ctx, stop := context.WithCancel(context.Background())
	cmd := j.newCommand(ctx, "/bin/bash", "-c", "exec "+command+" --grace 1s --tool-mirror https://"+j.host+" --provider-mirror ~/bin >server.log 2>&1")
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, patience
	log := j.writeFile("server.log", "")
	j.check(cmd.Start())
	j.t.Cleanup(func() {
		stop()
		_ = cmd.Wait() // reports the cancellation
		if text := j.readFile(log); j.t.Failed() {
			j.t.Log(text[max(0, len(text)-3000):])
		}
		j.check(daemontest.DeleteSandboxes(filepath.Dir(j.ca)))
	})
	j.await("the server", func() bool { return strings.Contains(j.readFile(log), "Assize is ready") })
}

func (j *journey) prepareGuide(g *giteaServer, endpoint string) {
	j.writeFile("gitea-token", g.botToken+"\n")
	j.writeFile("plan.env", "AWS_ACCESS_KEY_ID=dummy-reader\nAWS_SECRET_ACCESS_KEY=dummy-reading\n")
	j.writeFile("apply.env", "AWS_ACCESS_KEY_ID=dummy-writer\nAWS_SECRET_ACCESS_KEY=dummy-writing\n")
	j.writeFile(".gitconfig", fmt.Sprintf("[user]\nname = author\nemail = author@example.test\n[url %q]\ninsteadOf = %s/%s.git\n", g.remoteURL("author"), g.url, repositoryName))
	g.callApi("admin", "POST /orgs/teahouse/repos", object{"name": "modules", "default_branch": "main", "private": true}, nil)
	j.writeFile("modules/release/main.tf", releaseModule)
	j.run("/bin/bash", "-c", "cd modules && git init -q && git add -A && git commit -qm Add && git push -q $0 HEAD:refs/heads/main",
		strings.Replace(g.remoteURL("author"), repositoryName, "teahouse/modules", 1))
	j.files = map[string]string{"assize.yaml": fmt.Sprintf("env:\n  AWS_ENDPOINT_URL: %[1]s\n  AWS_ENDPOINT_URL_STS: %[1]s\n  AWS_EC2_METADATA_DISABLED: 'true'\n", endpoint)}
	j.push(g)
}

var blockQuote = regexp.MustCompile(`(?m)(^>.*\n)+`)

// varyingMarkup matches a link, capturing its text, or an abbreviated commit.
var varyingMarkup = regexp.MustCompile(`\[([^]]*)\]\([^)]*\)|\b[0-9a-f]{8}\b`)

// expectComment waits for the comment that a block quote of the guide shows.
func (j *journey) expectComment(quote string) {
	j.t.Helper()
	lines := func(text string) []string { return strings.Split(varyingMarkup.ReplaceAllString(text, "$1"), "\n") }
	shown := lines("...\n" + regexp.MustCompile(`(?m)^> ?`).ReplaceAllString(quote, "") + "...")
	j.expectText(func() string { return fmt.Sprint(guidetest.Matches(shown, lines(j.conversation()))) }, "true")
}

// withholdSecrets goes beyond the guide: a plan waits for an approval, and its module has an SSH source.
func (j *journey) withholdSecrets(g *giteaServer) {
	j.setenv("ASSIZE_CA=" + j.ca)
	j.expectText(func() string { return j.run(*assize, "repo", "connect", repositoryName, "--secrets", "after-approval") }, "once the pull request is approved")
	file := filepath.Join("estate", "release", "main.tf")
	j.writeFile(file, strings.NewReplacer("git::"+g.url+"/", "git@127.0.0.1:", `"first"`, `"second"`).Replace(j.readFile(filepath.Join(j.dir, file))))
	j.run("/bin/bash", "-c", "cd estate && git commit -qam Rename && git push -q origin HEAD:refs/heads/second")
	number := g.Open("author", "second")
	conversation := func() string { return g.conversation(number) }
	j.expectText(conversation, "Waiting to plan 1 stack", "sensitive variables")
	g.Review(number, "reviewer", "APPROVED")
	j.expectText(conversation, "Ready to apply 1 stack", `"first" → "second"`)
}
