//go:build e2e

package estate

import (
	"cmp"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/tools/localgitea"
)

var renovate = flag.String("renovate", "", "the path of Renovate, which then opens one of the updates; it needs its Node.js in PATH")

// The providers are the real random and null, under several version numbers. Charts and launch templates are
// instances of terraform_data, so that the test needs no cluster and no cloud.
var providerVersions = map[string][]string{
	"random": {"3.9.0", "3.9.1", "3.9.2", "3.9.3", "3.10.0", "3.10.1", "3.11.0", "3.11.1", "4.0.0"},
	"null":   {"3.3.0", "3.3.1", "3.3.2", "3.4.0", "3.4.1", "3.5.0"},
}

const amiBot = "ami-bot"

// A routineTeam is a repository on Gitea whose protection requires a review and the check test.
type routineTeam struct {
	*botTeam
	mirror string
}

// A routineChange is one pull request.
type routineChange struct {
	name    string
	author  string // the update bot by default
	edits   []estatetest.Edit
	refusal string // a part of the rule's reason
}

func readGuideBlocks(t *testing.T) (blocks []string) {
	guide, err := os.ReadFile("../../docs/guides/approval-rules.md")
	check(t, err)
	for _, match := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(guide), -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// TestRoutineChanges takes the kinds of change that bots and people make in real repositories through the guide's rules.
func TestRoutineChanges(t *testing.T) {
	r := startRoutineTeam(t)
	for _, c := range r.listRefusedChanges(t) {
		number := r.propose(t, c)
		got := r.await(t, number, func(x v1.Rollout) bool {
			return x.Status == v1.RolloutPlanned && (x.ApprovalRule != nil || len(x.Stacks) == 0)
		})
		decision := cmp.Or(got.ApprovalRule, &v1.RuleDecision{})
		t.Logf("#%d, %s: %s", number, c.name, cmp.Or(decision.Reason, got.Verdict))
		if decision.Outcome == v1.RuleApproved || !strings.Contains(decision.Reason, c.refusal) || got.PullRequest.Merged {
			t.Errorf("%s must need a person, because %s", c.name, c.refusal)
		}
		r.call(t, bot, fmt.Sprintf("PATCH /pulls/%d", number), object{"state": "closed"}, nil) // or each merge would plan it again
	}

	for i, c := range r.listUpdates(t) {
		if i == 0 && *renovate != "" {
			r.awaitMerge(t, c.name+", by Renovate", r.runRenovate(t))
		} else {
			r.awaitMerge(t, c.name, r.propose(t, c))
		}
	}
	r.shell = r.with(r.server.env...)
	expectTexts(t, "the audit log", r.runAssize(t, "audit", "list", "--json", "--limit", "500"), "rollout:forge_review")
	t.Log(r.runAssize(t, "rollout", "replay", repository))
}

func (r routineTeam) runAssize(t *testing.T, args ...string) string {
	program, err := filepath.Abs(*assize)
	check(t, err)
	return r.run(t, append([]string{program}, args...)...).stdout
}

func (r routineTeam) listUpdates(t *testing.T) []routineChange {
	replace := estatetest.Replace
	constraint := func(before, after string) []estatetest.Edit {
		return []estatetest.Edit{replace("tools/versions.tf", `"`+before+`"`, `"`+after+`"`)}
	}
	locked := func(random, null string) []estatetest.Edit {
		return []estatetest.Edit{r.lock(t, "network", random, null)}
	}
	pinned := func(before, after string, more ...estatetest.Edit) []estatetest.Edit {
		return append(more, replace("apps/versions.tf", `"`+before+`"`, `"`+after+`"`), replace("apps/README.md", before, after), r.lock(t, "apps", after, ""))
	}
	return []routineChange{
		{name: "a constraint", edits: constraint("3.3.0", "3.3.2")},
		{name: "a constraint, minor", edits: constraint("3.3.2", "3.4.0")},
		{name: "a pessimistic constraint", edits: constraint("~> 3.9.0", "~> 3.10.0")},
		{name: "two constraints", edits: slices.Concat(constraint("3.4.0", "3.4.1"), constraint("~> 3.10.0", "~> 3.11.0"))},

		{name: "a lock file", edits: locked("3.9.1", "3.3.0")},
		{name: "a lock file, minor", edits: locked("3.10.0", "3.3.0")},
		{name: "two providers in a lock file", edits: locked("3.10.1", "3.3.1")},
		{name: "a unit's lock file", edits: []estatetest.Edit{r.lock(t, "live/workers", "3.9.1", "")}},

		{name: "a constraint with the lock file", edits: pinned("3.9.0", "3.9.1")},
		{name: "the same, with another stack", edits: pinned("3.9.1", "3.9.2", r.lock(t, "network", "3.11.0", "3.3.1"))},
		{name: "the same, with a module", edits: pinned("3.9.2", "3.9.3", replace("apps/main.tf", "ref=v1.0.0", "ref=v1.0.1"))},
		{name: "the same, with a module that moves a chart", edits: pinned("3.9.3", "3.10.0", replace("apps/main.tf", "ref=v1.0.1", "ref=v1.1.0"))},
		{name: "the same, minor", edits: pinned("3.10.0", "3.11.1")},

		{name: "a chart", edits: []estatetest.Edit{replace("apps/main.tf", "1.0.23", "1.1.0")}},
		{name: "an AMI", author: amiBot, edits: []estatetest.Edit{replace("live/workers/images.tfvars", "ami-0a1", "ami-0b2")}},
	}
}

func (r routineTeam) listRefusedChanges(t *testing.T) []routineChange {
	// The bot is the author wherever it can be, because the rules trust it most.
	edit := func(name, before, after, refusal string) routineChange {
		return routineChange{name: name, edits: []estatetest.Edit{estatetest.Replace("apps/main.tf", before, after)}, refusal: refusal}
	}
	return []routineChange{
		edit("a credential's expiry", "2027-03-01", "2027-09-01", "terraform_data.credential"),
		edit("a shard count", "input = 4", "input = 8", "terraform_data.shards"),
		edit("a production record's target", "blue.example.test", "green.example.test", "terraform_data.record"),
		{name: "CODEOWNERS", edits: []estatetest.Edit{estatetest.Append("CODEOWNERS", ".* @renovate")}},
		edit("a dropped replica", "count = 2", "count = 1", "terraform_data.replica[1] is destroyed"),
		edit("a snapshot's ID", "snap-01", "snap-02", "terraform_data.database is replaced"),
		edit("a major upgrade", "1.0.23", "2.0.0", "is a major step"),

		edit("a module that edits its script", "ref=v1.0.0", "ref=v1.2.0", "the file setup.sh"),
		{name: "a major provider", edits: []estatetest.Edit{r.lock(t, "network", "4.0.0", "3.3.0")}, refusal: "is a major step"},
		{name: "an AMI with a copy in a secret", author: amiBot, edits: []estatetest.Edit{estatetest.Replace("live/workers/terragrunt.hcl", "ami-0c3", "ami-0d4")}, refusal: "terraform_data.secret"},
	}
}

// propose opens a pull request whose required check has passed.
func (r routineTeam) propose(t *testing.T, c routineChange) int {
	author := cmp.Or(c.author, bot)
	branch := regexp.MustCompile(`\W+`).ReplaceAllString(c.name, "-")
	r.run(t, "git", "fetch", r.origin(author, "shop"), "main")
	r.run(t, "git", "checkout", "-b", branch, "FETCH_HEAD")
	estatetest.Apply(t, r.dir, c.edits...)
	r.commit(t, c.name)
	r.run(t, "git", "push", r.origin(author, "shop"), branch)
	var opened struct{ Number int }
	r.call(t, author, "POST /pulls", object{"title": c.name, "head": branch, "base": "main"}, &opened)
	r.passCheck(t, opened.Number)
	return opened.Number
}

func (r routineTeam) passCheck(t *testing.T, number int) {
	var pr struct{ Head struct{ SHA string } }
	r.call(t, "admin", fmt.Sprintf("GET /pulls/%d", number), nil, &pr)
	r.call(t, "admin", "POST /statuses/"+pr.Head.SHA, object{"context": "test", "state": "success"}, nil)
}

// awaitMerge requires that Assize alone reviews and merges a pull request.
func (r routineTeam) awaitMerge(t *testing.T, name string, number int) {
	r.await(t, number, func(x v1.Rollout) bool { return x.PullRequest.Merged })
	var reviews []struct {
		User      struct{ Login string }
		Dismissed bool
	}
	r.call(t, "admin", fmt.Sprintf("GET /pulls/%d/reviews", number), nil, &reviews)
	t.Logf("#%d, %s: merged with the reviews %v", number, name, reviews)
	if len(reviews) == 0 || reviews[len(reviews)-1].User.Login != "assize" {
		t.Errorf("#%d lacks the review of Assize", number)
	}
}

// runRenovate lets Renovate update the null provider of the stack tools, and returns the number of its pull request.
func (r routineTeam) runRenovate(t *testing.T) int {
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.URL.Path {
		case "/.well-known/terraform.json":
			fmt.Fprint(w, `{"providers.v1":"/v1/providers/"}`)
		case "/v1/providers/hashicorp/null/versions":
			fmt.Fprint(w, `{"versions":[{"version":"3.3.0"},{"version":"3.3.2"}]}`)
		default:
			http.NotFound(w, req)
		}
	}))
	defer registry.Close()
	token, err := r.gitea.CreateBotToken(bot)
	check(t, err)
	config := fmt.Sprintf(`{"onboarding":false,"requireConfig":"ignored","enabledManagers":["terraform"],"includePaths":["tools/**"],
		"fetchChangeLogs":"off","gitAuthor":"Renovate <renovate@example.test>","packageRules":[{"matchDatasources":["terraform-provider"],"registryUrls":[%q]}]}`, registry.URL)
	output := r.with("RENOVATE_CONFIG="+config, "RENOVATE_TOKEN="+token, "RENOVATE_BASE_DIR="+t.TempDir()).
		run(t, *renovate, "--platform=gitea", "--endpoint="+r.gitea.URL, repository)

	var open []struct{ Number int }
	if r.call(t, "admin", "GET /pulls?state=open", nil, &open); len(open) != 1 {
		t.Fatalf("want one pull request from %s", output)
	}
	r.passCheck(t, open[0].Number)
	return open[0].Number
}

// lock returns the edit that locks a stack's providers. As a bot does, it adds checksums for other platforms.
func (r routineTeam) lock(t *testing.T, stack, random, null string) estatetest.Edit {
	scratch := shell{dir: t.TempDir(), env: r.env}
	check(t, os.WriteFile(filepath.Join(scratch.dir, "main.tf"), []byte(requireProviders(random, null)), 0o600))
	scratch.run(t, "tofu", "providers", "lock", "-fs-mirror="+r.mirror)
	text, err := os.ReadFile(filepath.Join(scratch.dir, ".terraform.lock.hcl"))
	check(t, err)
	others := fmt.Sprintf("\"h1:%s=\",\n\"zh:%064d\",\n  ]", strings.Repeat("A", 43), 1)
	lock := strings.ReplaceAll(regexp.MustCompile(`  constraints.*\n`).ReplaceAllString(string(text), ""), "  ]", others)
	return func(dir string) error {
		return os.WriteFile(filepath.Join(dir, stack, ".terraform.lock.hcl"), []byte(lock), 0o600)
	}
}

// requireProviders returns a terraform block with the constraints that are not "".
func requireProviders(random, null string) string {
	text := "terraform {\n  required_providers {\n"
	for _, p := range [][2]string{{"random", random}, {"null", null}} {
		if p[1] != "" {
			text += fmt.Sprintf("    %s = {\n      source  = \"hashicorp/%s\"\n      version = %q\n    }\n", p[0], p[0], p[1])
		}
	}
	return text + "  }\n}\n"
}

func startRoutineTeam(t *testing.T) routineTeam {
	home := t.TempDir()
	for name, program := range map[string]string{"tofu": "e2e/tofu-1.11", "terragrunt": "e2e/terragrunt-1.0"} {
		check(t, os.Symlink(installedPath(t, program), filepath.Join(home, name)))
	}
	env := []string{"HOME=" + home, "PATH=" + home + string(os.PathListSeparator) + os.Getenv("PATH"), "CHECKPOINT_DISABLE=1", "NO_COLOR=1", "GIT_CONFIG_NOSYSTEM=1"}
	r := routineTeam{botTeam: &botTeam{checkout: &checkout{shell: shell{dir: t.TempDir(), env: env}}}, mirror: t.TempDir()}
	r.fillMirror(t)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	address := listener.Addr().String()
	r.server = startServerWith(t, r.shell, []string{filepath.Join(r.mirror, "registry.opentofu.org")}, address)
	check(t, listener.Close())
	r.gitea, err = localgitea.Start(installedPath(t, "e2e/gitea"), address, r.server.authority, localgitea.ReliableChecks)
	check(t, err)
	t.Cleanup(func() { r.gitea.Stop() })
	for _, name := range []string{"shop", "service"} {
		check(t, r.gitea.Call("admin", "POST /user/repos", object{"name": name, "default_branch": "main", "private": true}, nil))
	}
	for login, permission := range map[string]string{"assize": "admin", bot: "write", amiBot: "write"} {
		check(t, r.gitea.AddUser(login))
		r.call(t, "admin", "PUT /collaborators/"+login, object{"permission": permission}, nil)
	}
	r.publishService(t)
	r.connect(t)
	r.deploy(t)
	r.call(t, "admin", "POST /branch_protections", object{"rule_name": "main", "required_approvals": 1, "dismiss_stale_approvals": true,
		"enable_status_check": true, "status_check_contexts": []string{"assize/plan", "assize/apply", "test"}}, nil)
	return r
}

func (r routineTeam) fillMirror(t *testing.T) {
	for name, versions := range providerVersions {
		found, err := filepath.Glob(filepath.Join(installedPath(t, "e2e/providers"), "registry.opentofu.org/hashicorp", name, "*/*/*"))
		if len(found) != 1 {
			t.Fatalf("want one package of %s, got %v, %v", name, found, err)
		}
		for _, version := range versions {
			dir := filepath.Join(r.mirror, "registry.opentofu.org/hashicorp", name, version, filepath.Base(filepath.Dir(found[0])))
			r.run(t, "sh", "-ec", `mkdir -p "$1"; ln "$0" "$1/$2" || cp "$0" "$1/$2"`, found[0], dir, "terraform-provider-"+name+"_v"+version)
		}
	}
}

// publishService publishes a module with a provisioner, in versions that change its README, its chart and its script.
func (r routineTeam) publishService(t *testing.T) {
	module := &checkout{shell: shell{t.TempDir(), r.env}}
	module.run(t, "git", "init")
	check(t, os.CopyFS(module.dir, os.DirFS("testdata/routine/service")))
	for _, release := range []struct {
		tag  string
		edit estatetest.Edit
	}{
		{tag: "v1.0.0", edit: estatetest.Append("README.md", "# Service")},
		{tag: "v1.0.1", edit: estatetest.Append("README.md", "It has a chart.")},
		{tag: "v1.1.0", edit: estatetest.Replace("main.tf", "4.2.0", "4.3.0")},
		{tag: "v1.2.0", edit: estatetest.Append("setup.sh", "echo more")},
	} {
		estatetest.Apply(t, module.dir, release.edit)
		module.commit(t, "Release")
		module.run(t, "git", "push", r.origin("admin", "service"), "HEAD:refs/heads/main", "HEAD:refs/tags/"+release.tag)
	}
}

// connect gives the repository the guide's rules, with this test's names for logins, modules and resources.
func (r routineTeam) connect(t *testing.T) {
	settings := strings.NewReplacer(
		"[bot]", "",
		"terraform-aws-modules/*", "git::"+r.gitea.URL+"/*",
		"type: helm_release, path: version", `type: terraform_data, address: "*.chart", path: input`,
		"type: aws_launch_template, path: image_id", `type: terraform_data, address: "*.template", path: input`,
		"    stack: {environment: dev}\n", "",
	).Replace(strings.Join(readGuideBlocks(t), ""))
	r.run(t, "git", "init", "--initial-branch", "main")
	estatetest.Apply(t, r.dir, estatetest.Append("assize.yaml", settings+"terragrunt: {enabled: true}"))
	r.commit(t, "Add the rules")
	r.run(t, "git", "push", r.origin("admin", "shop"), "main")

	token, err := r.gitea.CreateBotToken("assize")
	check(t, err)
	check(t, r.server.Ask(t.Context(), v1.SaveForge{Organisation: "default", Name: "gitea", Kind: "gitea", URL: r.gitea.URL, Token: token}, &v1.Forge{}))
	var connected v1.Repository
	check(t, r.server.Ask(t.Context(), v1.ConnectRepository{Organisation: "default", Name: repository}, &connected))
	r.id = connected.ID
}

// deploy adds the stacks in a pull request that a person reviews and applies.
func (r routineTeam) deploy(t *testing.T) {
	const backend = "terraform {\n  backend \"local\" {}\n}\n"
	number := r.propose(t, routineChange{name: "the stacks", edits: []estatetest.Edit{
		func(dir string) error { return os.CopyFS(dir, os.DirFS("testdata/routine/shop")) },
		estatetest.Replace("apps/main.tf", "GITEA", r.gitea.URL),
		estatetest.Append("apps/versions.tf", backend+requireProviders("3.9.0", "")),
		estatetest.Append("network/versions.tf", backend+requireProviders(">= 3.0", ">= 3.0")),
		estatetest.Append("tools/versions.tf", backend+requireProviders("~> 3.9.0", "3.3.0")),
		r.lock(t, "apps", "3.9.0", ""),
		r.lock(t, "network", "3.9.0", "3.3.0"),
		r.lock(t, "live/workers", "3.9.0", ""),
	}})
	r.await(t, number, func(x v1.Rollout) bool { return x.Status == v1.RolloutPlanned })
	r.call(t, "admin", fmt.Sprintf("POST /pulls/%d/reviews", number), object{"event": "APPROVED"}, nil)
	r.await(t, number, func(x v1.Rollout) bool { return len(x.Blockers) == 0 })
	r.call(t, "admin", fmt.Sprintf("POST /issues/%d/comments", number), object{"body": "assize apply"}, nil)
	r.await(t, number, func(x v1.Rollout) bool { return x.PullRequest.Merged })
}
