//go:build integration

package pullrequest_test

import (
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon"
)

// followAdvice runs the commands that a comment gives for withheld secrets, and asks for the plans again.
func (p *pull) followAdvice(comment string) {
	p.t.Helper()
	for _, command := range regexp.MustCompile("`assize ((?:variable|ssh-key) allow [^`]*)`").FindAllStringSubmatch(comment, -1) {
		p.runAssize(strings.ReplaceAll(command[1], "'", ""))
	}
	p.postComment("ann", "assize plan")
}

func TestUnapprovedPlansGetOnlyChosenSecrets(t *testing.T) {
	w := newWorld(t, nil, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	w.openPull("create", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")}).applyAndMerge("Applied 3")
	key := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: []byte("canary")}), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{
		"variable set --repository acme/infra --env --sensitive --pull-requests READER=canary",
		"variable set --repository acme/infra --env READER=rotated-canary",
		"variable set --repository acme/infra --env --sensitive --apply-only READER=writer-canary",
		"variable set --repository acme/infra --stacks net --env --sensitive NET_ONLY=canary", // no state holds it
		"variable set --repository acme/infra --stacks dn* --env AWS_SECRET_ACCESS_KEY=canary",
		"variable set dns --sensitive=false token_hint=plain",
		"variable set dns --sensitive own=canary",
		"variable-set create keys",
		"variable set --set keys --env --sensitive SHARED=canary",
		"variable-set attach keys --stacks dns",
		"ssh-key create modules " + key,
		"stack set dns --ssh-key modules",
	} {
		w.runAssize(command)
	}
	w.runAssize("variable set --repository acme/infra --env --sensitive READER=new-writer-canary", "error", "add --apply-only")
	w.runAssize("variable set --repository acme/infra --env --sensitive --pull-requests DEPLOYER=canary")
	w.runAssize("variable set --repository acme/infra --stacks net --env --sensitive --apply-only DEPLOYER=writer-canary")
	w.runAssize("variable set --repository acme/infra --env DEPLOYER=new-writer-canary", "error", "add --apply-only")
	w.runAssize("variable set --repository acme/infra --env --pull-requests DEPLOYER=rotated-canary")

	p := w.openPull("second", files{"app/main.tf": stackFile("a3", "net"), "dns/main.tf": stackFile("d3", "")})
	comment := p.awaitComment("Waiting to plan 1 stack", "--repository acme/infra --stacks 'dn*' --env AWS_SECRET_ACCESS_KEY`",
		"allow --set keys --env SHARED`", " own`", "`assize ssh-key allow modules`")
	if strings.Contains(comment, "canary") || strings.Contains(comment, "READER") || strings.Contains(comment, "token_hint") {
		t.Errorf("the comment has a value, or names a variable that is not withheld:\n%s", comment)
	}
	p.followAdvice(comment)
	p.awaitComment("Ready to apply 2 stacks")

	w.runAssize("variable disallow dns own")
	p.pushChanges(setDNS("d4"))
	p.awaitComment("Waiting to plan 1 stack")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply 2 stacks")

	w.runAssize("repo connect acme/infra --secrets always")
	if out := w.runAssize("variable disallow --set keys --env SHARED"); !strings.Contains(out, "get every secret in acme/infra") {
		t.Errorf("disallow does not name the repository that gets the secret anyway:\n%s", out)
	}
	w.openPull("third", setDNS("d5")).awaitComment("Ready to apply 1 stack")
}

func TestStatesWithWithheldSecretsWaitForApproval(t *testing.T) {
	w := newWorld(t, nil, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	w.openPull("create", files{"net/main.tf": stackFile("n2", "")}).applyAndMerge("Applied 2")
	w.runAssize("variable set --repository acme/infra --stacks net --sensitive word=canary")
	w.openPull("unrelated", setDNS("d2")).awaitComment("Ready to apply 1 stack")

	for name, changes := range map[string]files{
		"reads":      {"dns/main.tf": stackFile("d1", "net")},
		"relayed":    {"dns/main.tf": stackFile("d1", "app")},
		"has-a-copy": {"app/main.tf": stackFile("a1", "")},
	} {
		w.openPull(name, changes).awaitComment("Waiting to plan 1 stack", "--stacks 'net' word`")
	}
	w.openPull("moves", files{"net": "", "app": "", "tmp/main.tf": stackFile("n2", "")}).awaitComment("--stacks 'net' word`")
}

func TestFormerSecretsStayWithheldWhileStatesHoldThem(t *testing.T) {
	w := newWorld(t, nil, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	keeping := func(name, value string) string {
		return stackFile(value, "") + "variable \"" + name + "\" { default = \"\" }\n" +
			"resource \"terraform_data\" \"db\" {\n  input = var." + name + "\n  lifecycle { ignore_changes = [input] }\n}\n"
	}
	w.runAssize("variable set --repository acme/infra --sensitive first=first-canary-7f3a9 second=second-canary-c41d2")
	w.runAssize("variable set --repository acme/infra --sensitive --pull-requests shared=shared-canary-90be4")
	p := w.openPull("create", files{"net/main.tf": keeping("first", "n2"), "dns/main.tf": keeping("second", "d2"), "web/main.tf": keeping("shared", "w1")})
	p.awaitComment("Waiting to plan")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply")
	p.applyAndMerge("Applied 4")
	w.awaitIndex()
	w.runAssize("variable delete --repository acme/infra first shared")
	w.runAssize("variable set --repository acme/infra --sensitive --pull-requests second=harmless-canary-55e1b")

	// The value outlasts an apply without the variable, and then leaves with its resource.
	for _, main := range []string{keeping("first", "n3"), stackFile("n3", "")} {
		p = w.openPull(fmt.Sprint("net", len(main)), files{"net/main.tf": main})
		p.awaitComment("Waiting to plan", " first`")
		p.Review(p.number, "bob", "APPROVED")
		p.awaitComment("Ready to apply")
		if !strings.Contains(main, "first") { // an approval that precedes a plan covers no destroy
			p.Review(p.number, "bob", "APPROVED")
		}
		p.applyAndMerge("Applied")
		w.awaitIndex()
	}

	p = w.openPull("last", files{"net/main.tf": stackFile("n4", ""), "dns/main.tf": keeping("second", "d3"), "web/main.tf": keeping("shared", "w2")})
	comment := p.awaitComment("Waiting to plan 1 stack", "an earlier value of `second`")
	w.runAssize("variable allow dns first", "error", "no terraform variable")
	p.followAdvice(comment)
	p.awaitComment("Ready to apply 4 stacks")
}

func TestSecretsStayWithheldForOtherBackends(t *testing.T) {
	w, state := newWorld(t, nil), filepath.Join(t.TempDir(), "web.tfstate")
	keeping := func(value string) files {
		return files{"web/main.tf": fmt.Sprintf(`terraform {
  backend "local" { path = %q }
}
variable "pw" { default = "" }
resource "terraform_data" "db" {
  input = var.pw
  lifecycle { ignore_changes = [input] }
}
resource "terraform_data" "main" { input = %q }
`, state, value)}
	}
	w.runAssize("variable set --repository acme/infra --stacks web --sensitive pw=first-canary-7f3a9")
	for i, value := range []string{"w1", "w2"} {
		p := w.openPull(value, keeping(value))
		p.awaitComment("Waiting to plan", " pw`")
		p.Review(p.number, "bob", "APPROVED")
		p.awaitComment("Ready to apply")
		p.applyAndMerge("Applied")
		w.awaitIndex()
		if i == 0 {
			w.runAssize("variable delete --repository acme/infra --stacks web pw")
		}
	}

	p := w.openPull("last", keeping("w3"))
	p.followAdvice(p.awaitComment("Waiting to plan", "an earlier value of `pw`"))
	p.awaitComment("Ready to apply")
}

func TestVaultRoleWaitsForApproval(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("repo connect acme/infra --secrets after-approval")
	w.runAssize("variable set --repository acme/infra --env TFC_VAULT_PROVIDER_AUTH=true TFC_VAULT_ADDR=https://127.0.0.1:9 TFC_VAULT_RUN_ROLE=run")
	w.runAssize("variable set --repository acme/infra --env --stacks net TFC_VAULT_SPECULATIVE_ROLE=read")
	w.openPull("change", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")}).awaitComment("Waiting to plan 1 stack", "approve this commit")
}
