//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func (w *world) cloudStack(name, value string) files {
	block := fmt.Sprintf("cloud {\n hostname = %q\n organization = \"default\"\n workspaces { name = %q }\n}", strings.TrimPrefix(w.server.URL, "https://"), name)
	return files{"live/main.tf": strings.Replace(stackFile(value, ""), `backend "local" {}`, block, 1)}
}

func TestTakeoverByPullRequest(t *testing.T) {
	w := newWorld(t, nil)
	w.createWorkspace("payments", `"tool":"tofu"`)
	changes := w.cloudStack("Payments", "l1")
	changes["dns/main.tf"] = stackFile("d2", "")

	p := w.openPull("take", changes)
	p.awaitChecks(forge.Failure, forge.Failure)
	p.awaitComment("assize repo takeover allow acme/infra payments")
	p.postComment("ann", "assize apply", "Apply refused", "may not take over")
	p.postComment("ann", "assize apply dns")
	w.awaitApplies(1)
	if n := w.queryCount(`SELECT count(*) FROM runs r JOIN stacks s ON s.id = r.stack WHERE s.name = 'payments'`); n != 0 {
		t.Fatalf("the stack has %d runs", n)
	}

	w.runCommand("repo takeover list", 0, "acme/infra", "payments", "live")
	w.runCommand("repo takeover allow acme/typo payments", 1, "not connected")
	w.runCommand("repo takeover allow acme/infra payments", 0, "may plan and apply")
	p.awaitComment("Ready")
	w.runCommand("repo takeover deny acme/infra payments", 0, "may not")
	p.awaitComment("assize repo takeover allow acme/infra payments")

	w.runCommand("repo takeover allow acme/infra payments", 0)
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitChecks(forge.Success, forge.Success)
	w.expectApplied("dns=d2", "live=l1")
	w.runCommand("repo takeover deny acme/infra payments", 3, "holds stack payments")
}

func TestTakeoverByDefaultBranch(t *testing.T) {
	w := newWorld(t, nil)
	w.createWorkspace("payments", `"tool":"tofu"`)
	_, id := w.connectRepository("acme/shop", w.cloudStack("payments", "l1"))
	linked := `SELECT count(*) FROM repository_stacks WHERE repository = '` + id + `'`
	if w.queryCount(linked) != 0 {
		t.Fatal("connecting took over the stack")
	}

	w.runCommand("repo takeover allow acme/shop payments", 0)
	w.waitUntil("the takeover", func() (any, bool) { return nil, w.queryCount(linked) == 1 })
	w.runCommand("repo takeover allow acme/infra payments", 3, "belongs to acme/shop")
}
