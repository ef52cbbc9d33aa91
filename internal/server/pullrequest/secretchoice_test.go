//go:build integration

package pullrequest_test

import (
	"encoding/pem"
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

func TestVaultRoleWaitsForApproval(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("repo connect acme/infra --secrets after-approval")
	w.runAssize("variable set --repository acme/infra --env TFC_VAULT_PROVIDER_AUTH=true TFC_VAULT_ADDR=https://127.0.0.1:9 TFC_VAULT_RUN_ROLE=run")
	w.runAssize("variable set --repository acme/infra --env --stacks net TFC_VAULT_SPECULATIVE_ROLE=read")
	w.openPull("change", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")}).awaitComment("Waiting to plan 1 stack", "approve this commit")
}
