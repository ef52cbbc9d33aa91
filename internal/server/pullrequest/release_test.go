//go:build integration

package pullrequest_test

import (
	"slices"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

// The simulation has the rules. This test covers what it replaces: the database, the API and the command line.
func TestReleaseWaitsForItsPromotion(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "environments: [{name: dev, stacks: [net, app]}, {name: prod, stacks: [dns]}]\n"})
	release := w.openPull("release", combine(setNet("n2"), setDNS("d2")))
	release.awaitComment("Ready to apply 3")
	release.postComment("ann", "assize apply --environment dev")
	release.awaitComment("leave this pull request open", "assize skip --environment prod --reason TEXT")
	release.postComment("ann", "assize skip --environment prod --reason 'soak it'", "held until you promote them")
	release.awaitChecks(forge.Success, forge.Success)
	r := w.awaitPushRollout(release.mergeAndGetCommit(), forge.Pending, "Nothing to apply; 1 stack held")

	w.rolloutCommand(w.server.Token, "list acme/infra", 0, "acme/infra#1", "ann: soak it", "apply "+r.ID+" --release 1 --environment prod")
	guards := mustCall[v1.RepositoryGraph](w, v1.ShowRepositoryGraph{Repository: w.repository, Guards: true}).Guards
	if held := slices.DeleteFunc(guards, func(g v1.StackGuard) bool { return g.Hold == nil }); len(held) != 1 || held[0].Key != "dns" {
		t.Errorf("a checkout is told of the holds %+v", held)
	}
	w.must(w.sendRequest(v1.StartDrift{Repository: w.repository}))
	w.waitUntil("a check without drift", func() (any, bool) {
		all := mustCall[v1.Page[v1.Rollout]](w, v1.ListRollouts{Repository: w.repository, Kind: v1.RolloutDrift}).Items
		return all, len(all) == 1 && all[0].Verdict == "0 stacks drifted"
	})

	other := w.openPull("other", setDNS("d3"))
	other.awaitComment("dns is held for #1")
	other.postComment("ann", "assize apply", "Apply refused", "held for #1")
	w.rolloutCommand(w.server.Token, "apply "+r.ID, 3, "--release 1")
	w.rolloutCommand(w.server.Token, "apply "+r.ID+" dns", 3, "--release 1")
	w.rolloutCommand(w.server.Token, "apply "+r.ID+" --release 7", 3, "no stack is held for #7")
	w.expectApplied("net=n2", "app=a1n2")

	w.rolloutCommand(w.server.Token, "apply "+r.ID+" --release 1 --environment prod", 0, "Applied 1 stack")
	w.expectApplied("net=n2", "app=a1n2", "dns=d2")
	other.awaitComment("Ready to apply 1", `"d2" → "d3"`)
}
