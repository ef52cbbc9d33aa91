//go:build integration

package pullrequest_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

// withLookup changes net, and adds a stack whose plan fails until net has the wanted value.
func withLookup(value, wanted string) files {
	return files{"net/main.tf": stackFile(value, ""), "user/main.tf": stackFile("u", "") + "# needs net=" + wanted + "\n", "user/.assize.yaml": "depends_on: [net]\n"}
}

func TestFailedDependentIsDeferred(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval, "app/main.tf": ""})
	p := w.openPull("change", withLookup("n2", "n2"))
	p.awaitComment("ready for review", "`user`** · [deferred]", "the lookup found nothing", "review of 1 deferred stack")
	p.awaitChecks(forge.Success, forge.Pending)
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply net")
	p.awaitComment("a deferred stack needs a review", "have 0")
	p.postComment("ann", "assize apply", "need 1 approval and have 0")
	w.expectApplied("net=n2")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")

	p.pushChanges(withLookup("n3", "never"))
	p.awaitComment("deferred")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply failed", "`user` [failed]", "`net` [applied]")
	p.awaitChecks(forge.Failure, forge.Failure)
	w.expectApplied("net=n2", "user=un2", "net=n3")
}

func TestDeferredStackOnMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "apply: {mode: on_merge}\n", "app/main.tf": ""})
	p := w.openPull("change", withLookup("n2", "n2"))
	p.awaitChecks(forge.Success, forge.Success)
	w.must(w.Merge(p.number, "bob"))
	p.awaitNotification("Apply stopped", "the deferred stack user now has a plan")
	p.awaitComment("Review its plan, then comment `assize apply`")
	w.expectApplied("net=n2")
	p.postComment("bob", "assize apply")
	p.awaitComment("Applied 2")
	w.awaitIdle()
}

func TestNamedApplyPassesUnrelatedStacks(t *testing.T) {
	w := newWorld(t, nil)
	holder := w.openPull("holder", setDNS("d2"))
	holder.awaitComment("Ready")
	holder.postComment("ann", "assize apply")
	holder.awaitComment("Applied")
	planning, applying := w.pauseAt("plan slow"), w.pauseAt("apply free")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d3", ""), "denied/main.tf": stackFile("bad", ""), "slow/main.tf": stackFile("s", ""), "free/main.tf": stackFile("f", "")})
	planning()
	w.waitUntil("the plan of free", func() (any, bool) {
		stacks := p.latestRollout().Stacks
		return stacks, slices.ContainsFunc(stacks, func(s v1.RolloutStack) bool { return s.Key == "free" && s.Status == api.StackPlanned })
	})
	p.postComment("ann", "assize apply free", "before the plans were ready") // no comment has shown them
	p.awaitComment("`free`** · [planned]")
	p.postComment("ann", "assize apply dns", fmt.Sprintf("locked by #%d", holder.number))
	p.postComment("ann", "assize apply free")
	applying()
	holder.postComment("ann", "assize unlock", "Unlocked")
	applying()
	planning()
	w.waitUntil("new plans after the release", func() (any, bool) { return nil, len(p.listRollouts()) == 2 })
	p.awaitComment("Policy denies", "applied by name", "`free`** · [unchanged]")
	w.expectApplied("dns=d2", "free=f")
	w.Close(p.number)
	w.Close(holder.number)
	w.awaitIdle()
}
