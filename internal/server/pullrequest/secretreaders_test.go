//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

func TestStoringASecretNamesItsReaders(t *testing.T) {
	w := newWorld(t, nil)
	w.openPull("change", setDNS("d2")).awaitComment("Ready")
	project := mustCall[v1.Page[v1.Repository]](w, v1.ListRepositories{Organisation: "default"}).Items[0].Project
	w.runAssize("project create other")
	w.runAssize("stack create alone")
	w.runAssize("variable-set create keys")
	w.runAssize("variable-set create global --global")

	check := func(command string, exposed bool) {
		t.Helper()
		out := w.runAssize(command)
		for _, part := range []string{"push a branch to acme/infra can read KEY", "assize repo connect acme/infra --secrets after-approval", "To keep a secret from all plans"} {
			if strings.Contains(out, part) != exposed || strings.Contains(out, "canary") {
				t.Errorf("%s: exposed is %v, but it prints:\n%s", command, exposed, out)
			}
		}
	}
	const set = "variable set --env --sensitive "
	exposing := []string{
		set + "--repository acme/infra KEY=canary",
		set + "dns KEY=canary --json",
		"variable set --env dns KEY=canary", // it stays sensitive
		set + "--project " + project + " KEY=canary",
		set + "--set global KEY=canary",
		"variable-set attach keys --stacks dns",
	}
	for _, command := range []string{
		"variable set --repository acme/infra KEY=plain",
		set + "--repository acme/infra --apply-only KEY=canary",
		set + "--project other KEY=canary",
		set + "alone KEY=canary",
		set + "--set keys KEY=canary",
		"variable-set attach keys --stacks alone",
	} {
		check(command, false)
	}
	for _, command := range exposing {
		check(command, true)
	}
	w.runAssize("repo connect acme/infra --secrets after-approval")
	for _, command := range exposing {
		check(command, false)
	}
}

func TestVaultRoleWaitsForApproval(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("repo connect acme/infra --secrets after-approval")
	w.runAssize("variable set --repository acme/infra --env TFC_VAULT_PROVIDER_AUTH=true TFC_VAULT_ADDR=https://127.0.0.1:9 TFC_VAULT_RUN_ROLE=run")
	w.runAssize("variable set --repository acme/infra --env --stacks net TFC_VAULT_SPECULATIVE_ROLE=read")
	w.openPull("change", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")}).awaitComment("Waiting to plan 1 stack", "approve this commit")
}
