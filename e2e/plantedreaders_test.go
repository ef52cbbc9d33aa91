//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
)

// readersStack marks neither its variable nor the copies of its password. It takes a generation and an exit code.
const readersStack = `
variable "licence" { default = "none" }
resource "random_password" "app" {
  length  = 24
  special = false
  keepers = { generation = %[1]d }
}
resource "terraform_data" "licence" {
  input = var.licence
  lifecycle { ignore_changes = [input] }
}
resource "terraform_data" "connection" {
  input            = "postgres://app:${random_password.app.result}@db/app"
  triggers_replace = %[1]d
}
resource "terraform_data" "migrate" {
  triggers_replace = %[1]d
  provisioner "local-exec" {
    command = "echo harmless-migration ${terraform_data.connection.output} ${terraform_data.licence.output}; exit %[2]d"
  }
}
output "url" {
  value      = terraform_data.connection.output
  depends_on = [terraform_data.migrate]
}
output "encoded" { value = base64encode(terraform_data.licence.output) }
output "settings" { value = "licence=${terraform_data.licence.output}" }
output "bucket" { value = "harmless-bucket" }
output "region" { value = "eu-west-1" }
`

// plantedReaders are the people who may read a server's runs, but not its states or variables.
type plantedReaders struct {
	*plantedServer
	stack         v1.RepositoryStack
	rollouts      []v1.Rollout // the applied ones
	secrets       []string
	faults        []string // reported last, because the helpers stop waiting once the test has failed
	token         string   // the reader's
	reader, guest *http.Client
}

// TestPlantedReaders searches everything that a reader and a guest can get, while a stack generates passwords, fails, and
// loses its sensitive variable.
func TestPlantedReaders(t *testing.T) {
	const first, second = "Bv7cNm2Qa9Ws4Ed6Rf1Tg3", "Zp5sGf1Jy7Ue3Ra8Tk0Bc2"
	r := &plantedReaders{plantedServer: newPlantedServer(t).(*plantedServer), secrets: []string{first, second}}
	r.setVariable("licence", first)
	r.setVariable("AWS_REGION", "eu-west-1", "--env")

	r.apply(1, 0, "applied")
	r.signIn()
	r.search("the first apply")

	r.setVariable("licence", second)
	r.search("a changed variable")

	r.apply(2, 1, "failed")
	r.search("a failed apply")

	r.run(*assize, "variable", "delete", "--repository", repositoryName, "licence")
	r.search("a deleted variable")

	r.apply(3, 0, "applied")
	r.search("an apply without the variable")

	for _, fault := range r.faults {
		t.Error(fault)
	}
}

func (r *plantedReaders) setVariable(name, value string, flags ...string) {
	cmd := r.newCommand(r.t.Context(), *assize, append([]string{"variable", "set", "--repository", repositoryName, name, "--sensitive"}, flags...)...)
	cmd.Stdin = strings.NewReader(value)
	if out, err := cmd.CombinedOutput(); err != nil {
		r.t.Fatalf("%v: %s", err, out)
	}
}

// apply takes a generation of the stack through the pull request, and notes its password.
func (r *plantedReaders) apply(generation, exit int, status string) {
	head := r.repository.Commit("change", map[string]string{"app/main.tf": "terraform {\n  backend \"local\" {}\n}\n" + fmt.Sprintf(readersStack, generation, exit)})
	if r.number == 0 {
		r.number = r.repository.Open("author", "change")
	}
	r.repository.SetRole("reviewer", "write")
	r.repository.Review(r.number, "reviewer", "APPROVED")
	query := v1.ListRollouts{Repository: r.id, Commit: head, Kind: "pull_request"}
	r.awaitRollout(query, "planned")
	r.await("the check of the plans", func() bool { return r.repository.Check(head, "assize/plan").State == "success" })
	r.repository.Comment(r.number, "author", "assize apply")
	r.rollouts = append(r.rollouts, r.awaitRollout(query, status))
	r.stack = r.listStacks()[0]

	password := regexp.MustCompile(`"result": ?"(\w{24})"`).FindStringSubmatch(r.state("app"))
	if password == nil || slices.Contains(r.secrets, password[1]) {
		r.t.Fatalf("generation %d has no new password", generation)
	}
	r.secrets = append(r.secrets, password[1])
}

func (r *plantedReaders) signIn() {
	newBrowser := func() *http.Client {
		browser := *r.client
		browser.Jar, _ = cookiejar.New(nil) // never fails
		return &browser
	}
	token, err := r.newCommand(r.t.Context(), *assize, "member", "create", "viewer").Output()
	r.check(err)
	r.token = strings.TrimSpace(string(token))
	r.run(*assize, "grant", "give", "reader", "viewer", "--stack", r.stack.StackName)
	r.reader = newBrowser()
	response, err := r.reader.PostForm("https://"+r.host+"/login", url.Values{"token": {r.token}})
	r.check(err)
	r.check(response.Body.Close())

	forge := r.forge.Forge("default")
	forge.ClientID, forge.ClientSecret = r.forge.OAuthClient()
	r.check(r.api.Ask(r.t.Context(), forge, &v1.Forge{}))
	r.repository.SetRole("guest", "write")
	r.forge.SetNamedVisitor("guest")
	r.guest = newBrowser()
	r.browse(r.guest, regexp.MustCompile(`/auth/github[^"]*`).FindString(r.browse(r.guest, "/rollouts/"+r.rollouts[0].ID)))
}

func (r *plantedReaders) browse(browser *http.Client, path string) string {
	r.t.Helper()
	response, err := browser.Get("https://" + r.host + path)
	r.check(err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	r.check(err)
	if response.StatusCode != http.StatusOK {
		r.t.Fatalf("%s: %s", path, response.Status)
	}
	return string(page)
}

func (r *plantedReaders) callAsReader(path string) string {
	r.t.Helper()
	status, text := r.request("GET", "https://"+r.host+path, r.token, "")
	if status != http.StatusOK {
		r.t.Fatalf("%s: %d %s", path, status, text)
	}
	return text
}

func (r *plantedReaders) runAsReader(args ...string) string {
	r.t.Helper()
	cmd := r.newCommand(r.t.Context(), *assize, args...)
	cmd.Env = append(cmd.Env, "ASSIZE_API_KEY="+r.token)
	text, _ := cmd.CombinedOutput() // the exit code is the run's, and the harmless values prove that the command has worked
	return string(text)
}

// search requires that no view has a secret, and that each has its harmless values.
func (r *plantedReaders) search(step string) {
	expect := func(name, text string, harmless ...string) {
		if secrettest.Shows(text, r.secrets) {
			r.faults = append(r.faults, fmt.Sprintf("after %s, %s shows a secret", step, name))
			keepOutput(r.t, step+" "+name, text)
		}
		for _, value := range harmless {
			if !strings.Contains(text, value) {
				r.faults = append(r.faults, fmt.Sprintf("after %s, %s lacks %s", step, name, value))
				keepOutput(r.t, step+" "+name, text)
			}
		}
	}
	const logLine = "harmless-migration (sensitive)"
	for i, rollout := range r.rollouts {
		run, of := rollout.Stacks[0].Run, fmt.Sprint(" of apply ", i+1)
		page := "/app/default/" + r.stack.StackName + "/runs/" + run
		expect("run logs"+of, r.runAsReader("run", "logs", run)+r.runAsReader("run", "logs", run, "--phase", "apply"), logLine)
		expect("run show"+of, r.runAsReader("run", "show", run), run)
		expect("the API's run"+of, r.callAsReader("/v1/runs/"+run)+r.callAsReader("/v1/runs/"+run+"/changes"))
		expect("the reader's pages"+of, r.browse(r.reader, page)+r.browse(r.reader, page+"/logs/apply"), logLine)
		expect("the guest's pages"+of, r.browse(r.guest, "/rollouts/"+rollout.ID)+r.browse(r.guest, page), "random_password.app")
		expect("the guest's logs"+of, r.browse(r.guest, page+"/logs/plan")+r.browse(r.guest, page+"/logs/apply"), logLine)
	}
	expect("the comments", fmt.Sprint(r.repository.Comments(r.number)))

	pages, workspace := "/orgs/default/stacks/"+r.stack.StackName, "/api/v2/workspaces/"+r.stack.Stack
	expect("the page of outputs", r.browse(r.reader, pages+"/outputs"), "harmless-bucket", "eu-west-1")
	expect("the current outputs", r.callAsReader(workspace+"/current-state-version-outputs"), "harmless-bucket", "eu-west-1")
	expect("the workspace", r.callAsReader(workspace+"?include=outputs"), "harmless-bucket", "eu-west-1")
	expect("an owner's page of resources", r.readPage(pages+"/resources"), "terraform_data.licence")
	var versions v1.Page[v1.StateVersion]
	r.check(json.Unmarshal([]byte(r.callAsReader("/v1/stacks/"+r.stack.Stack+"/state-versions")), &versions))
	var history strings.Builder
	for _, v := range versions.Items {
		history.WriteString(r.callAsReader("/api/v2/state-versions/" + v.ID + "/outputs"))
		history.WriteString(r.readPage(pages + "/states/" + v.ID + "?from=empty"))
	}
	expect("the history of states", history.String(), "harmless-bucket")
}
