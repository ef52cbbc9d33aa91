//go:build integration

package pullrequest_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestNamedApplyPassesUnrelatedFailure(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("change", files{"one/main.tf": stackFile("broken", ""), "two/main.tf": stackFile("t", ""), "user/main.tf": stackFile("u", "one")})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply one")
	p.awaitComment("1 stack failed")
	p.postComment("ann", "assize apply user", "failed: one")
	p.postComment("ann", "assize apply two")
	w.waitUntil("the apply of two", func() (any, bool) {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.cloud["two"], w.cloud["two"] == "t"
	})
	p.awaitChecks(forge.Failure, forge.Failure)
}

func TestStackThatNeverStartedMayBeRemoved(t *testing.T) {
	w := newWorld(t, nil)
	grant := w.pauseAt("grant new")
	p := w.openPull("change", files{"new/main.tf": stackFile("x", ""), "kept/main.tf": stackFile("k", "")})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply new")
	grant()
	p.pushChanges(files{"new": ""})
	p.awaitComment("Ready to apply 1 stack")
	grant()
}

func TestApplyWithoutChangesDoesNotCount(t *testing.T) {
	const note = "already applied changes to dns"
	w := newWorld(t, nil)
	p := w.openPull("change", setDNS("locked"))
	failThenPush := func(value string) string {
		p.awaitComment("Ready", "locked")
		p.postComment("ann", "assize apply")
		p.awaitComment("1 stack failed")
		p.pushChanges(setDNS(value))
		return p.awaitComment("Ready", value)
	}
	p.assertLacks(failThenPush("second"), note)
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied")
	p.pushChanges(setDNS("locked"))
	failThenPush("third")
	p.awaitComment("third", note) // the earlier apply still counts
}

func TestFailedApplyEndsCompletedReplacement(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("change", setDNS("half"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize plan dns -replace=terraform_data.x -replace=terraform_data.y", "Planning")
	p.awaitComment("Ready", "-replace=terraform_data.x")
	p.postComment("ann", "assize apply")
	p.awaitComment("1 stack failed")
	p.pushChanges(setDNS("second"))
	p.assertLacks(p.awaitComment("Ready", "second", "already applied changes", "repeats -replace for"), "-replace=terraform_data.x")
}
