//go:build e2e

package e2e

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/gitea"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/guidetest"
)

var demo = flag.Bool("demo", false, "leave TestPullRequestOnGitea running until Enter is pressed")

const repositoryName = "teahouse/estate"

// A hostedRepository is a repository as people see and change it.
type hostedRepository interface {
	Commit(branch string, files map[string]string) string
	Protect(checks ...string)
	Open(author, branch string) int
	Comment(number int, by, body string)
	Review(number int, by, state string)
	Dismiss(number int, reviewer string)
	Merge(number int, by string) error
	checkState(commit, name string) string
	conversation(number int) string
	openIssues() string // their titles
}

type fakeRepository struct{ *githubtest.Repository }

func (r fakeRepository) checkState(commit, name string) string { return r.Check(commit, name).State }

func (r fakeRepository) conversation(number int) (all string) {
	for _, c := range r.Comments(number) {
		all += c.Body + "\n"
	}
	return withoutStates(all)
}

var stateNotification = regexp.MustCompile(`(?s)<!-- assize:event (?:state|ready) .*?\[Plans and logs\]\([^)]*\)`)

// withoutStates removes the notifications that repeat the sticky comment from a conversation. They are never
// edited, so their old headlines would end a wait for the sticky comment's next verdict.
func withoutStates(conversation string) string {
	return stateNotification.ReplaceAllString(conversation, "")
}

func (r fakeRepository) openIssues() (all string) {
	for _, issue := range r.Issues() {
		if !issue.Closed {
			all += issue.Title + "\n"
		}
	}
	return all
}

func TestPullRequestOnGitea(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	address := j.freeAddress()
	j.startServer(address)
	j.logStep("Starting Gitea")
	g := startGitea(j.deployment, address, j.ca)
	j.push(g)
	j.run(*assize, "forge", "add", "gitea", "--url", g.url, "--token-file", j.writeFile("token", g.botToken+"\n"))
	j.run(*assize, "repo", "connect", repositoryName)
	j.runJourney()
	if *demo {
		j.handOver(g)
		return
	}
	j.signInWithGitea(g)
	j.skipTheApply(g)
	j.followLinks(g)
	j.run(*assize, "repo", "disconnect", repositoryName)
	j.runCanary("gitea", g.createCanary())
	j.run(*assize, "forge", "remove", "gitea")
	c := j.checkClient(gitea.New(forge.Connection{URL: g.url, Account: "assize"}, forge.Credentials{Token: g.botToken}, http.DefaultTransport), repositoryName)
	g.git("push", g.remoteURL("reader"), "HEAD:refs/for/main/topic")
	open, err := c.OpenPullRequests(t.Context())
	if !slices.ContainsFunc(open, func(p forge.PullRequest) bool { return p.Author == "reader" && p.Fork }) {
		t.Errorf("a reader's AGit pull request must count as a fork: %+v, %v", open, err)
	}
}

func TestPullRequestOnFakeGitHub(t *testing.T) {
	t.Parallel()
	j, fake := newJourney(t), githubtest.Start(t)
	j.startServer(fake.Host)
	r := fake.Repository(repositoryName)
	for login, role := range map[string]string{"author": "write", "reviewer": "maintain", "reader": "triage"} {
		r.SetRole(login, role)
	}
	fake.SetTeam("teahouse/shop", "author", "reviewer")
	j.push(fakeRepository{r})
	connected := fake.Connect(j.api, j.client, "https://"+j.host, "default", repositoryName, "")
	j.runJourney()
	rollout := regexp.MustCompile(`/rollouts/\w+`).FindString(j.conversation())
	stack := regexp.MustCompile(`[\w-]+-[0-9a-f]{8}\b`).FindString(j.run(*assize, "stack", "list"))
	j.setenv("SCREENSHOTS=" + os.Getenv("SCREENSHOTS"))
	j.run("/usr/bin/env", "node", installedPath(t, "browser/pages.mjs"), "/setup", rollout, "/orgs/default/repositories/"+connected.ID, "/orgs/default/modules",
		"/orgs/default/runs", "/orgs/default/stacks/"+stack)
	j.run(*assize, "repo", "disconnect", repositoryName)
	app, err := github.New(forge.Connection{URL: fake.URL, AppID: githubtest.AppID, Account: githubtest.Slug},
		forge.Credentials{PrivateKey: githubtest.PrivateKey()}, http.DefaultTransport)
	j.check(err)
	j.checkClient(app, repositoryName)
	canary := fake.Repository(canaryName)
	canary.Commit("main", canaryFiles())
	j.runCanary("github", canary.EnableAuthor("author"))
	j.useBrowserFlows(fake)
	r.Enqueue(1)
	r.Rename("teahouse/renamed")
	fake.SetInstalled("teahouse", true)
	validateGitHubTraffic(t, fake.Traffic())
}

// A journey takes examples/estate through a pull request.
type journey struct {
	*deployment
	reader  guidetest.Reader
	api     *client.Client
	ca      string
	mirror  string // of providers, if not the small ones
	files   map[string]string
	repo    hostedRepository
	started time.Time
}

func newJourney(t *testing.T) *journey {
	j := &journey{deployment: &deployment{t: t, dir: t.TempDir()}, files: map[string]string{}, started: time.Now()}
	j.setenv("HOME="+j.dir, "PATH="+installedPath(t, "../.bin")+":"+os.Getenv("PATH"), "TF_CLI_CONFIG_FILE="+installedPath(t, "../.bin/tofurc"))
	j.setenv("GOGC=400") // short processes spend a third of their time collecting
	j.check(fs.WalkDir(os.DirFS("../examples/estate"), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() && e.Name()[0] == '.' && name != "." { // left by someone who tried the example
			return fs.SkipDir
		}
		if !e.IsDir() {
			j.files[name] = j.readFile("../examples/estate/" + name)
		}
		return nil
	}))
	j.files[".assize/hooks/post-apply.sh"] = j.readFile("../examples/estate/.assize/hooks/post-apply.sh")
	if !*demo { // a person may copy the demo's settings
		// The journeys are about the forge, and these settings make their many small plans cheaper.
		j.files["assize.yaml"] = strings.Replace(j.files["assize.yaml"], "\nenv:\n", "\nenv:\n  GOGC: '400'\n  TF_DISABLE_PLUGIN_TLS: '1'\n", 1)
	}
	// A link cannot enforce the requirements below, so its directory must be none of the repository's stacks.
	j.files["assize.yaml"] = strings.Replace(j.files["assize.yaml"], "\nstacks:\n", "\nstacks:\n  exclude: [linked]\n", 1)
	j.files["assize.yaml"] += "\napply: { require_approvals: 1, allowed_teams: [teahouse/shop] }\ndrift: { open_issue: true }\n"
	return j
}

func (j *journey) logStep(text string) {
	if *demo || testing.Verbose() {
		fmt.Printf("%3.0f s  %s\n", time.Since(j.started).Seconds(), text)
	}
}

// startServer starts a server that does not poll, so the journey depends on webhooks.
func (j *journey) startServer(forgeAddress string) {
	j.logStep("Starting the server")
	data := filepath.Join(j.dir, "server")
	j.host, j.ca = j.freeAddress(), filepath.Join(data, "ca.pem")
	j.t.Cleanup(func() { j.check(daemontest.DeleteSandboxes(data)) })
	j.setenv("DATABASE_URL="+postgrestest.URL(j.t), "ASSIZE_ARTIFACTS="+j.t.TempDir(), "ASSIZE_ARTIFACT_KEY="+j.run(*assize, "server", "keygen"))
	j.start(*assize, "server", "--data", data, "--listen", j.host, "--allow-network", forgeAddress, "--poll-interval", "1h",
		"--tool-mirror", "https://"+j.host, "--provider-mirror", installedPath(j.t, cmp.Or(j.mirror, "../.bin/mirror")))
	j.awaitListener(j.host)
	j.token = strings.TrimSpace(j.readFile(filepath.Join(data, "admin-token")))
	j.setenv("ASSIZE_SERVER_URL=https://"+j.host, "ASSIZE_API_KEY="+j.token, "ASSIZE_CA="+j.ca)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(j.readFile(j.ca)))
	j.client = &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	var err error
	j.api, err = client.New(client.Server{URL: "https://" + j.host, Token: j.token, CA: j.ca})
	j.check(err)
}

func (j *journey) push(r hostedRepository) {
	j.repo = r
	r.Commit("main", j.files)
	r.Protect("assize/plan", "assize/apply")
}

// expectText waits until the text that read returns contains all the wanted parts.
func (j *journey) expectText(read func() string, want ...string) {
	j.t.Helper()
	for start := time.Now(); ; pauseSince(start) {
		got := read()
		plain := strings.ReplaceAll(got, "`", "") // paths and commands are code spans
		if !slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(got, part) && !strings.Contains(plain, part) }) {
			return
		}
		if time.Since(start) > patience || j.t.Failed() {
			j.t.Fatalf("got %.300q, want %q; the pull request says:\n%s", got, want, j.conversation())
		}
	}
}

func (j *journey) conversation() string { return j.repo.conversation(1) }

func (j *journey) expectCheck(commit, name, state string) {
	j.t.Helper()
	j.expectText(func() string { return j.repo.checkState(commit, name) }, state)
}

func (j *journey) listStacks() []v1.RepositoryStack {
	var connected v1.Page[v1.Repository]
	var graph v1.RepositoryGraph
	j.check(j.api.Ask(j.t.Context(), v1.ListRepositories{Organisation: "default"}, &connected))
	j.check(j.api.Ask(j.t.Context(), v1.ShowRepositoryGraph{Repository: connected.Items[0].ID}, &graph))
	return graph.Stacks
}

// state reads or writes a stack's state through the server's http backend.
func (j *journey) state(method, key, body string) string {
	all := j.listStacks()
	path := "/state/default/" + all[slices.IndexFunc(all, func(s v1.RepositoryStack) bool { return s.Key == key })].StackName
	if method == "POST" {
		j.callAsAdmin("LOCK", path, `{"ID":"manual"}`)
		defer j.callAsAdmin("UNLOCK", path, `{"ID":"manual"}`)
		return j.callAsAdmin(method, path+"?ID=manual", body)
	}
	return j.callAsAdmin(method, path, body)
}

// The journeys start from the same states, which are by file.
var (
	applyOnce   sync.Once
	localStates = map[string]string{}
)

func (j *journey) applyLocally() {
	j.logStep("Applying the twelve stacks locally, as the team did before it had a server")
	for name, content := range j.files {
		j.check(os.Chmod(j.writeFile("estate/"+name, content), 0o755))
	}
	j.run(*assize, "plan", "--all", "--chdir", "estate")
	j.run(*assize, "apply", "--chdir", "estate", "--emergency", "there is no server yet")
	dir := filepath.Join(j.dir, "estate/.cloud/state")
	j.check(fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			localStates[name] = j.readFile(filepath.Join(dir, name))
		}
		return err
	}))
}

func (j *journey) importStates() {
	applyOnce.Do(j.applyLocally)
	j.logStep("Importing the states")
	j.await("the scan of the default branch", func() bool { return len(j.listStacks()) == 12 })
	for _, s := range j.listStacks() {
		file, workspace, _ := strings.Cut(strings.TrimPrefix(s.Key, "stacks/"), ":")
		if workspace != "" {
			file += "/" + workspace + "/terraform"
		}
		j.state("POST", s.Key, localStates[file+".tfstate"])
	}
}

// addZones returns the files that add zones to some environments, and to no others.
func (j *journey) addZones(zones string, environments ...string) map[string]string {
	files := map[string]string{}
	for _, environment := range []string{"dev", "staging", "prod"} {
		name := "stacks/network/env/" + environment + ".tfvars"
		files[name] = j.files[name]
		if slices.Contains(environments, environment) {
			files[name] += `zones = ["a", "b", ` + zones + "]\n"
		}
	}
	return files
}

func (j *journey) runJourney() {
	j.importStates()
	j.logStep("Opening a pull request: a third zone in dev exceeds the budget two stacks downstream")
	head := j.repo.Commit("zone", j.addZones(`"c"`, "dev"))
	n := j.repo.Open("author", "zone")
	j.expectCheck(head, "assize/plan", "failure")
	j.expectText(j.conversation, "stacks/service:dev", "dev would cost 150 EUR")

	j.logStep("Fixing it: the zone goes to staging and prod")
	head = j.repo.Commit("zone", j.addZones(`"c"`, "staging", "prod"))
	j.expectCheck(head, "assize/plan", "success")

	j.mistypeCommands(n)

	j.logStep("Reviewing: no apply before the approval, and no merge before the apply")
	j.repo.Comment(n, "author", "assize apply")
	j.expectText(func() string {
		_, reply, _ := strings.Cut(j.conversation(), "\nassize apply\n")
		return reply
	}, "approval")
	j.repo.Review(n, "reviewer", "APPROVED")
	if j.repo.Merge(n, "author") == nil || strings.Contains(j.state("GET", "stacks/network:staging", ""), "staging-c") {
		j.t.Fatal("the change was merged or applied too early")
	}

	j.logStep("Applying in waves")
	j.repo.Comment(n, "author", "assize apply")
	j.expectCheck(head, "assize/apply", "success")
	for key, want := range map[string]string{"network:staging": "staging-c-gateway", "database:staging": "teahouse-staging-c", "service:staging": "shop-staging-c", "dns": "preview A 10.2.2.10"} {
		if !strings.Contains(j.state("GET", "stacks/"+key, ""), want) {
			j.t.Errorf("the state of %s lacks %s", key, want)
		}
	}

	j.logStep("Merging")
	j.check(j.repo.Merge(n, "author"))
	j.await("the release of the locks", func() bool {
		return !slices.ContainsFunc(j.listStacks(), func(s v1.RepositoryStack) bool { return s.LockedBy != 0 })
	})
	var database struct {
		Outputs map[string]struct{ Value string }
	}
	j.check(json.Unmarshal([]byte(j.state("GET", "stacks/database:staging", "")), &database))
	if all := j.conversation(); strings.Count(all, "<!-- assize:sticky -->") != 1 || strings.Contains(all, database.Outputs["password"].Value) {
		j.t.Errorf("want one sticky comment and no password:\n%s", all)
	}
	j.causeDrift()
}

// causeDrift edits a state, which is the only place where a terraform_data resource exists.
func (j *journey) causeDrift() {
	j.logStep("Detecting drift after a manual change")
	const key = "stacks/observability"
	var state object
	j.check(json.Unmarshal([]byte(strings.ReplaceAll(j.state("GET", key, ""), `"1m"`, `"5m"`)), &state))
	state["serial"] = state["serial"].(float64) + 1
	edited, err := json.Marshal(state)
	j.check(err)
	j.state("POST", key, string(edited))
	j.run(*assize, "rollout", "drift", repositoryName)
	j.expectText(j.repo.openIssues, key)
	if titles := j.repo.openIssues(); strings.Contains(titles, "network") || strings.Contains(titles, "database") {
		j.t.Errorf("unchanged stacks have issues:\n%s", titles)
	}
	j.logStep("Done")
}

// handOver opens a second pull request and waits while a person tries it.
func (j *journey) handOver(g *giteaServer) {
	g.git("pull", "--ff-only", g.remoteURL("author"), "main")
	g.Commit("fourth-zone", j.addZones(`"c", "d"`, "staging", "prod"))
	fmt.Printf(`
The finished pull request:  %[1]s/pulls/1
One for you to try:         %[1]s/pulls/%[2]d
Sign in as reviewer with the password %[3]s, approve it, and comment: assize apply

Assize: https://%[4]s (self-signed; sign in with the token in %[5]s)
Press Enter to stop and delete everything.
`, g.url+"/"+repositoryName, g.Open("author", "fourth-zone"), g.password, j.host, filepath.Join(j.dir, "server/admin-token"))
	ctx, stop := signal.NotifyContext(j.t.Context(), os.Interrupt, syscall.SIGTERM)
	go func() {
		_, _ = fmt.Scanln() // any input will do
		stop()
	}()
	<-ctx.Done()
}
