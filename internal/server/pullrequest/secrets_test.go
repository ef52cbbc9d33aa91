//go:build integration

package pullrequest_test

import (
	"encoding/base64"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestOtherStatesWaitForApproval(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("repo connect acme/infra --secrets after-approval")
	var p *pull
	for name, changes := range map[string]files{
		"reads":      {"dns/main.tf": stackFile("d1", "net")},
		"depends":    {"dns/.assize.yaml": "depends_on: [net]\n"},
		"has-a-copy": {"app/main.tf": stackFile("a1", "")},
	} {
		p = w.openPull(name, changes)
		p.awaitComment("Waiting to plan 1 stack", "states of other stacks")
	}
	if n := w.queryCount(`SELECT count(*) FROM runs`); n != 0 {
		t.Errorf("%d runs started without an approval", n)
	}

	w.queryCount(`WITH shared AS (UPDATE stacks SET settings = settings || '{"global-remote-state": true}' RETURNING 1) SELECT count(*) FROM shared`)
	p = w.openPull("shared", setDNS("d2"))
	p.awaitComment("Waiting to plan 1 stack")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply 1 stack")
}

func TestPlanKeepsTheApprovalThatReleasedIt(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "plan: {require_approval: true}\napply: {require_approvals: 1}\n"})
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Waiting to plan")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	w.setCloud("dns", "edited") // so that the next plan differs
	p.postComment("ann", "assize plan dns -replace=terraform_data.x", "Planning")
	p.awaitComment("Waiting to plan")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
}

func TestTakenOverStatesWaitForApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("create", setDNS("d2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied")
	w.runAssize("repo connect acme/infra --secrets after-approval")
	w.openPull("applied", setDNS("d3")).awaitComment("Waiting to plan 1 stack")
	p.mergeAndGetCommit()
	w.openPull("move", files{"dns": "", "tmp/main.tf": stackFile("d2", "")}).awaitComment("Waiting to plan 1 stack", "takes over the state")
	w.Commit("main", files{"dns": ""})
	w.openPull("restore", setDNS("d4")).awaitComment("Waiting to plan 1 stack")
}

func TestRotatedSecretStaysMasked(t *testing.T) {
	const code = "variable \"key\" {}\nresource \"terraform_data\" \"a\" { input = var.key }\n"
	w := newUnreviewedTofuWorld(t)
	w.runAssize("variable set --repository acme/infra --sensitive --pull-requests key=Kx81-first")
	w.openPull("create", files{"dns/key.tf": code}).applyAndMerge("Applied 1")

	w.runAssize("variable set --repository acme/infra --sensitive key=Kx81-second")
	p := w.openPull("error", files{"dns/key.tf": `resource "terraform_data" "a" {
  lifecycle { ignore_changes = all }
}
output "n" { value = tonumber(terraform_data.a.output) }`})
	comment := p.awaitComment("cannot convert")
	log, _ := base64.StdEncoding.DecodeString(mustCall[v1.RunLog](w, v1.ReadRunLog{Run: p.latestRollout().Stacks[0].Run, Phase: "plan"}).Base64)
	if text := comment + string(log); strings.Contains(text, "Kx81") || !strings.Contains(string(log), "tonumber") {
		t.Errorf("got:\n%s", text)
	}
}

func TestApplyLogMasksTheStateOfACloudBlock(t *testing.T) {
	const code = `resource "terraform_data" "secret" {
  input = sensitive(lower("KX81-STORED"))
}
`
	w := newUnreviewedTofuWorld(t)
	first := w.cloudStack("live", "v1")
	first["live/secret.tf"] = code
	w.openPull("create", first).applyAndMerge("Applied 1")

	p := w.openPull("copy", files{"live/copy.tf": `output "copy" { value = nonsensitive(terraform_data.secret.input) }`})
	p.applyAndMerge("Applied 1")
	log, _ := base64.StdEncoding.DecodeString(mustCall[v1.RunLog](w, v1.ReadRunLog{Run: p.latestRollout().Stacks[0].Run, Phase: "apply"}).Base64)
	if text := string(log); strings.Contains(text, "kx81") || !strings.Contains(text, "copy") {
		t.Errorf("got:\n%s", text)
	}
}
