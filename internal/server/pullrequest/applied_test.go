//go:build integration

package pullrequest_test

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestUnmergedApplyStaysOnRecord(t *testing.T) {
	w := newWorld(t, nil)
	first := w.openPull("first", setDNS("half"))
	first.awaitComment("Ready")
	first.postComment("ann", "assize apply")
	first.awaitComment("1 stack failed")
	failed := first.head[:8]
	first.pushChanges(setDNS("d2"))
	first.awaitNotification("Apply failed", failed, "`dns` [failed]", "1 done: terraform_data.x", "the provider failed")
	first.postComment("ann", "assize unlock", "Unlocked") // after a close, the branch's plan could end the record first

	second := w.openPull("second", setDNS("d3"))
	second.awaitComment("Ready", fmt.Sprintf("what #%d applied without being merged (terraform_data.x)", first.number))
	second.postComment("ann", "assize apply")
	second.awaitComment("Applied")
	w.must(w.Merge(second.number, "ann"))
	w.awaitIdle()
	third := w.openPull("third", setDNS("d4"))
	third.assertLacks(third.awaitComment("Ready"), "without being merged")
}

func TestDestroyOfAStackThatWasNeverMerged(t *testing.T) {
	p := newUnreviewedTofuWorld(t).openPull("trial", files{"trial/main.tf": stackFile("t1", "")})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied")
	p.forcePush(files{"README.md": "no stack any more"})
	p.awaitNotification("Apply succeeded", "`trial` [applied]", "1 created", "Merge this pull request")
	p.awaitComment("no longer contains it", "assize destroy trial")
	p.postComment("ann", "assize destroy trial")
	p.awaitComment("Ready", "1 to destroy")
	p.postComment("ann", "assize apply")
	p.awaitChecks(forge.Success, forge.Success)
}

func TestWaitsAreNamed(t *testing.T) {
	w := newWorld(t, nil, enablePolling)
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready")
	name := p.latestRollout().Stacks[0].StackName
	w.runAssize("stack lock " + name + " --reason maintenance")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Waiting for a lock", "assize cancel", "dns is locked by", "maintenance", "assize stack unlock "+name)
	w.runAssize("run show "+p.latestRollout().Stacks[0].Run, "maintenance")

	w.runAssize("run pause --reason incident")
	w.runAssize("stack unlock " + name)
	p.awaitComment("Waiting for the server's operator", "incident", "assize run resume")
	w.expectApplied()
	w.runAssize("run resume")
	p.awaitComment("Applied")
}
