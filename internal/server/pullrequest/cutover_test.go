//go:build integration

package pullrequest_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

// TestCutover ends app's read of net, and empties net.
func TestCutover(t *testing.T) {
	w := newUnreviewedTofuWorld(t)
	first := w.openPull("first", setNet("n2"))
	first.awaitComment("Ready")
	first.postComment("ann", "assize apply")
	first.awaitComment("Applied 2")
	first.mergeAndGetCommit()
	w.awaitIdle()

	switched := stackFile("a2", "")
	const failing = `resource "terraform_data" "outage" {
  provisioner "local-exec" { command = "false" }
}`
	p := w.openPull("cutover", files{"net/main.tf": localBackend, "app/main.tf": switched + failing})
	p.awaitComment("Ready", "only after app")
	p.postComment("ann", "assize apply net", "Apply refused", "app may still use")
	p.postComment("ann", "assize apply")
	p.awaitComment("`app`** · [failed]", "`net`** · [planned]")
	w.awaitOutput(w.server.Token, "state pull net", `"n2"`)
	p.Close(p.number)
	w.awaitIdle()

	// The branch remembers the dependency beyond the push that removed it, also for a pull request without the reader.
	w.awaitPushRollout(w.Commit("main", files{"app/main.tf": switched}), forge.Pending, "Unapplied changes in 1 stack")
	later := w.openPull("later", files{"net/main.tf": localBackend})
	later.awaitComment("not ready", "app may still use", "assize plan app")
	later.Close(later.number)

	r := w.awaitPushRollout(w.Commit("main", files{"net/main.tf": localBackend}), forge.Pending, "Unapplied changes in 2 stacks")
	w.rolloutCommand(w.server.Token, "apply "+r.ID+" net", 3, "app may still use")
	w.rolloutCommand(w.server.Token, "apply "+r.ID, 0)
	w.awaitPushRollout(w.Tip(), forge.Success, "Applied 2")
}
