//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestPullRequestData covers pull requests, their locks and check results, links and the Explorer's index.
// The fixture includes the forge, so that the current binary can continue the release's work.
func TestPullRequestData(t *testing.T) {
	eachRelease(t, recordPullRequests, verifyPullRequests, firstRelease, secondRelease)
}

// The numbers of the recorded pull requests.
const (
	halfAppliedPull = iota + 1 // net is applied, and its reader app is not
	approvedPull               // dns has an approval, a check's warning and a passed named check
	deniedPull                 // a check denies web
)

const repositorySettings = `tool: tofu
apply: {require_approvals: 1}
stacks: {exclude: [linked]} # a link cannot enforce the approval
checks:
  - {name: lint, command: cat findings, format: sarif, stacks: [dns, web]}
`

const summaryMarker = "<!-- assize:sticky -->"

const localBackend = "terraform {\n  backend \"local\" {}\n}\n"

func upstreamStack(input string) string {
	return localBackend + resourceWith(input) + "output \"value\" { value = terraform_data.r.input }\n"
}

// readerStack reads the output of an [upstreamStack] in the directory net.
const readerStack = localBackend + `data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
resource "terraform_data" "r" { input = "app-${data.terraform_remote_state.net.outputs.value}" }
`

func sarifReport(level string) string {
	return `{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "lint"}}, "results": [{"ruleId": "L1", "level": "` + level + `",
		"message": {"text": "released finding"},
		"locations": [{"physicalLocation": {"artifactLocation": {"uri": "main.tf"}, "region": {"startLine": 4}}}]}]}]}`
}

// A forgeSession is a session whose server is connected to the repository acme/infra.
type forgeSession struct {
	*session
	repository *githubtest.Repository
}

func recordPullRequests(t *testing.T, release string) {
	database, github := postgrestest.Empty(t), githubtest.Start(t)
	s := forgeSession{newSession(t), github.Repository("acme/infra")}
	stop := s.startRunServer(database, "--allow-network", github.Host)
	github.SendWebhooks(s.http, s.url)

	s.repository.SetRole("ann", "write")
	s.repository.SetRole("bob", "write")
	s.repository.Commit("main", map[string]string{
		"assize.yaml": repositorySettings, "dns/main.tf": localBackend, "web/main.tf": localBackend,
		"linked/main.tf": resourceWith("one"), "policies/p.rego": policyText, "label/main.tf": "variable \"text\" {}\n",
	})
	s.connectRepository(github)
	recordLinks(s)

	s.openPull("half", map[string]string{"net/main.tf": upstreamStack("one"), "app/main.tf": readerStack})
	s.openPull("approved", map[string]string{"dns/main.tf": localBackend + resourceWith("one"), "dns/findings": sarifReport("note")})
	s.openPull("denied", map[string]string{"web/main.tf": localBackend + resourceWith("one"), "web/findings": sarifReport("error")})
	s.awaitCheck(halfAppliedPull, "assize/plan", "success")
	s.awaitCheck(approvedPull, "assize/plan", "success")
	s.awaitCheck(deniedPull, "assize/plan", "failure")

	for _, number := range []int{halfAppliedPull, approvedPull, deniedPull} {
		s.repository.Review(number, "bob", "APPROVED")
	}
	s.runAssize("rollout check " + s.rollout(approvedPull).ID + " dns --name cost --status pass --summary released")
	s.awaitCheck(approvedPull, "assize/cost", "success")

	s.repository.Comment(halfAppliedPull, "ann", "assize apply net")
	s.waitUntil("only net to be applied", func() (any, bool) {
		r := s.rollout(halfAppliedPull)
		return r, r.Status == "planned" && r.Stacks[0].Status == "applied" && r.Stacks[1].Status == "conditional"
	})

	s.awaitIndex()
	pullRequestValues(s).save(t, filepath.Join(release, "pullrequests.txt"))
	stop()

	s.writeFile("github.json", string(github.Snapshot()))
	s.packServer(database, filepath.Join(release, "pullrequests.zip"))
}

// openPull opens a pull request and waits for its rollout.
func (s forgeSession) openPull(branch string, files map[string]string) {
	head := s.repository.Commit(branch, files)
	s.repository.Open("ann", branch)
	s.awaitOutput("rollout list acme/infra --json", head)
}

func (s forgeSession) rollout(number int) (r v1.Rollout) {
	s.t.Helper()
	must(s.t, json.Unmarshal([]byte(s.runAssize(fmt.Sprint("rollout show --json acme/infra#", number))), &r))
	return r
}

func (s forgeSession) awaitCheck(number int, name, state string) {
	s.t.Helper()
	head := s.rollout(number).Commit
	s.waitUntil(fmt.Sprintf("%s of #%d to be %s", name, number, state), func() (any, bool) {
		check := s.repository.Check(head, name)
		return []any{check, s.repository.Comments(number)}, check.State == state
	})
}

// lockHolders returns the pull request that holds each locked stack.
func (s forgeSession) lockHolders() map[string]int {
	var graph v1.RepositoryGraph
	path := "/v1/repositories/" + s.rollout(halfAppliedPull).Repository + "/graph"
	must(s.t, json.Unmarshal([]byte(s.adminRequest(200, "GET", path, "")), &graph))

	holders := map[string]int{}
	for _, stack := range graph.Stacks {
		if stack.LockedBy != 0 {
			holders[stack.Key] = stack.LockedBy
		}
	}
	return holders
}

// countComments returns the number of a pull request's comments that contain text.
func (s forgeSession) countComments(number int, text string) (count int) {
	for _, comment := range s.repository.Comments(number) {
		if strings.Contains(comment.Body, text) {
			count++
		}
	}
	return count
}

func pullRequestValues(s forgeSession) facts {
	f := facts{}
	for _, line := range []string{
		"rollout show acme/infra#1", "rollout show acme/infra#2", "rollout show acme/infra#3",
		"repo links", "stack show linked", "run list linked", "policy list base",
		"search", "search versions", "search changes",
	} {
		f.addServerValues(s.t, line, s.runAssize(line+" --json"))
	}

	f.add("locks: %v", s.lockHolders())
	for _, number := range []int{approvedPull, deniedPull} {
		stack := s.rollout(number).Stacks[0]
		f.addServerValues(s.t, stack.Key+" run", s.runAssize("run show --json "+stack.Run))
		f.addServerValues(s.t, stack.Key+" checks", s.adminRequest(200, "GET", "/v1/runs/"+stack.Run+"/policy", ""))
	}
	return f
}

func verifyPullRequests(t *testing.T, release string) {
	loaded, database := loadServer(t, filepath.Join(release, "pullrequests.zip"))
	github, repositories := githubtest.Restore(t, []byte(loaded.readFile("github.json")))
	moveForge(t, database, "github", github.URL)

	s := forgeSession{loaded, repositories[0]}
	s.startRunServer(database, "--allow-network", github.Host)
	github.SendWebhooks(s.http, s.url)
	s.awaitIndex()
	pullRequestValues(s).verify(t, filepath.Join(release, "pullrequests.txt"))

	expectUnmergedApply(s, database)
	refuseDeniedPull(s)
	applyApprovedPull(s)
	finishHalfAppliedPull(s)
	continueLinks(s)

	s.awaitIndex()
	for _, stack := range s.rollout(halfAppliedPull).Stacks {
		s.expectOutput(0, "search changes --stack "+stack.StackName, stack.Run)
	}
	s.runAssize("server verify")
}

// moveForge stores the restored forge's address, because the recorded port may be in use.
func moveForge(t *testing.T, database, kind, url string) {
	conn, err := pgx.Connect(t.Context(), database)
	must(t, err)
	defer conn.Close(t.Context())

	var recorded string
	must(t, conn.QueryRow(t.Context(), "SELECT url FROM forge_connections WHERE kind = $1", kind).Scan(&recorded))
	_, err = conn.Exec(t.Context(), "UPDATE repositories SET url = replace(url, $1, $2)", recorded+"/", url+"/")
	must(t, err)
	_, err = conn.Exec(t.Context(), "UPDATE forge_connections SET url = $1 WHERE kind = $2", url, kind)
	must(t, err)
}

func refuseDeniedPull(s forgeSession) {
	s.repository.Comment(deniedPull, "ann", "assize apply")
	s.waitUntil("a refusal", func() (any, bool) {
		return s.repository.Comments(deniedPull), s.countComments(deniedPull, "Apply refused") > 0
	})
	s.awaitCheck(deniedPull, "assize/plan", "failure")
}

// applyApprovedPull applies the released plan with the released approval and check results.
func applyApprovedPull(s forgeSession) {
	planned := s.rollout(approvedPull).Stacks[0].Run
	s.repository.Comment(approvedPull, "ann", "assize apply")
	s.awaitCheck(approvedPull, "assize/apply", "success")

	s.awaitStatus("run show "+planned, "applied")
	s.expectOutput(0, "state pull dns", `"one"`)
}

func finishHalfAppliedPull(s forgeSession) {
	history := func() string { return s.runAssize("run list net --json") + s.runAssize("state versions net --json") }
	before := history()

	s.repository.Comment(halfAppliedPull, "ann", "assize apply")
	s.awaitCheck(halfAppliedPull, "assize/apply", "success")
	s.expectOutput(0, "state pull app", `"app-one"`)
	if after := history(); after != before {
		s.t.Errorf("the applied stack ran again; before:\n%s\nafter:\n%s", before, after)
	}

	must(s.t, s.repository.Merge(halfAppliedPull, "ann"))
	s.waitUntil("the merge to release the locks", func() (any, bool) {
		holders := s.lockHolders()
		return holders, holders["net"] == 0 && holders["app"] == 0
	})

	if n := s.countComments(halfAppliedPull, summaryMarker); n != 1 {
		s.t.Errorf("the pull request has %d summary comments, want only the released one", n)
	}
}

// expectUnmergedApply checks that the migration has recorded the half-applied pull request on its stack.
func expectUnmergedApply(s forgeSession, database string) {
	store, err := postgres.Open(s.t.Context(), database)
	must(s.t, err)
	defer store.Close()
	r := s.rollout(halfAppliedPull)
	stacks, err := store.RepositoryStacks(s.t.Context(), r.Repository)
	must(s.t, err)
	if got := stacks["net"].Unmerged[halfAppliedPull]; got.Commit != r.Commit || !got.Added || len(stacks["app"].Unmerged) > 0 {
		s.t.Errorf("got %+v, want only net to be added and applied at %s", stacks, r.Commit)
	}
}
