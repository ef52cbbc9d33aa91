//go:build integration

package web

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
)

func TestTakeoverPages(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id, _ := f.addRollout()
	request := func() bool {
		repository := forge.Repository{ID: id, Organisation: f.org.ID, Project: f.org.Project, Name: "acme/infra"}
		linked, err := f.store.EnsureRepositoryStacks(t.Context(), repository, map[string]string{markup: f.stack.Name})
		f.must(err)
		return linked[markup].Stack != ""
	}
	applier, maintainer := f.memberOf(f.stack, "bob", identity.Applier), f.memberOf(f.stack, "eve", identity.Maintainer)

	request()
	f.owner.get(acme+"/repositories/"+id).expectHas(200, "allow a takeover", network)
	applier.get(network).expectHas(200, "acme/infra asks to take over", "A maintainer").expectAbsent("Allow takeover", markup)
	applier.post(network+"/takeover/allow", "repository", "acme/infra").expectHas(403)

	maintainer.submitForm(network+"/takeover/deny", "repository", "acme/infra")
	maintainer.get(network).expectAbsent("asks to take over")
	if request() {
		t.Fatal("the stack was taken over without permission")
	}

	maintainer.get(network).expectHas(200, "Allow takeover")
	maintainer.submitForm(network+"/takeover/allow", "repository", "acme/infra")
	if !request() {
		t.Error("the permission has no effect")
	}
	f.owner.get(acme+"/audit").expectHas(200, "allowed repository acme/infra to take over stack network", "denied repository acme/infra")
}
