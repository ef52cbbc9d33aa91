//go:build integration

package pullrequest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

const (
	inDefault = "/api/v2/organizations/default/"
	infraRepo = `"vcs-repo":{"identifier":"acme/infra","oauth-token-id":"ot-any"}`
)

// withoutPolicies replaces the usual assize.yaml, whose mandatory policy a link cannot enforce.
func withoutPolicies() files { return files{"assize.yaml": ""} }

type response struct{ id, body, warning string }

// adminRequest calls the server as its administrator, and checks the status.
func (w *world) adminRequest(status int, route, body string) response {
	w.t.Helper()
	method, path, _ := strings.Cut(route, " ")
	r, err := http.NewRequestWithContext(w.t.Context(), method, w.server.URL+path, strings.NewReader(body))
	w.must(err)
	r.Header.Set("Authorization", "Bearer "+w.server.Token)
	res, err := w.server.Client(w.t).Do(r)
	w.must(err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	w.must(err)
	if res.StatusCode != status {
		w.t.Fatalf("%s: got %d, want %d: %s", route, res.StatusCode, status, text)
	}
	var doc struct{ Data struct{ ID string } }
	_ = json.Unmarshal(text, &doc) // not every response has an ID
	return response{doc.Data.ID, string(text), strings.Join(res.Header["Warning"], "\n")}
}

func jsonDocument(kind, attributes string) string {
	return `{"data":{"type":"` + kind + `","attributes":{` + attributes + `}}}`
}

// createWorkspace creates one as the tfe provider does.
func (w *world) createWorkspace(name, attributes string) response {
	w.t.Helper()
	return w.adminRequest(201, "POST "+inDefault+"workspaces",
		jsonDocument("workspaces", `"name":"`+name+`","execution-mode":"remote","queue-all-runs":true,`+attributes))
}

func (w *world) editWorkspace(name, attributes string) response {
	w.t.Helper()
	return w.adminRequest(200, "PATCH "+inDefault+"workspaces/"+name, jsonDocument("workspaces", attributes))
}

// awaitLink waits until a link has stored a commit and reports a problem with this text, or none.
func (w *world) awaitLink(name, commit, problem string) (found v1.Link) {
	w.t.Helper()
	w.waitUntil(fmt.Sprintf("the link %s at %.8s with %q", name, commit, problem), func() (any, bool) {
		all := mustCall[v1.Page[v1.Link]](w, v1.ListLinks{Organisation: "default"}).Items
		i := slices.IndexFunc(all, func(l v1.Link) bool { return l.Name == name })
		if i < 0 {
			return all, false
		}
		found = all[i]
		return found, found.Commit == commit && strings.Contains(found.Problem, problem) && (problem != "" || found.Problem == "")
	})
	return found
}

func (w *world) linkedRuns(commit string, state forge.CheckState, title string) {
	w.t.Helper()
	w.waitUntil("the status "+title, func() (any, bool) {
		got := w.Check(commit, "assize/linked runs")
		return got, got.State == string(state) && got.Title == title
	})
}

// pushRuns returns the stacks of all runs that pushes have started, with their commits.
func (w *world) pushRuns(want ...string) (runs []v1.Run) {
	w.t.Helper()
	var got []string
	for _, x := range mustCall[v1.Page[v1.Run]](w, v1.ListOrganisationRuns{Organisation: "default"}).Items {
		if x.Source == "push" {
			runs, got = append(runs, x), append(got, x.StackName+"@"+x.Commit)
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		w.t.Fatalf("got the runs %q, want %q", got, want)
	}
	return runs
}

func (w *world) runCommand(args string, code int, want ...string) {
	w.t.Helper()
	cmd := exec.Command(os.Args[0], strings.Fields(args)...)
	cmd.Env = []string{"ASSIZE_SERVER_URL=" + w.server.URL, "ASSIZE_API_KEY=" + w.server.Token, "ASSIZE_CA=" + w.server.CA}
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !containsAll(string(out), want) {
		w.t.Fatalf("%s: exit %d, want %d and %q:\n%s", args, cmd.ProcessState.ExitCode(), code, want, out)
	}
}

func (p *pull) expectPlans(want ...string) {
	p.t.Helper()
	if got := keysOf(p.latestRollout()); !slices.Equal(got, want) {
		p.t.Fatalf("planned %q, want %q", got, want)
	}
}

// Two workspaces share a directory, and exist before their repository is connected.
func TestMigratedWorkspaces(t *testing.T) {
	w := newWorld(t, nil, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	site := func(value string) files {
		return files{"site/main.tf": "terraform {\n  cloud {\n    organization = \"old\"\n    workspaces { tags = [\"site\"] }\n  }\n}\nvariable \"stage\" {}\n" +
			`resource "terraform_data" "x" { input = "` + value + `-${var.stage}-${terraform.workspace}" }` + "\n"}
	}
	for _, stage := range []string{"dev", "prod"} {
		created := w.createWorkspace("site-"+stage, fmt.Sprintf(`"tool":"tofu","auto-apply":%t,"working-directory":"site","vcs-repo":{"identifier":"Acme/Shop"}`, stage == "dev"))
		if !strings.Contains(created.warning, "not connected") {
			t.Errorf("got the warning %q", created.warning)
		}
		w.adminRequest(201, "POST /api/v2/workspaces/"+created.id+"/vars", jsonDocument("vars", `"key":"stage","value":"`+stage+`","category":"terraform"`))
	}
	w.runCommand("repo links", 0, "inactive: Acme/Shop is not connected; run: assize repo connect")
	w.Repository, w.repository = w.connectRepository("acme/shop", site("one"))
	w.awaitLink("site-dev", w.Tip(), "")
	w.awaitLink("site-prod", w.Tip(), "")

	p := w.openPull("change", site("two"))
	p.awaitComment("Changes in 2 linked stacks", "two-dev-site-dev", "two-prod-site-prod", "without confirmation: site-dev", "waits for confirmation on the server: site-prod")
	p.expectPlans("site:site-dev", "site:site-prod")
	p.awaitChecks(forge.Success, forge.Success)
	p.postComment("ann", "assize apply", "run after the merge")
	tip := p.mergeAndGetCommit()
	w.linkedRuns(tip, forge.Pending, "1 run to confirm, 1 run succeeded")
	for _, x := range w.pushRuns("site-dev@"+tip, "site-prod@"+tip) {
		if !x.Final {
			mustCall[v1.Run](w, v1.ApproveRun{Run: x.ID})
		}
	}
	w.linkedRuns(tip, forge.Success, "2 runs succeeded")
	for _, stage := range []string{"dev", "prod"} {
		if state := w.adminRequest(200, "GET /state/default/site-"+stage, "").body; !strings.Contains(state, "two-"+stage+"-site-"+stage) {
			t.Errorf("the state of %s is %s", stage, state)
		}
	}
	w.staysQuiet(tip)
	if n := w.queryCount(`SELECT count(*) FROM repository_stacks WHERE repository = '` + w.repository + `'`); n != 0 {
		t.Errorf("the repository has %d stacks of its own", n)
	}
}

func TestLinkedAndOwnStacks(t *testing.T) {
	w := newWorld(t, withoutPolicies())
	w.setCloud("dns-ws", "d1")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "app/main.tf": stackFile("a2", "net")})
	p.awaitComment("Ready to apply 2 stacks")

	// The link takes the directory, also from plans that exist.
	if got := w.createWorkspace("dns-ws", `"working-directory":"dns",`+infraRepo).warning; got != "" {
		t.Errorf("got the warning %q", got)
	}
	p.awaitComment("Ready to apply 1 stack", "dns:dns-ws")
	p.expectPlans("app", "dns:dns-ws")
	p.postComment("ann", "assize apply dns", "run after the merge")
	p.postComment("ann", "assize force-unlock dns:dns-ws 1234", "assize stack unlock dns-ws --force")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1 stack")
	tip := p.mergeAndGetCommit()
	w.linkedRuns(tip, forge.Pending, "1 run to confirm")
	w.staysQuiet(tip)
	w.expectApplied("app=a2n1")

	// A directory that the repository has applied is not taken.
	if got := w.createWorkspace("app-ws", `"working-directory":"app","auto-apply":true,`+infraRepo).warning; !strings.Contains(got, "as its stack app") {
		t.Errorf("got the warning %q", got)
	}
	w.editWorkspace("dns-ws", `"speculative-enabled":false`)
	q := w.openPull("again", files{"dns/main.tf": stackFile("d3", ""), "app/main.tf": stackFile("a3", "net")})
	q.awaitComment("Ready to apply 1 stack", "app-ws is not planned", "speculative-enabled is false: dns-ws")
	q.expectPlans("app")
	next := q.mergeAndGetCommit()
	w.linkedRuns(next, forge.Pending, "1 run in progress") // behind the first
	w.pushRuns("dns-ws@"+tip, "dns-ws@"+next)
}

// Linked stacks may read each other, and their failure does not stop the repository's own apply.
func TestLinkedStacksWithApplyOnMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {mode: on_merge}\n", "net/main.tf": stackFile("n1", "app")})
	w.createWorkspace("net-ws", `"working-directory":"net",`+infraRepo)
	w.createWorkspace("app-ws", `"working-directory":"app",`+infraRepo)
	w.awaitLink("net-ws", w.Tip(), "")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "net/main.tf": stackFile("n1", "app") + "# needs dns=absent\n"})
	p.awaitComment("1 stack failed")
	p.expectPlans("dns", "net:net-ws")
	tip := p.mergeAndGetCommit()
	w.linkedRuns(tip, forge.Failure, "1 run did not succeed")
	w.staysQuiet(tip)
	w.expectApplied("dns=d2")
}

func TestLinkTriggers(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "", "web/main.tf": `resource "terraform_data" "x" { input = "w1" }`})
	first := w.Tip()
	w.Reset("prod", first)
	w.Tag("v1.0.0", first)
	w.createWorkspace("patterns", `"working-directory":"web","trigger-patterns":["/shared/**/*.txt"],`+infraRepo)
	w.createWorkspace("prod", `"working-directory":"web","vcs-repo":{"identifier":"acme/infra","branch":"prod"}`)
	w.createWorkspace("tags", `"working-directory":"web","speculative-enabled":false,"vcs-repo":{"identifier":"acme/infra","tags-regex":"^v\\d"}`)
	w.createWorkspace("new", `"working-directory":"web","speculative-enabled":false,`+infraRepo)
	w.editWorkspace("new", `"queue-all-runs":false`)
	for _, name := range []string{"patterns", "prod", "tags", "new"} {
		w.awaitLink(name, first, "")
	}

	p := &pull{world: w, branch: "change"}
	p.pushChanges(files{"web/main.tf": `resource "terraform_data" "x" { input = "w2" }`})
	p.number = w.OpenInto("prod", "ann", "change")
	if body := p.awaitComment("Changes in 1 linked stack"); strings.Contains(body, "without a backend") {
		t.Errorf("got %s", body)
	}
	p.expectPlans("web:prod")
	w.must(w.Merge(p.number, "ann"))
	prod := w.Reset("prod", "prod")
	w.linkedRuns(prod, forge.Pending, "1 run to confirm")

	fork := w.openPull("fork/change", files{"shared/a.txt": "text"})
	fork.awaitComment("forks are not planned")
	fork.postComment("bob", "assize plan")
	fork.awaitComment("forks are not planned, because a plan runs their code with credentials; review it and push it to a branch of this repository\n")
	fork.expectPlans()
	named := w.openPull("named", files{"README.md": "text"})
	named.awaitChecks(forge.Success, forge.Success)
	named.postComment("ann", "assize plan patterns")
	named.awaitComment("web:patterns", "no trigger matches: patterns")

	// Patterns replace the working directory.
	w.awaitLink("new", w.Commit("main", files{"web/extra.tf": "# text\n"}), "queue-all-runs is false")
	shared := w.Commit("main", files{"shared/a/b.txt": "text"})
	w.linkedRuns(shared, forge.Pending, "1 run to confirm")
	tagged := w.Commit("release", files{"README.md": "text"})
	w.Tag("other", shared)
	w.Tag("v1.1.0", tagged)
	w.linkedRuns(tagged, forge.Pending, "1 run to confirm")
	w.pushRuns("prod@"+prod, "patterns@"+shared, "tags@"+tagged)

	w.editWorkspace("patterns", `"trigger-prefixes":[]`) // as the tfe provider removes patterns
	if l := w.awaitLink("patterns", shared, ""); len(l.TriggerPatterns) > 0 {
		t.Errorf("got %+v", l)
	}
	w.editWorkspace("prod", `"vcs-repo":{"branch":"gone"}`)
	w.awaitLink("prod", "", `has no branch "gone"`)
	w.adminRequest(422, "PATCH "+inDefault+"workspaces/prod", jsonDocument("workspaces", `"trigger-patterns":["[a"]`))
	w.editWorkspace("prod", `"vcs-repo":null`)
	w.runCommand("repo unlink --stack prod", 1, "follows no repository")
}

func TestLinkCannotEnforceRequirements(t *testing.T) {
	const settings = "apply: {require_approvals: 1}\npolicies: [{path: deny.rego, stacks: [web]}]\n"
	w := newWorld(t, files{"assize.yaml": "apply: {require_approvals: 0}\n", "deny.rego": "package main\n\ndeny contains \"no\" if input.never\n",
		"web/main.tf": `resource "terraform_data" "x" { input = "w1" }`})
	w.createWorkspace("web", `"working-directory":"web","auto-apply":false,`+infraRepo)
	first := w.Tip()
	w.awaitLink("web", first, "")

	w.runCommand("run start web --detach", 0)
	var waiting v1.Run
	w.waitUntil("a run to confirm", func() (any, bool) {
		waiting = mustCall[v1.Page[v1.Run]](w, v1.ListOrganisationRuns{Organisation: "default"}).Items[0]
		return waiting, waiting.Status == "needs_approval"
	})

	w.Commit("main", files{"assize.yaml": settings}) // this push does not trigger the link
	w.awaitLink("web", first, "a link cannot enforce")
	w.runCommand("run show "+waiting.ID, 0, "a link cannot enforce")
	w.runCommand("run approve "+waiting.ID, 3, "apply.require_approvals (assize.yaml:1)")
	w.runCommand("run start web --detach", 3, "stack web cannot be applied", "apply.require_approvals (assize.yaml:1)")
	w.runCommand("run start web --detach --plan-only", 0)

	refused := w.Commit("main", files{"web/extra.tf": "# text\n"})
	w.linkedRuns(refused, forge.Failure, "1 run did not succeed")
	w.awaitLink("web", first, "apply.require_approvals (assize.yaml:1), the policy deny.rego (assize.yaml:2)")
	w.openPull("change", files{"web/more.tf": "# text\n"}).awaitComment("web is not planned: a link cannot enforce")
	w.pushRuns()

	excluded := w.Commit("main", files{"assize.yaml": "apply: {require_approvals: 1}\nstacks: {exclude: [web]}\n"})
	w.linkedRuns(excluded, forge.Pending, "1 run to confirm")
	w.pushRuns("web@" + excluded)
}

func TestLinkOfEarlierRelease(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "", "web/main.tf": `resource "terraform_data" "x" { input = "w1" }`})
	w.createWorkspace("old", `"working-directory":"web","trigger-prefixes":["shared"]`)
	w.queryCount(`UPDATE stacks SET settings = settings || '{` + infraRepo + `}' WHERE name = 'old' RETURNING 1`)
	w.createWorkspace("witness", `"working-directory":"web",`+infraRepo)
	w.awaitLink("witness", w.Tip(), "")

	// The tfe provider sends the unchanged value with every update.
	if got := w.editWorkspace("old", `"description":"text",`+infraRepo).warning; !strings.Contains(got, "has not been activated") {
		t.Errorf("got the warning %q", got)
	}
	tip := w.Commit("main", files{"web/extra.tf": "# text\n"})
	w.linkedRuns(tip, forge.Pending, "1 run to confirm")
	w.awaitLink("old", "", "assize repo link acme/infra --stack old")

	w.runCommand("repo link acme/infra --stack old", 0, "the directory web")
	w.awaitLink("old", tip, "")
	next := w.Commit("main", files{"shared/a": "text"})
	w.linkedRuns(next, forge.Pending, "1 run to confirm")
	w.pushRuns("witness@"+tip, "old@"+next)

	w.runCommand("repo link acme/infra --stack old --branch absent", 0, `has no branch "absent"`)
	w.runCommand("repo link acme/infra --stack old --branch main --directory absent", 0, `has no directory "absent"`)
	w.runCommand("repo unlink --stack old", 0, "working directory is still absent")
}

// An administrator of one project must not get the code of another project's repository.
func TestLinkNeedsAccessToRepository(t *testing.T) {
	w := newWorld(t, withoutPolicies())
	project := mustCall[v1.Project](w, v1.CreateProject{Organisation: "default", Name: "other"})
	mustCall[v1.Stack](w, v1.CreateStack{Organisation: "default", Name: "mine", Project: project.ID})
	m := mustCall[v1.Member](w, v1.CreateMember{Organisation: "default", Name: "carl"})
	mustCall[v1.Grant](w, v1.GiveGrant{Organisation: "default", Role: "maintainer", Holder: m.User, Project: project.ID})
	w.server.Token = m.Token
	w.runCommand("repo link acme/infra --stack mine --directory dns", 0, "no effect yet", "could read")
	w.runCommand("repo link acme/infra --module vpc/aws", 3)
	w.runCommand("repo link acme/infra", 1, "exactly one")
}

func TestLinkedRunWaitsForAgent(t *testing.T) {
	w := newWorld(t, withoutPolicies())
	pool := mustCall[v1.AgentPool](w, v1.CreateAgentPool{Organisation: "default", Name: "private", AgentPoolScope: v1.AgentPoolScope{AllStacks: true}})
	w.createWorkspace("dns-ws", `"working-directory":"dns",`+infraRepo)
	w.editWorkspace("dns-ws", `"execution-mode":"agent","agent-pool-id":"`+pool.ID+`"`)
	w.openPull("change", setDNS("d2")).awaitComment("Waiting for an agent", "no agent of pool private is online")
}
