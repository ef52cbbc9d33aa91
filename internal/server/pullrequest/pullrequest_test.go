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
	p := w.open("change", setNet("bad"))
	p.shows("Policy denies 1 stack", "DENY no-bad", "`app` | blocked")
	p.checks(forge.Failure, forge.Failure)
	p.push(setNet("n2"))
	p.shows("not ready to apply", "`app` | [previewed]", "1 to create")
	p.Review(p.number, "bob", "APPROVED")
	p.shows("Ready to apply 2 stacks")
	p.checks(forge.Success, forge.Pending)
	p.say("ann", "assize apply")
	p.shows("Applied 2 stacks")
	p.checks(forge.Success, forge.Success)
	w.ok(w.Merge(p.number, "ann"))
	w.idle()
	w.open("next", files{"app/main.tf": stackFile("a2", "net")}).shows("1 to update", `"a1n2" → "a2n2"`)
}

func TestForcePushDuringPlan(t *testing.T) {
	w := newWorld(t, nil)
	planning := w.pause("plan dns")
	p := w.open("change", setDNS("d2"))
	planning()
	p.say("ann", "assize apply", "has no plan yet")
	p.forcePush(setDNS("d3"))
	w.until("a second rollout", func() (any, bool) { return nil, len(p.rollouts()) == 2 })
	planning() // the superseded plan succeeds, and the new one starts after it
	p.shows("Ready to apply")
	p.say("ann", "assize apply")
	p.shows("Applied 1 stack")
	w.applied("dns=d3")
	if all := p.rollouts(); len(all) != 2 || all[1].Status != v1.RolloutSuperseded {
		t.Errorf("got %+v", all)
	}
	w.Close(p.number)
	p.replied("Closed after applying", "`dns`")
	w.idle()
}

func TestForcePushDuringApply(t *testing.T) {
	w := newWorld(t, nil)
	applying := w.pause("apply net")
	p := w.open("change", setNet("n2"))
	p.shows("Ready to apply 2")
	p.say("ann", "assize apply")
	applying()
	p.say("ann", "assize unlock", "an apply is in progress")
	p.say("ann", "assize apply", "in progress")
	p.forcePush(files{"README.md": "no stack changes any more"})
	p.replied("Apply stopped", "superseded")
	applying()
	p.shows("Ready to apply 1", `"n2" → "n1"`)
	p.checks(forge.Success, forge.Pending)
	w.applied("net=n2")
	p.say("ann", "assize apply")
	p.shows("Applied 1")
	w.applied("net=n2", "net=n1")
	w.ok(w.Merge(p.number, "ann"))
	w.idle()
}

func TestTwoPullRequestsOnOneStack(t *testing.T) {
	w := newWorld(t, nil)
	a, b := w.open("a", setDNS("d2")), w.open("b", setDNS("d3"))
	a.shows("Ready", fmt.Sprintf("#%d changes the same resources", b.number))
	b.shows("Ready", fmt.Sprintf("#%d changes the same resources", a.number))
	a.say("ann", "assize apply")
	a.shows("Applied")
	b.say("ann", "assize apply", fmt.Sprintf("locked by #%d", a.number))
	a.say("ann", "assize unlock", "Unlocked `dns`")
	b.shows("Ready", `"d2" → "d3"`)
	b.say("ann", "assize apply")
	b.shows("Applied")
	a.checks(forge.Success, forge.Pending)
	w.ok(w.Merge(b.number, "ann"))
	a.shows("behind its base", `"d3" → "d2"`)
	a.say("ann", "assize apply", "behind its base for: dns")
	w.applied("dns=d2", "dns=d3")
	w.Close(a.number)
	w.idle()
}

func TestPlanThatExceedsItsPreview(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.open("change", setNet("n2"))
	p.shows("not ready")
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	p.say("ann", "assize apply app", "dependencies must be applied first: net")
	p.say("ann", "assize apply net")
	p.shows("Ready to apply 1")
	w.setCloud("net", "surprise")
	p.say("ann", "assize apply", "Apply stopped", "app exceeds its preview")
	p.shows("Stopped", "Differences from the preview", `"a1n2" → "a1surprise"`)
	p.say("ann", "assize apply", "need 1 approval and have 0")
	w.applied("net=n2")
	w.Review(p.number, "bob", "APPROVED")
	p.say("ann", "assize apply")
	p.shows("Applied 2")
	w.applied("net=n2", "app=a1surprise")
}

func TestDeferredAndFailedStacks(t *testing.T) {
	w := newWorld(t, nil)
	p := w.open("change", setNet("broken"))
	p.shows("Ready")
	p.say("ann", "assize apply", "Apply stopped", "failed: net")
	p.shows("1 stack failed", "the provider failed")
	p.checks(forge.Failure, forge.Failure)
	p.push(setNet("unknown"))
	p.shows("Ready", "deferred")
	p.say("ann", "assize apply", "Apply stopped")
	p.shows("No plan of this stack was reviewed")
	w.applied("net=unknown")
}

func TestApplyOnMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  mode: on_merge\n"})
	a, b := w.open("a", setNet("n2")), w.open("b", files{"app/main.tf": stackFile("a2", "net")})
	a.checks(forge.Success, forge.Pending)
	w.Review(a.number, "bob", "APPROVED")
	a.checks(forge.Success, forge.Success)
	a.say("ann", "assize apply", "applies on merge")
	b.shows("a2n1")
	applying := w.pause("apply net")
	w.ok(w.Merge(a.number, "bob"))
	applying()
	w.ok(w.Merge(b.number, "bob"))
	w.until("the second merge", func() (any, bool) { return nil, b.rollout().PullRequest.Merged })
	applying()
	a.shows("Applied 2")
	b.replied("differ from those before the merge")
	w.applied("net=n2", "app=a1n2")
	b.say("bob", "assize apply")
	b.shows("Applied 1")
	w.applied("net=n2", "app=a1n2", "app=a2n2")

	behind := w.open("behind", setDNS("d2"))
	w.Commit("main", files{"dns/other.tf": "# newer\n"})
	behind.shows("behind its base")
	w.ok(w.Merge(behind.number, "bob"))
	behind.head = ""
	behind.shows("Applied 1")
	if all := behind.rollouts(); all[0].Commit == all[1].Commit {
		t.Error("applied the outdated head")
	}
	w.idle()

	a.head = w.Commit("main", setNet("n1")) // reverts a
	a.say("ann", "assize plan")
	a.shows("Ready", `"n2" → "n1"`)
}

func TestDeletedStackAmongManyFiles(t *testing.T) {
	w := newWorld(t, nil)
	changes := files{"dns/main.tf": "", "zone/main.tf": stackFile("z1", "net")} // zone sorts after GitHub's first 3,000 files
	for i := range 4000 {
		changes[fmt.Sprintf("data/%d.txt", i)] = "x"
	}
	p := w.open("change", changes)
	p.shows("Ready to apply 1", "`dns` is removed")
	p.say("ann", "assize apply")
	p.shows("Applied")
	w.applied("zone=z1n1")
}

func TestSettingsOfTheApply(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "plan_output: summary\napply: {from_plan: false, max_parallel: 1}\n"})
	p := w.open("change", files{"dns/main.tf": stackFile("private", ""), "dns/.assize.yaml": "plan_output: full\n", "net/main.tf": stackFile("n2", "")})
	if body := p.shows("Ready to apply 3"); strings.Contains(body, "private") {
		t.Errorf("the comment shows a value:\n%s", body)
	}
	replanning := w.pause("plan dns")
	p.say("ann", "assize apply")
	replanning()
	p.shows("Applying", "`net` | [planned]")
	replanning()
	p.shows("Applied 3")
	w.applied("dns=private", "net=n2", "app=a1n2")
}
