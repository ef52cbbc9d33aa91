//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestRenameCarriesLocalState(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("create", setNet("n2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()
	old := p.latestRollout().Stacks[0]

	p = w.openPull("rename", files{"net": "", "core/main.tf": stackFile("n2", ""), "app/main.tf": stackFile("a1", "core")})
	p.awaitChecks(forge.Success, forge.Success)
	if body := p.awaitComment("core takes over the state of net"); strings.Contains(body, "not destroyed") || strings.Contains(body, "move the state too") {
		t.Errorf("the comment warns about the state:\n%s", body)
	}
	w.must(w.Merge(p.number, "ann"))
	w.waitUntil("the swap", func() (any, bool) {
		all, err := w.store.RepositoryStacks(t.Context(), w.repository)
		w.must(err)
		return all, all["core"].Stack == old.Stack && strings.HasPrefix(all["core"].StackName, "infra-core-") && all["net"].StackName == old.StackName
	})

	// The server first sees this rename after its merge.
	w.Commit("main", files{"assize.yaml": "tool: tofu\napply:\n  mode: on_merge\n"})
	w.gh.SetDeliveries(0)
	p = w.openPull("unseen", files{"app": "", "shop/main.tf": stackFile("a1", "core")})
	w.gh.SetDeliveries(1)
	w.must(w.Merge(p.number, "ann"))
	p.awaitComment("was not moved to shop")
	if got := p.latestRollout().Stacks; len(got) != 0 {
		t.Errorf("planned from an empty state: %+v", got)
	}
}

func TestMovesAreNoted(t *testing.T) {
	backend := func(name string) string {
		return "terraform {\n  backend \"http\" {\n    retry_max = 0\n    address = \"http://127.0.0.1:1/" + name + "\"\n  }\n}\n" +
			`resource "terraform_data" "x" { input = "` + name + `" }`
	}
	w := newWorld(t, files{"assize.yaml": policies + "    stacks: ['prod/**']\n", "prod/app/main.tf": backend("app"), "prod/db/main.tf": backend("db")})
	p := w.openPull("move", files{"prod/app": "", "live/app/main.tf": backend("app"), "prod/db/main.tf": backend("db2")})
	body := p.awaitComment("checked prod/app and will not check live/app", "the state of prod/db changes from http", "lifts or weakens the mandatory policy")
	if strings.Count(body, "will not check") != 1 {
		t.Errorf("want one note about the policy:\n%s", body)
	}
}

func TestRenamedInstanceIsNotOfferedForDestroy(t *testing.T) {
	const instances = "instances: {%s: {backend_config: [key=prod]}}\n"
	remote := strings.Replace(stackFile("d1", ""), `"local" {}`, `"s3" { bucket = "states" }`, 1)
	w := newWorld(t, files{"dns/main.tf": remote, "dns/.assize.yaml": fmt.Sprintf(instances, "prod")})
	p := w.openPull("rename", files{"dns/.assize.yaml": fmt.Sprintf(instances, "production")})
	if body := p.awaitComment("`dns:production` uses its state"); strings.Contains(body, "assize destroy") {
		t.Errorf("the comment offers a destroy:\n%s", body)
	}
}

func TestRenameUnderALockDestroysNothing(t *testing.T) {
	w := newUnreviewedTofuWorld(t)
	holder := w.openPull("holder", setDNS("d2"))
	holder.awaitComment("Ready")
	holder.postComment("ann", "assize apply")
	holder.awaitComment("Applied")
	rename := w.openPull("rename", files{"dns": "", "zone/main.tf": stackFile("d1", "")})
	rename.awaitComment("not ready", "locked by #1")
	rename.mergeAndGetCommit()
	w.awaitStackOf("zone", holder.latestRollout().Stacks[0].Stack)

	holder.forcePush(files{"zone/main.tf": stackFile("d2", "")})
	holder.awaitComment("No changes")
}
