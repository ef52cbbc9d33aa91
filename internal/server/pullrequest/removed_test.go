//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestStackReplacedByInstancesIsRemoved(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {auto_merge: merge}\n"})
	w.setCloud("dns", "edited") // the fake runner only updates
	p := w.openPull("instances", files{"dns/.assize.yaml": "workspace: '{{ .Instance }}'\ninstances: {prod: {}}\n"})
	p.awaitComment("Ready to apply 1 stack", "`dns` is removed", "assize destroy dns`")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply succeeded", "would abandon the resources of: dns")

	p.postComment("ann", "assize destroy dns", "Planning `dns` with")
	if body := p.awaitComment("Ready to apply 1 stack", "Destroys every resource"); strings.Contains(body, "is removed") {
		t.Errorf("the comment still warns:\n%s", body)
	}
	for _, s := range p.latestRollout().Stacks {
		if destroyed := s.Operation != nil; destroyed != (s.Key == "dns") {
			t.Errorf("%s has the operation %+v", s.Key, s.Operation)
		}
	}
}

func TestDeletingAStackTakesOneReviewWithTofu(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	w.openPull("deploy", setDNS("d2")).applyAndMerge("Applied 1")
	w.Commit("main", files{"assize.yaml": "tool: tofu\napply: {require_approvals: 1}\n"})

	p := w.openPull("delete", files{"dns": ""})
	p.awaitComment("not destroyed", "Preview of `assize destroy`", "destroy terraform_data.x")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply", "nothing to apply")
	p.postComment("ann", "assize destroy dns", "approvals of its preview cover it")
	p.assertLacks(p.awaitComment("Ready to apply 1", "Destroys every resource"), "Preview of", "since the last approval")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1")
}

func stackWithAddress(dir, name string) files {
	return files{dir + "/main.tf": "terraform {\n  backend \"http\" {\n    address = \"http://127.0.0.1:1/" + name + "\"\n  }\n}\n" +
		`resource "terraform_data" "x" { input = "created" }` + "\n", dir + "/variables.tf": `variable "zone" { default = "example.test" }`}
}

func TestChangedStateIsRefusedAfterTheMerge(t *testing.T) {
	for _, tt := range []struct{ mode, dir string }{{mode: "before_merge", dir: "dns"}, {mode: "on_merge", dir: "dns"}, {mode: "before_merge", dir: "zone"}} {
		t.Run(tt.mode+" "+tt.dir, func(t *testing.T) {
			base, change := stackWithAddress("dns", "d1"), stackWithAddress(tt.dir, "d2")
			base["assize.yaml"] = "apply: {mode: " + tt.mode + "}\n"
			if tt.dir != "dns" {
				change["dns"] = ""
			}
			p := newWorld(t, base).openPull("move", change)
			p.awaitComment("would start from an empty state")
			if tt.mode == "on_merge" {
				p.mergeAndGetCommit()
				p.expectReply("Apply refused", "abandon_states")
				p.replanMerged("would start from an empty state")
			} else {
				_, id := p.mergeUnapplied()
				p.rolloutCommand(p.newUser("carl", "applier"), "apply "+id, 3, "abandon_states")
			}
			p.expectApplied()
		})
	}
}

func TestChangedStateIsNotAutomerged(t *testing.T) {
	base := stackWithAddress("dns", "d1")
	base["assize.yaml"] = "apply: {auto_merge: merge}\n"
	p := newWorld(t, base).openPull("move", stackWithAddress("dns", "d2"))
	p.awaitComment("is not migrated", "would start from an empty state")
	p.postComment("ann", "assize apply dns", "Apply refused", "abandon_states")
	p.pushChanges(files{"dns/.assize.yaml": "abandon_states: ['http://127.0.0.1:1/d1']\n"})
	p.awaitComment("Ready to apply")
	p.postComment("ann", "assize apply")
	p.expectReply("Applied, but not merged", "former state of dns")
}

func TestDestroyStaysOnItsBranch(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "branches: {live: ['dns:stg']}\n", "other/main.tf": stackFile("o1", ""),
		"dns/.assize.yaml": "workspace: '{{ .Instance }}'\ninstances: {prod: {}, stg: {}}\n"})
	w.Reset("live", "main")
	p := w.openInto("live", "delete", files{"dns": "", "other": ""})
	body := p.awaitComment("assize destroy dns:stg", "only in pull requests into main: dns:prod, other")
	if strings.Contains(body, "assize destroy other") {
		t.Errorf("the comment suggests a destroy for another branch:\n%s", body)
	}
	p.postComment("ann", "assize destroy other", "applied from the branch main")
	p.postComment("ann", "assize destroy dns", "Planning `dns:stg` with")
	p.awaitComment("Ready to apply 1 stack", "Destroys every resource")
}

func TestStackDeletedWithItsIncludeEntry(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "stacks: {include: [plain]}\n", "plain/main.tf": `resource "terraform_data" "x" { input = "p1" }`})
	p := w.openPull("delete", files{"assize.yaml": "{}\n", "plain": ""})
	p.awaitComment("`plain` is removed", "assize destroy plain`")
	p.postComment("ann", "assize destroy plain", "Planning `plain` with")
	if body := p.awaitComment("`plain`", "-destroy"); strings.Contains(body, "is removed") {
		t.Errorf("the comment still warns:\n%s", body)
	}
}
