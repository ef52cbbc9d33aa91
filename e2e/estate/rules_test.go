//go:build e2e

package estate

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/tools/localgitea"
	"github.com/assize-iac/assize/tools/moto"
)

var bumps = flag.Int("bumps", 10, "the number of image bumps that a rule applies")

const (
	bot     = "renovate"
	appCode = estatetest.App + "/main.tf"
	monitor = "live/dev/monitor" // reads an output of the app
)

// A botTeam is a repository on Gitea in which no person reviews, comments or merges.
type botTeam struct {
	*checkout
	gitea  *localgitea.Server
	server *server
	id     string // of the connected repository
	image  int    // the patch version on the default branch
}

// TestApprovalRules uses the guide's rule for images.
func TestApprovalRules(t *testing.T) {
	if *record || *taskNames != "" {
		return
	}
	b := startBotTeam(t)
	replace := estatetest.Replace
	refused := map[int]string{}
	for reason, edit := range map[string]estatetest.Edit{
		"aws_iam_policy.this[0] is updated":         replace(appCode, `"sqs:SendMessage"`, `"sqs:*"`),
		"provisioner in modules/service/main.tf":    estatetest.InsertAfter("modules/service/main.tf", "  lifecycle {\n    create_before_destroy = true\n  }", `provisioner "local-exec" { command = "true" }`),
		"the provisioner of module.marker":          replace(appCode, "?ref=v1", "?ref=v2"),
		"the output worker_image changes by itself": replace(appCode, "worker:1", "worker:2"),
		"the pull request changes assize.yaml":      replace("assize.yaml", "auto_apply: true", "auto_apply: true\n    max_changes: 99"),
	} {
		refused[b.open(t, b.pushBump(t, len(refused)+100, edit))] = reason
	}

	// This commit has the same author's name as the bot's.
	branch := b.pushBump(t, 200)
	estatetest.Apply(t, b.dir, replace(appCode, ":1.4.200", ":1.4.201"))
	b.commit(t, "Bump again")
	b.run(t, "git", "push", b.origin("admin", "shop"), branch)
	refused[b.open(t, branch)] = `"admin" has pushed to the branch`

	for number, reason := range refused {
		r := b.await(t, number, func(r v1.Rollout) bool { return r.Status == v1.RolloutPlanned && r.ApprovalRule != nil })
		t.Logf("#%d: %s", number, r.ApprovalRule.Describe())
		if !strings.Contains(r.ApprovalRule.Reason, reason) || !strings.Contains(fmt.Sprint(r.Blockers), "approval") {
			t.Errorf("#%d must need a review, because %s; its blockers are %v", number, reason, r.Blockers)
		}
		b.call(t, bot, fmt.Sprintf("PATCH /pulls/%d", number), object{"state": "closed"}, nil) // or each bump would plan it again
	}

	var last v1.Rollout
	for range *bumps {
		number := b.open(t, b.pushBump(t, b.image+1))
		last = b.await(t, number, func(r v1.Rollout) bool { return r.PullRequest.Merged })
		b.image++
		state, err := b.cloud.readState(estatetest.App)
		check(t, err)
		expectShown(t, "the state", state, fmt.Sprintf(":1.4.%d", b.image))
		t.Logf("#%d is merged: %s", number, last.Verdict)
	}
	b.checkRecords(t, last)
}

func (b *botTeam) checkRecords(t *testing.T, r v1.Rollout) {
	var comments []struct{ Body string }
	b.call(t, bot, fmt.Sprintf("GET /issues/%d/comments", r.PullRequest.Number), nil, &comments)
	expectShown(t, "the comments", fmt.Sprint(comments), "**Approved** by the rule `images`", "Started by the rule `images`")

	b.shell = b.with(b.server.env...)
	dir := t.TempDir()
	key, evidence := filepath.Join(dir, "key"), filepath.Join(dir, "evidence")
	check(t, os.WriteFile(key, []byte(b.assize(t, 0, "run", "public-key").stdout), 0o600))
	check(t, os.WriteFile(evidence, []byte(b.assize(t, 0, "run", "evidence", r.Stacks[0].Run).stdout), 0o600))
	expectShown(t, "the evidence", b.assize(t, 0, "verify", evidence, "--key", key).stdout, "by the rule images of commit "+r.ApprovalRule.Commit)
	expectShown(t, "the audit log", b.assize(t, 0, "audit", "list", "--json", "--limit", "200").stdout, "approval_rule", r.ApprovalRule.Commit, "images (approval rule)")

	// A replay assumes that only the author has pushed.
	replayed := b.assize(t, 0, "rollout", "replay", repository).stdout
	if t.Log(replayed); strings.Count(replayed, " approved ") != *bumps+1 {
		t.Errorf("the replay must approve %d pull requests", *bumps+1)
	}
}

func startBotTeam(t *testing.T) *botTeam {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	address := listener.Addr().String()
	b := &botTeam{checkout: newCheckout(t, startCloud(t))}
	b.server = startServer(t, b.shell, address, strings.TrimPrefix(b.cloud.endpoint, "http://"))
	check(t, listener.Close())
	b.gitea, err = localgitea.Start(installedPath(t, "e2e/gitea"), address, b.server.authority, localgitea.ReliableChecks)
	check(t, err)
	t.Cleanup(func() { b.gitea.Stop() })

	for _, name := range []string{"shop", "marker"} {
		check(t, b.gitea.Call("admin", "POST /user/repos", object{"name": name, "default_branch": "main", "private": true}, nil))
	}
	for login, permission := range map[string]string{"assize": "admin", bot: "write"} {
		check(t, b.gitea.AddUser(login))
		b.call(t, "admin", "PUT /collaborators/"+login, object{"permission": permission}, nil)
	}
	b.publishModule(t)
	b.prepareEstate(t)
	deploy(t, b.tool, append(devStacks(), monitor)...)
	b.commit(t, "Deploy dev")
	b.run(t, "git", "push", b.origin("admin", "shop"), "main")

	token, err := b.gitea.CreateBotToken("assize")
	check(t, err)
	check(t, b.server.Ask(t.Context(), v1.SaveForge{Organisation: "default", Name: "gitea", Kind: "gitea", URL: b.gitea.URL, Token: token}, &v1.Forge{}))
	var connected v1.Repository
	check(t, b.server.Ask(t.Context(), v1.ConnectRepository{Organisation: "default", Name: repository}, &connected))
	b.id = connected.ID
	return b
}

// publishModule publishes two versions of a module, which have the same plans.
func (b *botTeam) publishModule(t *testing.T) {
	module := &checkout{shell: shell{t.TempDir(), b.env}}
	module.run(t, "git", "init")
	for i, body := range []string{"", `provisioner "local-exec" { command = "true" }`} {
		check(t, os.WriteFile(filepath.Join(module.dir, "main.tf"), []byte("resource \"terraform_data\" \"this\" {\n"+body+"\n}\n"), 0o600))
		module.commit(t, "Release")
		module.run(t, "git", "push", "--force", b.origin("admin", "marker"), "HEAD:refs/heads/main", fmt.Sprint("HEAD:refs/tags/v", i+1))
	}
}

// prepareEstate adds the rule, a versioned module and a reader of the app. It leaves out production, and the database, which is slow to create.
func (b *botTeam) prepareEstate(t *testing.T) {
	blocks := readGuideBlocks(t)
	images := blocks[slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "id: images") })]
	settings := "approval_rules:\n" + strings.Replace(images, "[bot]", "", 1)
	settings += "apply: {require_approvals: 1, auto_merge: squash}\nenv:\n"
	for _, entry := range moto.Env(b.cloud.endpoint) {
		name, value, _ := strings.Cut(entry, "=")
		settings += fmt.Sprintf("  %s: %q\n", name, value)
	}

	const state = "bucket = \"shop-states\"\nregion = \"us-east-1\"\nuse_path_style = true\n"
	const outputs = estatetest.Data + "/outputs.tf"
	estatetest.Apply(t, b.dir,
		estatetest.Append("assize.yaml", settings),
		estatetest.Remove("live/prod"),
		estatetest.Replace("assize.yaml", "  live/prod: production\n", ""),
		estatetest.Remove(estatetest.Data+"/database.tf"),
		estatetest.Replace(outputs, "module.database.host", `"db.example.test"`),
		estatetest.Replace(outputs, "module.database.database", `"shop"`),
		estatetest.Replace(outputs, "module.database_secret.arn", "module.events.arn"),
		estatetest.Append(appCode, `module "marker" { source = "git::`+b.gitea.URL+`/admin/marker.git?ref=v1" }`),
		estatetest.Append(appCode, `output "worker_image" { value = "worker:1" }`),
		estatetest.Append(monitor+"/main.tf", "terraform {\nbackend \"s3\" {\n"+state+"key = \"dev/monitor.tfstate\"\n}\n}\n"+
			"data \"terraform_remote_state\" \"app\" {\nbackend = \"s3\"\nconfig = {\n"+state+"key = \"dev/app.tfstate\"\n}\n}\n"+
			`resource "terraform_data" "a" { input = data.terraform_remote_state.app.outputs.worker_image }`))
}

func (b *botTeam) origin(login, name string) string {
	return strings.Replace(b.gitea.URL, "//", "//"+login+":"+b.gitea.Password+"@", 1) + "/admin/" + name + ".git"
}

func (b *botTeam) call(t *testing.T, login, route string, in, out any) {
	t.Helper()
	check(t, b.gitea.Call(login, strings.Replace(route, " ", " /repos/"+repository, 1), in, out))
}

// pushBump pushes a new image and further edits to a new branch, and returns its name.
func (b *botTeam) pushBump(t *testing.T, version int, edits ...estatetest.Edit) string {
	branch := fmt.Sprint("bump-", version)
	b.run(t, "git", "fetch", b.origin(bot, "shop"), "main")
	b.run(t, "git", "checkout", "-b", branch, "FETCH_HEAD")
	estatetest.Apply(t, b.dir, append(edits, estatetest.Replace(appCode, fmt.Sprint(":1.4.", b.image), fmt.Sprint(":1.4.", version)))...)
	b.commit(t, "Bump the image")
	b.run(t, "git", "push", b.origin(bot, "shop"), branch)
	return branch
}

func (b *botTeam) open(t *testing.T, branch string) int {
	var opened struct{ Number int }
	b.call(t, bot, "POST /pulls", object{"title": branch, "head": branch, "base": "main"}, &opened)
	return opened.Number
}

// await returns a pull request's newest rollout once done accepts it.
func (b *botTeam) await(t *testing.T, number int, done func(v1.Rollout) bool) (r v1.Rollout) {
	t.Helper()
	for changed := time.Now(); r.Status != v1.RolloutFailed; time.Sleep(300 * time.Millisecond) {
		var page v1.Page[v1.Rollout]
		check(t, b.server.Ask(t.Context(), v1.ListRollouts{Repository: b.id, PullRequest: number}, &page))
		if len(page.Items) > 0 {
			r = v1.Rollout{}
			check(t, b.server.Ask(t.Context(), v1.ShowRollout{Rollout: page.Items[0].ID}, &r))
			if done(r) {
				return r
			}
		}
		if r.Status == v1.RolloutPlanning || r.Status == v1.RolloutApplying {
			changed = time.Now()
		} else if time.Since(changed) > 40*time.Second {
			break
		}
	}
	for _, s := range r.Stacks {
		t.Logf("%s is %s: %s %+v", s.Key, s.Status, s.Error, s.Diagnostics)
	}
	t.Fatalf("#%d stays at %q: %s %+v %v", number, r.Verdict, r.Error, r.ApprovalRule, r.Blockers)
	return r
}
