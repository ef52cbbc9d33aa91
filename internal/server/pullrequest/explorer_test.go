//go:build integration

package pullrequest_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

// startHTTPBackend serves a state at every path.
func startHTTPBackend(t *testing.T) *httptest.Server {
	var states sync.Map
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			state, _ := io.ReadAll(r.Body)
			states.Store(r.URL.Path, state)
		} else if state, ok := states.Load(r.URL.Path); ok {
			_, _ = w.Write(state.([]byte))
		} else {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(backend.Close)
	return backend
}

func (w *world) awaitIndex() {
	w.t.Helper()
	w.waitUntil("the index", func() (any, bool) {
		status := mustCall[v1.IndexStatus](w, v1.ShowIndexStatus{Organisation: w.server.Organisation})
		return status, status.Pending == 0
	})
}

// awaitOutput waits until a command prints all parts, and returns its output.
func (w *world) awaitOutput(token, args string, parts ...string) (out string) {
	w.t.Helper()
	w.waitUntil(fmt.Sprintf("%q from assize %s", parts, args), func() (any, bool) {
		w.awaitIndex()
		cmd := exec.Command(os.Args[0], strings.Fields(args)...)
		cmd.Env = []string{"ASSIZE_SERVER_URL=" + w.server.URL, "ASSIZE_API_KEY=" + token, "ASSIZE_CA=" + w.server.CA}
		text, _ := cmd.CombinedOutput()
		out = string(text)
		return out, containsAll(out, parts)
	})
	return out
}

func TestExplorerWithOwnBackend(t *testing.T) {
	const canary = "canary-7d02be41"
	backend := startHTTPBackend(t)
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n" + oneApproval}, func(s *daemon.Settings) {
		s.Runs.Capacity = 2
		s.Runs.AllowNetwork += "," + backend.Listener.Addr().String()
	})
	stack := func(name, rest string) files {
		return files{name + "/main.tf": fmt.Sprintf("terraform {\n  backend \"http\" { address = \"%s/%s\" }\n}\n%s\n", backend.URL, name, rest)}
	}
	p := w.openPull("create", stack("owner", `resource "terraform_data" "x" { input = sensitive("`+canary+`") }`))
	p.awaitComment("1 to create")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply 1 stack")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1 stack")
	p.mergeAndGetCommit()

	admin, reader := w.server.Token, w.newUser("rita", "reader")
	all := w.awaitOutput(admin, "search changes --since 1h --json", `"create"`, `"bob"`, `"pull_request": 1`, "/pull/1")
	all += w.awaitOutput(reader, "search changes --address terraform_data.x", "owner", "ann (pull request)", "bob", "#1")
	all += w.awaitOutput(reader, "search versions --kind tool --stack "+p.latestRollout().Stacks[0].StackName, "tofu", "owner")
	all += w.awaitOutput(reader, "search terraform_data", "No matches.", "needs the state-reader role")
	found := mustCall[v1.Page[v1.IndexedResource]](w, v1.SearchResources{Organisation: w.server.Organisation}).Items
	if len(found) != 1 || found[0].ID == "" || found[0].Observed.Source != v1.SourceRun {
		t.Fatalf("got %+v", found)
	}
	all += w.awaitOutput(admin, "search --json "+found[0].ID, `"key": "owner"`)

	second := w.openPull("import", stack("taker", "resource \"terraform_data\" \"y\" {}\nimport {\n  to = terraform_data.y\n  id = \""+found[0].ID+"\"\n}"))
	comment := second.awaitComment("1 object that another stack manages", "import terraform_data.y: also managed by 1 other stack")
	if strings.Contains(comment, "`owner`") {
		t.Errorf("the comment names the other stack:\n%s", comment)
	}
	all += w.awaitOutput(reader, "run show "+second.latestRollout().Stacks[0].Run, "import terraform_data.y: also managed by owner")
	all += w.awaitOutput(admin, "search duplicates", "No matches.")
	if strings.Contains(all, canary) {
		t.Errorf("the canary is in:\n%s", all)
	}
}

func TestExplorerAfterMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.openPull("change", setDNS("d2"))
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	tip := p.mergeAndGetCommit()
	w.awaitPushRollout(tip, forge.Pending, "Unapplied")
	p.postComment("ann", "assize apply")
	w.awaitPushRollout(tip, forge.Success, "Applied 1 stack")
	w.awaitOutput(w.server.Token, "search changes --json", `"update"`, `"bob"`, `"pull_request": 1`, "/pull/1")
}
