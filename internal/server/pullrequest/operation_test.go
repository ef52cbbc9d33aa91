//go:build integration

package pullrequest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// withResources returns the stack dns with more resources and an output that lists its files.
func withResources(names ...string) files {
	text := stackFile("d1", "") + `output "files" { value = join(",", fileset(".", "*.{tf,tofu,json}")) }` + "\n"
	for _, name := range names {
		text += fmt.Sprintf("resource \"terraform_data\" %q {}\n", name)
	}
	return files{"dns/main.tf": text}
}

func (p *pull) assertLacks(body string, parts ...string) {
	p.t.Helper()
	if i := slices.IndexFunc(parts, func(part string) bool { return strings.Contains(body, part) }); i >= 0 {
		p.t.Fatalf("the comment has %q:\n%s", parts[i], body)
	}
}

func TestTargetImportAndRemovalWithTofu(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", withResources("kept", "old"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize plan -d dns -- -target=terraform_data.x -target terraform_data.old", "Planning `dns` with `-target=terraform_data.x`")
	p.awaitComment("Ready", "Other changes of the stack are not shown", "2 to create")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply succeeded", "only the targets were applied")
	p.assertLacks(p.awaitComment("Ready", "1 to create", "terraform_data.kept"), "#### Operations")
	p.awaitChecks(forge.Success, forge.Pending)

	p.postComment("ann", `assize import dns terraform_data.kept '${path.cwd} $(id)'`, "Planning")
	p.postComment("ann", "assize state rm dns terraform_data.old terraform_data.typo", "Planning")
	p.postComment("ann", "assize plan dns -replace=terraform_data.x -replace=terraform_data.y", "Planning")
	p.pushChanges(withResources("kept"))
	p.awaitComment("Ready", "`import terraform_data.kept`", "forget terraform_data.old", "replace terraform_data.x",
		"does not remove terraform_data.typo", "does not replace terraform_data.y")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied", `"main.tf"`)
	p.awaitChecks(forge.Success, forge.Success)
	p.postComment("ann", "assize plan dns")
	p.assertLacks(p.awaitComment("No changes"), "#### Operations")

	// A merge without an apply must not turn a removal into a destroy.
	p.pushChanges(withResources())
	p.postComment("ann", "assize state rm dns terraform_data.kept", "Planning")
	p.awaitComment("Ready", "forget terraform_data.kept")
	tip := p.mergeAndGetCommit()
	w.awaitPushRollout(tip, forge.Pending, "Unapplied")
	p.expectReply("Merged without applying", "forget terraform_data.kept")
	next := w.openPull("next", withResources("more"))
	next.awaitComment("Ready", "forget terraform_data.kept", "left unapplied")
	next.postComment("ann", "assize reset dns", "may now create or destroy")
	next.awaitComment("Ready", "destroy terraform_data.kept")
	p.postComment("ann", "assize apply")
	w.awaitPushRollout(tip, forge.Success, "Applied")
}

func TestDestroyWithTofu(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", setNet("n2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")
	p.postComment("ann", "assize destroy net", "Planning")
	p.awaitComment("Not planned", "app would lose a dependency")
	p.pushChanges(files{"app": ""})
	p.postComment("ann", "assize destroy app", "Planning")
	p.assertLacks(p.awaitComment("Ready to apply 2", "Destroys every resource", "The stack is deleted", "wave 1", "wave 2"), "not destroyed", "no stack matches")
	p.postComment("ann", "assize apply")
	p.awaitComment("Not ready to merge", "would undo the destroy of: net")
	p.awaitChecks(forge.Success, forge.Pending)
	p.pushChanges(files{"net": ""})
	p.awaitComment("No changes")
	p.awaitChecks(forge.Success, forge.Success)
}

func TestOperationsNeedTheirOwnApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  four_eyes: true\n"})
	w.SetRole("eve", "write")
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("have 0")
	w.Review(p.number, "eve", "APPROVED")
	p.awaitComment("Ready")
	p.postComment("bob", "assize plan -replace=terraform_data.x", "earlier approvals do not cover it")
	p.awaitComment("have 0", "since the approval by eve", "`dns`: `-replace=terraform_data.x`, requested by `bob`")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("bob", "assize apply", "have 0", "your own operation")
	if n := w.queryCount("SELECT count(*) FROM audit_entries e WHERE e::text LIKE '%-replace=terraform_data.x%'"); n != 1 {
		t.Errorf("%d audit entries have the option", n)
	}

	p.postComment("ann", "assize plan dns", "without the earlier options")
	p.postComment("ann", "assize plan net -target=terraform_data.x", "Planning")
	p.awaitComment("`net`: `-target", "Ready") // dns has the plan that eve approved, and net has no changes
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("bob", "assize apply")
	p.awaitComment("Not ready to merge", "-target may hide further changes in: net")
	p.awaitChecks(forge.Success, forge.Pending)
	p.postComment("ann", "assize reset", "Withdrew the requests for `dns`, `net`")
	p.awaitChecks(forge.Success, forge.Success)
	w.expectApplied("dns=d2")
}

func TestNamedPlansAccumulate(t *testing.T) {
	w := newWorld(t, nil)
	w.setCloud("dns", "edited")
	w.setCloud("app", "edited")
	p := w.openPull("catch-up", files{"README.md": "text"})
	p.awaitChecks(forge.Success, forge.Success)
	p.postComment("ann", "assize plan")
	p.awaitNotification("No stacks to plan", "name it")
	p.postComment("ann", "atlantis apply", "`assize apply`")
	p.postComment("ann", "atlantis plan", "`assize plan`")
	p.postComment("ann", "assize aply", `did you mean "apply"`)
	p.postComment("ann", "assize plan -p web", "no stack matches -p web", "app, dns, net")
	p.postComment("ann", "assize plan -p dns")
	p.awaitComment("Ready to apply 1")
	p.postComment("ann", "assize plan app")
	p.awaitComment("Ready to apply 2")
	p.postComment("ann", "assize plan", "only named: `app`, `dns`")
	p.awaitComment("No stacks to plan")
	w.waitUntil("a reaction to the plan that got no reply", func() (any, bool) {
		all := w.Comments(p.number)
		return all, slices.ContainsFunc(all, func(c githubtest.Comment) bool { return c.Body == "assize plan app" && c.Reaction == "eyes" })
	})
}

func TestDestroyNeverReachesMovedState(t *testing.T) {
	shared := strings.Replace(stackFile("d1", ""), `"local" {}`, `"local" { path = "../shared.tfstate" }`, 1)
	w := newWorld(t, files{"dns/main.tf": shared})
	w.setCloud("tmp", "d1")
	p := w.openPull("move", files{"dns": "", "tmp/main.tf": shared})
	p.awaitChecks(forge.Success, forge.Success)
	p.postComment("ann", "assize destroy dns", "Planning")
	p.expectReply("Withdrew", "another stack takes over its state")
}

func TestDestroySparesAnotherStackWithTheSameState(t *testing.T) {
	shared := strings.Replace(stackFile("d1", ""), `"local" {}`, `"local" { path = "../shared.tfstate" }`, 1)
	w := newWorld(t, files{"dns/main.tf": shared, "twin/main.tf": shared})
	p := w.openPull("edit", files{"dns/main.tf": shared + "# an edit\n"})
	p.awaitChecks(forge.Success, forge.Success)
	p.postComment("ann", "assize destroy dns", "Planning")
	p.awaitComment("dns shares its state with twin", "assize reset dns")
}

func TestMergeAppliesTheDestroyOfADeletedStack(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {mode: on_merge}\n"})
	w.setCloud("dns", "edited") // the fake runner only updates
	p := w.openPull("delete", files{"dns": ""})
	p.awaitComment("not destroyed", "assize destroy dns")
	p.postComment("ann", "assize plan net -target=terraform_data.x", "on_merge")
	p.postComment("ann", "assize destroy dns", "Planning")
	p.awaitComment("Ready", "Destroys every resource")
	w.must(w.Merge(p.number, "ann"))
	p.awaitComment("Applied 1")
	w.expectApplied("dns=d1")
	if n := w.queryCount(`SELECT count(*) FROM runs WHERE stage = 'applied' AND record @> '{"request": {"destroy": true}}'`); n != 1 {
		t.Errorf("%d destroys were applied", n)
	}
	p.postComment("ann", "assize destroy app", "merged pull request")
}

func TestDestroyOfDeletedInstances(t *testing.T) {
	w := newWorld(t, files{"dns/.assize.yaml": "instances: {dev: {}, prod: {}}\n"})
	p := w.openPull("delete", files{"dns": ""})
	p.awaitComment("not destroyed")
	p.postComment("ann", "assize destroy dns", "Planning")
	p.assertLacks(p.awaitComment("`dns:dev`** ·", "`dns:prod`** ·"), "the same state")
}

func TestMergeWithoutTheDestroyIsReported(t *testing.T) {
	w := newWorld(t, nil)
	w.setCloud("dns", "edited") // the fake runner only updates
	p := w.openPull("delete", files{"dns": ""})
	p.awaitComment("not destroyed")
	p.postComment("ann", "assize destroy dns", "Planning")
	p.awaitComment("Ready", "Destroys every resource")
	p.mergeAndGetCommit()
	w.waitUntil("the reply", func() (any, bool) {
		_, replies := p.readComments()
		return replies, containsAll(strings.Join(replies, ""), []string{"Merged without destroying", "restore its directory"})
	})

	next := w.openPull("restore", setDNS("d1"))
	next.awaitComment("Ready")
	next.postComment("ann", "assize destroy dns", "Planning")
	next.awaitComment("Ready", "Destroys every resource")
	next.postComment("ann", "assize apply")
	next.awaitComment("would undo the destroy")
	next.pushChanges(files{"dns": ""})
	next.awaitChecks(forge.Success, forge.Success)
}

func TestOverrideByCommentNeedsThePermission(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "    enforcement: soft_mandatory\n"})
	p := w.openPull("change", setDNS("bad"))
	p.awaitComment("Policy denies 1 stack")
	const override = `assize override dns --reason "agreed with @owners"`
	p.postComment("bob", override, "names no policy owners", "assize run override run_", "is not set up")

	w.queryCount("WITH changed AS (UPDATE forge_connections SET sign_in = true RETURNING 1) SELECT count(*) FROM changed")
	w.must(w.sendRequest(v1.InviteMember{Organisation: w.server.Organisation, Email: "bob@example.test"}))
	account := postgres.ExternalIdentity{Issuer: w.gh.URL, Subject: fmt.Sprint(githubtest.UserID("bob")), Email: "bob@example.test", Verified: true}
	bob, err := w.store.SignIn(t.Context(), account, func(string) bool { return false })
	w.must(err)
	w.must(w.sendRequest(v1.GiveGrant{Organisation: w.server.Organisation, Role: "applier", Holder: bob.ID}))
	p.postComment("bob", override, "requires policy:override_soft")
	w.must(w.sendRequest(v1.GiveGrant{Organisation: w.server.Organisation, Role: "maintainer", Holder: bob.ID}))
	p.postComment("ann", override, "sign in to the server as `ann`")
	p.postComment("bob", override, "**Overridden** by `bob`", "agreed with `@owners`")
	p.awaitComment("Ready", "OVERRIDDEN no-bad")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied", "OVERRIDDEN no-bad")
}

func TestPolicyOwnersComeFromTheDefaultBranch(t *testing.T) {
	const soft = policies + "    enforcement: soft_mandatory\n"
	w := newWorld(t, files{"assize.yaml": soft + "policy_owners: {users: [bob]}\n"})
	w.Reset("side", "main")
	w.Commit("side", files{"assize.yaml": soft + "policy_owners: {users: [ann]}\n"})
	aside := w.openInto("side", "aside", setNet("bad"))
	p := w.openPull("change", files{"assize.yaml": soft + "policy_owners: {users: [ann]}\n", "dns/main.tf": stackFile("bad", "")})
	for _, denied := range []*pull{aside, p} {
		denied.awaitComment("--reason TEXT")
		denied.postComment("ann", "assize override --reason mine", "`ann` is not a policy owner", "Ask `bob`")
	}

	p.awaitComment("ask `bob` to comment `assize override dns")
	p.postComment("bob", "assize override --reason agreed", "**Overridden** by `bob`")
	p.awaitComment("OVERRIDDEN no-bad")
	if n := w.queryCount(`SELECT count(*) FROM audit_entries e WHERE action = 'run:overridden' AND e::text LIKE '%bob (pull request)%'`); n != 1 {
		t.Errorf("%d audit entries of an override name the owner", n)
	}
	if n := w.queryCount(`SELECT count(*) FROM runs WHERE record @> '{"overrides": [{"actor": "bob (pull request)"}]}'`); n != 1 {
		t.Errorf("%d runs have an override by the owner", n)
	}
}

func TestForceUnlockSparesLiveRuns(t *testing.T) {
	w := newWorld(t, nil)
	applying := w.pauseAt("apply dns")
	first, second := w.openPull("first", setDNS("d2")), w.openPull("second", setDNS("d3"))
	first.awaitComment("Ready")
	second.awaitComment("Ready")
	first.postComment("ann", "assize apply")
	applying()
	first.postComment("ann", "assize force-unlock dns 1", "an apply is in progress")
	second.postComment("ann", "assize force-unlock dns 1", "refused", "#1 holds")
	applying()
	first.awaitComment("Applied")

	planning := w.pauseAt("plan dns")
	second.pushChanges(setDNS("d4"))
	planning()
	first.postComment("ann", "assize force-unlock dns 1", "may hold the lock")
	planning()
}

func TestForceUnlockWithTofu(t *testing.T) {
	var released atomic.Value
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var lock struct{ ID string }
		if body, _ := io.ReadAll(r.Body); r.Method == "UNLOCK" && json.Unmarshal(body, &lock) == nil {
			released.Store(lock.ID)
		}
	}))
	t.Cleanup(backend.Close)
	own := fmt.Sprintf("terraform {\n backend \"http\" {\n  address = %[1]q\n  lock_address = %[1]q\n  unlock_address = %[1]q\n }\n}\n", backend.URL)
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n"}, func(s *daemon.Settings) {
		s.Runs.Capacity, s.Runs.AllowNetwork = 2, s.Runs.AllowNetwork+","+backend.Listener.Addr().String()
	})
	p := w.openPull("change", files{"own/main.tf": own + `resource "terraform_data" "x" {}`})
	p.awaitComment("Ready")
	p.postComment("ann", "assize force-unlock stale-1", "Releasing the lock")
	p.awaitComment("Ready", "force-unlock stale-1", "A state lock was released")
	if got := released.Load(); got != "stale-1" {
		t.Errorf("the backend released %v", got)
	}
	p.postComment("ann", "assize plan")
	w.waitUntil("a plan without the unlock", func() (any, bool) {
		r := p.latestRollout()
		return r, len(r.Stacks) == 1 && r.Stacks[0].Operation == nil
	})
}

func TestApplyCanLeaveThePullRequestOpen(t *testing.T) {
	p := newWorld(t, files{"assize.yaml": "apply: {auto_merge: squash}\n"}).openPull("change", setDNS("d2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply --auto-merge-disabled")
	p.awaitChecks(forge.Success, forge.Success)
	p.awaitComment("Assize leaves it open")
	p.postComment("ann", "assize apply", "nothing to apply") // in a later pass than the one that would merge
	if got := p.MergeMethod(p.number); got != "" {
		t.Errorf("merged by %s", got)
	}
}
