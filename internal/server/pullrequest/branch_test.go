//go:build integration

package pullrequest_test

import (
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

func TestScheduledDrift(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "drift: {schedule: '0 6 29 2 *', open_issue: true}\n"}, enablePolling)
	w.setCloud("dns", "edited")
	w.waitUntil("the schedule", func() (any, bool) {
		return nil, w.queryCount(`WITH s AS (UPDATE rollout_subjects SET record = record || jsonb_build_object('next_drift', now())
			WHERE lease IS NULL AND record->>'next_drift' LIKE '%-02-%' RETURNING 1) SELECT count(*) FROM s`) == 1
	})
	w.waitUntil("an issue", func() (any, bool) {
		all := w.Issues()
		return all, len(all) == 1 && all[0].Title == "Drift in `dns`" && containsAll(all[0].Body, []string{"terraform_data.x", "```diff", "edited"})
	})
	for _, s := range mustCall[v1.RepositoryGraph](w, v1.ShowRepositoryGraph{Repository: w.repository}).Stacks {
		if s.Drifted != (s.Key == "dns") {
			t.Errorf("got %+v", s)
		}
	}
	w.setCloud("dns", "d1")
	w.must(w.sendRequest(v1.StartDrift{Repository: w.repository}))
	w.waitUntil("a closed issue", func() (any, bool) { all := w.Issues(); return all, len(all) == 1 && all[0].Closed })
	w.expectApplied()
}

func TestMergeQueue(t *testing.T) {
	w := newWorld(t, nil)
	for value, want := range map[string]forge.CheckState{"n2": forge.Success, "bad": forge.Failure} {
		p := w.openPull(value, setNet(value))
		p.head = w.Enqueue(p.number)
		p.awaitChecks(want, want)
		w.Close(p.number)
	}
	w.awaitIdle()
	w.expectApplied()
}

func TestPollingFindsMergeGroups(t *testing.T) {
	w := newWorld(t, nil, enablePolling)
	w.gh.SetDeliveries(0)
	w.Commit("gh-readonly-queue/main/not-queued", setDNS("d3"))
	p := w.openPull("change", setDNS("d2"))
	p.head = w.Enqueue(p.number)
	p.awaitChecks(forge.Success, forge.Success)
	if n := w.queryCount("SELECT count(*) FROM rollout_subjects WHERE name LIKE 'merge_group/%'"); n != 1 {
		t.Errorf("got %d merge groups, want 1", n)
	}
}

func TestOtherRepositories(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "propagate: {cross_repo: plan}\n"})
	_, shop := w.connectRepository("acme/shop", files{"site/main.tf": stackFile("s1", "") + `module "m" { source = "../modules/m" }`, "other/main.tf": stackFile("o1", ""),
		"site/.assize.yaml": "depends_on: [acme/infra//dns]\n", "modules/m/main.tf": "module \"vpc\" {\n source = \"acme/vpc/aws\"\n version = \"1.2.0\"\n}\n"})
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	w.waitUntil("a plan of the dependent", func() (any, bool) {
		all := mustCall[v1.Page[v1.Rollout]](w, v1.ListRollouts{Organisation: w.server.Organisation, Kind: v1.RolloutUpstream}).Items
		return all, len(all) == 1 && all[0].Repository == shop && all[0].Verdict == "Changes in 1 stack"
	})
	w.expectApplied("dns=d2")
	modules := mustCall[v1.Page[v1.Module]](w, v1.ListModules{Organisation: w.server.Organisation, Search: "VPC"}).Items
	if len(modules) != 1 || modules[0].Consumers[0] != (v1.ModuleConsumer{Repository: shop, RepositoryName: "acme/shop", Key: "site", Ref: "1.2.0"}) {
		t.Errorf("got %+v", modules)
	}
}
