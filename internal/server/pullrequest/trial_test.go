//go:build integration

package pullrequest_test

import (
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

func TestTrialBesideAnotherTool(t *testing.T) {
	w := newWorld(t, nil)
	connect := v1.ConnectRepository{Organisation: w.server.Organisation, PlanOnly: new(true),
		Name: mustCall[v1.Page[v1.Repository]](w, v1.ListRepositories{Organisation: w.server.Organisation}).Items[0].Name}
	if err := w.sendRequest(connect); err == nil {
		t.Fatal("a repository with applies went back on trial")
	}
	w.must(w.sendRequest(v1.DisconnectRepository{Repository: w.repository}))
	w.repository = mustCall[v1.Repository](w, connect).ID

	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Changes in 1 stack", "only plans this repository")
	p.postComment("bob", "assize apply", "Command refused", "--apply")
	w.expectApplied()

	connect.PlanOnly = new(false)
	mustCall[v1.Repository](w, connect)
	p.awaitComment("Ready to apply 1 stack")
	p.awaitChecks(forge.Success, forge.Pending)
}
