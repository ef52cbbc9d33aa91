//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

const localBackend = "terraform {\n  backend \"local\" {}\n}\n"

func newUnreviewedTofuWorld(t *testing.T) *world {
	return newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
}

func TestSharedStateIsRefused(t *testing.T) {
	shared := func(value string) string {
		return fmt.Sprintf("terraform {\n  backend \"http\" { address = \"http://127.0.0.1:1/s\" }\n}\nresource \"terraform_data\" \"x\" { input = %q }\n", value)
	}
	w := newWorld(t, files{"a/main.tf": shared("a1"), "b/main.tf": shared("b1")})
	declared := files{"a/.assize.yaml": "shares_with: [b]\n"}
	p := w.openPull("change", files{"a/main.tf": shared("a2"), "a/.assize.yaml": declared["a/.assize.yaml"]})
	p.awaitComment("not ready", "a shares its state with b")
	p.postComment("ann", "assize apply a", "Apply refused", "on the default branch")
	w.expectApplied()

	w.Commit("main", declared)
	p.forcePush(files{"a/main.tf": shared("a2")})
	p.awaitComment("Ready")
}

func TestStateSharedThroughVariables(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, backend, variable string }{
		{name: "http", backend: `"http" {}`, variable: "--env TF_HTTP_ADDRESS=http://127.0.0.1:1/private"},
		{name: "options", backend: `"s3" { bucket = "states" }`, variable: "--env TF_CLI_ARGS_init=-backend-config=key=private"},
		{name: "pg", backend: `"pg" {}`, variable: "--env PG_CONN_STR=postgres://127.0.0.1:1/private"},
		{name: "input", backend: `"http" { address = "http://127.0.0.1:1/${var.k}" }`, variable: "k=private"},
		{name: "TF_VAR", backend: `"http" { address = var.k }`, variable: "--env TF_VAR_k=http://127.0.0.1:1/private"},
	} {
		t.Run(c.name, func(t *testing.T) {
			code := strings.Replace(stackFile("a1", ""), `"local" {}`, c.backend, 1) + "\nvariable \"k\" {}\n"
			w := newWorld(t, files{"a/main.tf": code})
			set := "variable set --pull-requests --repository acme/infra " + c.variable
			w.runAssize(set)
			p := w.openPull("copy", files{"b/main.tf": code})
			p.assertLacks(p.awaitComment("not ready", "b shares its state with a"), "private")

			w.runAssize(set + "2 --stacks b")
			p.postComment("ann", "assize plan")
			p.awaitComment("Ready")
		})
	}
}

func TestRemovedOutputHoldsItsStack(t *testing.T) {
	p := newUnreviewedTofuWorld(t).openPull("change", setNet("n2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")

	p.pushChanges(files{"net/main.tf": localBackend})
	p.awaitComment("the preview of app with them did not pass")
	p.awaitChecks(forge.Failure, forge.Failure)
	p.postComment("ann", "assize apply n*", "Apply refused", "assize apply net")
	p.postComment("ann", "assize apply net")
	p.awaitComment("`net`** · [applied]")
}

func TestSharedObjectIsRefused(t *testing.T) {
	const orders = `resource "terraform_data" "orders" {}
import {
  to = terraform_data.orders
  id = "arn:aws:sns:us-east-1:123456789012:orders"
}
`
	w := newUnreviewedTofuWorld(t)
	p := w.openPull("change", files{"old/main.tf": localBackend + orders})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1")

	p.pushChanges(files{"old/main.tf": localBackend, "new/main.tf": localBackend + orders})
	p.awaitComment("not ready", "which new imports or keeps")
	p.postComment("ann", "assize apply", "Apply refused", "removed block")

	// The plan of the destroy is older than the other pull request's import.
	p.pushChanges(files{"new": ""})
	p.awaitComment("Ready")
	other := w.openPull("other", files{"new/main.tf": localBackend + orders})
	other.awaitComment("Ready")
	other.postComment("ann", "assize apply")
	other.awaitComment("Applied 1")
	w.awaitOutput(w.server.Token, "search duplicates", "orders")
	p.postComment("ann", "assize apply", "Apply refused", "which new imports or keeps")

	p.pushChanges(files{"old/main.tf": localBackend + "removed {\n  from = terraform_data.orders\n}\n"})
	p.awaitComment("Ready")
}
