//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

const oneApproval = policies + "apply:\n  require_approvals: 1\n"

func TestJourneyWithTofu(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n" + oneApproval}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", setNet("bad"))
	p.awaitComment("Policy denies 1 stack", "DENY no-bad", "`app`** · blocked")
	p.awaitChecks(forge.Failure, forge.Failure)
	p.pushChanges(setNet("n2"))
	p.awaitComment("ready for review", "`app`** · [previewed]", "1 to create")
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply 2 stacks")
	p.awaitChecks(forge.Success, forge.Pending)
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2 stacks")
	p.awaitChecks(forge.Success, forge.Success)
	p.awaitNotification("Apply succeeded", "`net` [applied]", "`app` [applied]", "Merge this pull request")
	if got := p.readNotifications(); len(got) != 2 {
		t.Errorf("want notifications of the fix and of the apply, and none of the approval: %q", got)
	}
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()
	w.openPull("next", files{"app/main.tf": stackFile("a2", "net")}).awaitComment("1 to update", `"a1n2" → "a2n2"`)
}

func TestForcePushDuringPlan(t *testing.T) {
	w := newWorld(t, nil)
	planning := w.pauseAt("plan dns")
	p := w.openPull("change", setDNS("d2"))
	planning()
	p.postComment("ann", "assize apply", "has no plan yet")
	p.forcePush(setDNS("d3"))
	w.waitUntil("a second rollout", func() (any, bool) { return nil, len(p.listRollouts()) == 2 })
	planning() // the superseded plan succeeds, and the new one starts after it
	p.awaitComment("Ready to apply")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1 stack")
	w.expectApplied("dns=d3")
	if all := p.listRollouts(); len(all) != 2 || all[1].Status != v1.RolloutSuperseded {
		t.Errorf("got %+v", all)
	}
	w.Close(p.number)
	p.expectReply("Closed after applying", "`dns`")
	w.awaitIdle()
}

func TestForcePushDuringApply(t *testing.T) {
	w := newWorld(t, nil)
	applying := w.pauseAt("apply net")
	p := w.openPull("change", setNet("n2"))
	p.awaitComment("Ready to apply 2")
	p.postComment("ann", "assize apply")
	applying()
	p.postComment("ann", "assize unlock", "an apply is in progress")
	p.postComment("ann", "assize apply", "in progress")
	p.forcePush(files{"README.md": "no stack changes any more"})
	w.waitUntil("the end of the selection", func() (any, bool) { r := p.latestRollout(); return r, strings.HasPrefix(r.Verdict, "Stopping") })
	applying()
	p.awaitNotification("Apply stopped", "`net` [applied]", "Not applied: `app`", "plans again")
	p.awaitComment("Ready to apply 1", `"n2" → "n1"`)
	p.awaitChecks(forge.Success, forge.Pending)
	w.expectApplied("net=n2")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1")
	w.expectApplied("net=n2", "net=n1")
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()
}

func TestTwoPullRequestsOnOneStack(t *testing.T) {
	w := newWorld(t, nil)
	a, b := w.openPull("a", setDNS("d2")), w.openPull("b", setDNS("d3"))
	a.awaitComment("Ready", fmt.Sprintf("#%d changes the same resources", b.number))
	b.awaitComment("Ready", fmt.Sprintf("#%d changes the same resources", a.number))
	a.postComment("ann", "assize apply")
	a.awaitComment("Applied")
	b.postComment("ann", "assize apply", fmt.Sprintf("locked by #%d", a.number))
	a.postComment("ann", "assize unlock", "Unlocked `dns`")
	b.awaitNotification("Ready to apply", "The lock is released")
	b.awaitComment("Ready", `"d2" → "d3"`)
	b.postComment("ann", "assize apply")
	b.awaitComment("Applied")
	a.awaitChecks(forge.Success, forge.Pending)
	w.must(w.Merge(b.number, "ann"))
	a.awaitComment("has conflicts", "dns/main.tf")
	a.postComment("ann", "assize apply", "has conflicts")
	w.expectApplied("dns=d2", "dns=d3")
	w.Close(a.number)
	w.awaitIdle()
}

func TestPlanThatExceedsItsPreview(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.openPull("change", setNet("n2"))
	p.awaitComment("ready for review")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply app", "dependencies must be applied first: net")
	p.postComment("ann", "assize apply net")
	p.awaitComment("Ready to apply 1")
	w.setCloud("net", "surprise")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply stopped", "app exceeds its preview")
	p.awaitComment("Stopped", "Differences from the preview", `"a1n2" → "a1surprise"`)
	p.postComment("ann", "assize apply", "need 1 approval and have 0")
	w.expectApplied("net=n2")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")
	w.expectApplied("net=n2", "app=a1surprise")
}

func TestDeferredAndFailedStacks(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("change", setNet("broken"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply failed", "`net` [failed]", "Not applied: `app`")
	p.awaitComment("1 stack failed", "the provider failed")
	p.awaitChecks(forge.Failure, forge.Failure)
	p.pushChanges(setNet("unknown"))
	p.awaitComment("Ready", "deferred", "Cause of the deferral")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply stopped", "now has a plan")
	p.awaitComment("No plan of this stack was reviewed")
	w.expectApplied("net=unknown")
}

func TestApplyOnMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  mode: on_merge\n"})
	a, b := w.openPull("a", setNet("n2")), w.openPull("b", files{"app/main.tf": stackFile("a2", "net")})
	a.awaitChecks(forge.Success, forge.Pending)
	w.Review(a.number, "bob", "APPROVED")
	a.awaitChecks(forge.Success, forge.Success)
	a.postComment("ann", "assize apply", "applies on merge")
	b.awaitComment("a2n1")
	applying := w.pauseAt("apply net")
	w.must(w.Merge(a.number, "bob"))
	applying()
	w.must(w.Merge(b.number, "bob"))
	w.waitUntil("the second merge", func() (any, bool) { return nil, b.latestRollout().PullRequest.Merged })
	applying()
	a.awaitComment("Applied 2")
	a.awaitNotification("Apply succeeded", "Requested by `bob`", "Nothing is left to do")
	b.expectReply("differ from those before the merge")
	w.expectApplied("net=n2", "app=a1n2")
	b.postComment("bob", "assize approve", "Approved")
	b.postComment("ann", "assize apply")
	b.awaitComment("Applied 1")
	w.expectApplied("net=n2", "app=a1n2", "app=a2n2")

	behind := w.openPull("behind", setDNS("d2"))
	newer := w.Commit("main", files{"dns/other.tf": "# newer\n"})
	behind.awaitComment("Changes in", newer[:8])
	w.Review(behind.number, "bob", "APPROVED")
	w.must(w.Merge(behind.number, "bob"))
	behind.head = ""
	behind.awaitComment("Applied 1")
	if behind.latestRollout().MergedWith != newer {
		t.Error("applied the outdated head")
	}
	w.awaitIdle()

	a.head = w.Commit("main", setNet("n1")) // reverts a
	a.postComment("ann", "assize plan")
	a.awaitComment("have 0", `"n2" → "n1"`)
}

func TestDeletedStackAmongManyFiles(t *testing.T) {
	w := newWorld(t, nil)
	w.setCloud("dns", "edited")                                                 // the fake runner only updates
	changes := files{"dns/main.tf": "", "zone/main.tf": stackFile("z1", "net")} // zone sorts after GitHub's first 3,000 files
	for i := range 4000 {
		changes[fmt.Sprintf("data/%d.txt", i)] = "x"
	}
	p := w.openPull("change", changes)
	p.awaitComment("Ready to apply 1", "`dns` is removed")
	p.postComment("ann", "assize apply")
	p.awaitComment("would abandon the resources of: dns")
	w.expectApplied("zone=z1n1")
	p.postComment("ann", "assize skip dns --reason 'another team takes them'", "The resources of `dns` stay")
	p.awaitComment("Applied 1", "another team takes them")
}

func TestPublicRepositoryHidesValues(t *testing.T) {
	w := newWorld(t, files{"net/.assize.yaml": "plan_output: full\n"})
	w.SetPublic()
	p := w.openPull("change", files{"dns/main.tf": stackFile("hidden1", ""), "dns/.assize.yaml": "plan_output: full\n", "net/main.tf": stackFile("shown1", "")})
	p.assertLacks(p.awaitComment("Ready to apply", "shown1", "Members find the full plan on each stack's run"), "hidden1")
}

func TestSettingsOfTheApply(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "plan_output: summary\napply: {from_plan: false, max_parallel: 1}\n"})
	p := w.openPull("change", files{"dns/main.tf": stackFile("private", ""), "dns/.assize.yaml": "plan_output: full\n", "net/main.tf": stackFile("n2", "")})
	if body := p.awaitComment("Ready to apply 3"); strings.Contains(body, "private") {
		t.Errorf("the comment shows a value:\n%s", body)
	}
	replanning := w.pauseAt("plan dns")
	p.postComment("ann", "assize apply")
	replanning()
	p.awaitComment("Applying", "`net`** · [planned]")
	replanning()
	p.awaitComment("Applied 3")
	w.expectApplied("dns=private", "net=n2", "app=a1n2")
}
