//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

func (w *world) openInto(base, branch string, changes files) *pull {
	p := &pull{world: w, branch: branch}
	w.Reset(branch, base)
	p.pushChanges(changes)
	p.number = w.OpenInto(base, "ann", branch)
	return p
}

func (p *pull) mergedBy(method string) {
	p.t.Helper()
	p.waitUntil("a merge by "+method, func() (any, bool) {
		sticky, replies := p.readComments()
		return append(sticky, replies...), p.MergeMethod(p.number) == method
	})
}

func TestAutoMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {auto_merge: squash, require_mergeable: false}\n"})
	w.gh.SetPermission("contents", "read")
	w.Protect("assize/apply")
	p := w.openPull("change", setNet("n2"))
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready", "to apply and merge")
	p.postComment("ann", "assize apply", "Applied, but not merged", "lacks write access to Contents")

	// A later commit was not applied, although it has nothing to apply.
	p.pushChanges(files{"README.md": "unseen"})
	p.awaitComment("No changes")
	w.gh.SetPermission("contents", "write")
	p.postComment("ann", "assize apply", "nothing to apply")

	next := w.openPull("next", files{"dns/main.tf": stackFile("d2", ""), "new/main.tf": stackFile("x", ""), "assize.yaml": "apply: {auto_merge: rebase}\n"})
	next.awaitComment("Ready to apply 2")
	next.postComment("ann", "assize apply dns")
	next.awaitComment("Ready to apply 1")
	next.postComment("ann", "assize apply", "Applied, but not merged", "an approval is required")
	w.Review(next.number, "bob", "APPROVED")
	next.mergedBy("squash")
	if got := w.MergeMethod(p.number); got != "" {
		t.Errorf("a head that was not applied was merged by %s", got)
	}
	w.Close(p.number)
	w.awaitIdle()

	w.Commit("main", files{"assize.yaml": "apply: {auto_merge: squash_when_ready}\n"})
	unchanged := w.openPull("unchanged", files{"dns/notes.tf": "# Only a comment.\n"})
	unchanged.awaitComment("No changes", "once it is approved")
	w.Review(unchanged.number, "bob", "APPROVED")
	unchanged.mergedBy("squash")
}

func TestPullRequestCannotNarrowItsOwnPlan(t *testing.T) {
	const exclude = "tool_options: {exclude: [terraform_data.left]}\n"
	w := newWorld(t, files{"assize.yaml": "apply: {auto_merge: squash}\n", "partial/main.tf": stackFile("x", "")})
	p := w.openPull("partial", files{"partial/main.tf": stackFile("y", ""), "partial/.assize.yaml": exclude})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Not ready to merge", "own settings leave changes out of the plan of")
	p.awaitChecks(forge.Success, forge.Pending)

	// By itself, the option hides nothing of the pull request.
	p.pushChanges(files{"partial/main.tf": stackFile("x", "")})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.mergedBy("squash")
	w.awaitIdle()
}

func TestOtherChecksAndBranchProtection(t *testing.T) {
	w := newWorld(t, files{"dns/.assize.yaml": "apply: {require_checks: ['*', lint]}\n"}, enablePolling)
	w.gh.SetPermission("statuses", "")
	w.Protect("assize/plan", "assize/apply", "build")
	w.SetRuleset("assize/apply", "ci/scan")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "new/main.tf": stackFile("x", ""), "dns/.assize.yaml": ""})
	p.awaitComment("not ready", "lacks read access to Commit statuses")
	w.gh.SetPermission("statuses", "read")
	w.ReportCheck(p.head, "build", "failure")
	w.ReportCheck(p.head, "optional", "failure")
	w.SetConversation(p.number, false)
	p.postComment("ann", "assize apply", "failed: optional, build", "not finished: ci/scan, lint", "more approving reviews", "resolved conversations")
	w.expectApplied()

	w.ReportCheck(p.head, "build", "success")
	w.ReportStatus(p.head, "ci/scan", "success")
	w.SetConversation(p.number, true)
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply new")
	p.awaitComment("Changes in 1 stack, not ready", "failed: optional")
	w.ReportCheck(p.head, "optional", "skipped")
	w.ReportStatus(p.head, "lint", "success")
	p.awaitComment("Ready to apply 1") // without a webhook
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")
	w.expectApplied("new=x", "dns=d2")
}

func TestPlansThatWait(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "plan: {require_approval: true}\n", "dns/.assize.yaml": "plan: {require_comment: true}\n"})
	w.SetRole("ray", "read")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "dns/.assize.yaml": ""})
	p.awaitComment("Waiting to plan 1 stack", "approve this commit, then comment")
	p.awaitChecks(forge.Pending, forge.Pending)
	w.Review(p.number, "ray", "APPROVED")
	p.postComment("ray", "assize plan", "no write access")
	p.postComment("ann", "assize apply", "planning waits")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Waiting to plan", "Comment `assize plan`")
	if n := w.queryCount("SELECT count(*) FROM runs"); n != 0 {
		t.Fatalf("%d runs", n)
	}
	p.postComment("ann", "assize plan")
	p.awaitComment("Ready to apply 1")

	p.pushChanges(files{"dns/main.tf": stackFile("d3", ""), "new/main.tf": stackFile("x", "")})
	p.awaitComment("Waiting to plan 2 stacks")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Waiting to plan 1 stack", "`new`** · [planned]")
	if n := w.queryCount("SELECT count(*) FROM runs"); n != 2 {
		t.Errorf("got %d runs, want one of each commit", n)
	}
}

func TestApprovalsPerStackAndInvalidOwners(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  require_codeowner_review: true\n", "dns/.assize.yaml": "apply: {require_approvals: 2}\n",
		"CODEOWNERS": "* @bob\n/env=prod/ @cy\n/net/ ops\n"})
	w.SetRole("cy", "write")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "dns/.assize.yaml": "", "new/main.tf": stackFile("x", ""),
		"env=prod/main.tf": stackFile("y", ""), "net/main.tf": stackFile("n2", "")})
	p.awaitComment("not ready")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply", "need 2 approvals and have 1: dns", "a code owner must approve: env=prod", "CODEOWNERS:3 is invalid, so the owners are unknown for: net")
	p.postComment("ann", "assize apply new")
	p.awaitComment("Changes in 4 stacks")
	w.Review(p.number, "cy", "APPROVED")
	p.postComment("ann", "assize apply dns env=prod")
	p.awaitComment("Changes in 2 stacks, not ready", "CODEOWNERS:3")
}

func TestOwnersOfModulesAndUnappliedChanges(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  require_codeowner_review: true\n", "CODEOWNERS": "* @bob\n/modules/inner/ @cy\n",
		"dns/call.tf": `module "m" { source = "../modules/outer" }`, "modules/outer/main.tf": `module "m" { source = "../inner" }`, "modules/inner/main.tf": ""})
	w.SetRole("cy", "write")
	edit := setDNS("d2")
	edit["modules/inner/main.tf"], edit["modules/outer/more.tf"] = "locals {}", "locals {}"
	p := w.openPull("change", edit)
	p.awaitComment("Changes in")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply", "a code owner must approve: dns", "from cy")
	w.awaitPushRollout(p.mergeAndGetCommit(), forge.Pending, "Unapplied")

	next := w.openPull("next", setDNS("d3"))
	next.awaitComment("Changes in")
	w.Review(next.number, "bob", "APPROVED")
	next.postComment("ann", "assize apply", "a code owner must approve: dns", "from cy")
}

func TestPolicyChangeNeedsReview(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.openPull("policy", files{"rules.yaml": strings.Replace(noBad, "value: bad", "value: other", 1)})
	p.awaitComment("not ready to merge", "need 1 approval")
	p.awaitChecks(forge.Success, forge.Pending)
	w.Review(p.number, "bob", "APPROVED")
	p.awaitChecks(forge.Success, forge.Success)
}

func TestTrustedBots(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "trusted_bots: ['mergify[bot]', renovate]\napply: {mode: on_merge, require_approvals: 1, allowed_teams: [ops, 'mergify[bot]']}\n"})
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Changes in", "trusted_bots ignores renovate")
	p.postComment("renovate", "assize plan", "no write access")
	p.postComment("renovate[bot]", "assize plan", "no write access")
	p.postComment("mergify[bot]", "assize unlock", "Unlocked")
	w.Review(p.number, "mergify[bot]", "APPROVED")
	p.awaitChecks(forge.Success, forge.Success)
	w.must(w.Merge(p.number, "mergify[bot]"))
	p.awaitComment("Applied 1")

	self := w.openPull("self", files{"new/main.tf": stackFile("x", ""), "assize.yaml": "trusted_bots: ['other[bot]']\napply: {mode: on_merge}\n"})
	self.awaitComment("Changes in")
	w.must(w.Merge(self.number, "other[bot]"))
	self.expectReply("Apply refused", "has no write access")
	w.expectApplied("dns=d2")
}

const liveBranch = "branches: {live: [dns, 'only/**']}\ndrift: {open_issue: true}\n"

func TestEnvironmentBranch(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": liveBranch + oneApproval})
	w.Reset("live", "main")
	w.Commit("live", files{"assize.yaml": "apply: {require_approvals: 0}\n", "rules.yaml": "[]\n"})
	w.Commit("main", files{"dns/newer.tf": "# only on the default branch\n"})
	changes := files{"dns/main.tf": stackFile("d2", ""), "new/main.tf": stackFile("x", "")}
	main := w.openPull("to-main", changes)
	main.awaitComment("Changes in 1 stack", "in pull requests into live: dns")
	w.Close(main.number)

	p := w.openInto("live", "to-live", setDNS("bad"))
	p.awaitComment("Policy denies")
	p.pushChanges(changes)
	if body := p.awaitComment("Changes in 1 stack", "have 0", "in pull requests into main: new"); strings.Contains(body, "behind") {
		t.Errorf("compared with the default branch:\n%s", body)
	}
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	newer := w.Commit("live", files{"dns/other.tf": "# newer\n"})
	p.awaitComment("Ready", "merged with base `"+newer[:8])
	w.Commit("feature", files{"README.md": "no environment"})
	w.Retarget(p.number, "feature")
	p.awaitComment("does not target main", "in pull requests into live: dns")
	w.Retarget(p.number, "live")
	p.head = w.MergeInto("to-live", "live")
	p.awaitComment("Changes in 1 stack", "have 0")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1")
	w.expectApplied("dns=d2")
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()

	w.setCloud("dns", "edited")
	w.must(w.sendRequest(v1.StartDrift{Repository: w.repository}))
	w.waitUntil("an issue", func() (any, bool) { all := w.driftIssues(); return all, len(all) > 0 })
	for _, r := range mustCall[v1.Page[v1.Rollout]](w, v1.ListRollouts{Repository: w.repository, Kind: v1.RolloutDrift}).Items {
		for _, s := range mustCall[v1.Rollout](w, v1.ShowRollout{Rollout: r.ID}).Stacks {
			if onMain := r.Commit == r.BaseCommit; onMain == (s.Key == "dns") {
				t.Errorf("%s was checked for drift at the wrong branch's commit %s", s.Key, r.Commit)
			}
		}
	}
}

func TestEnvironmentBranchOnMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": liveBranch + "apply: {mode: on_merge}\n"})
	w.Reset("live", "main")
	p := w.openInto("live", "change", files{"only/a/main.tf": stackFile("x", ""), "net/main.tf": stackFile("n2", "")})
	p.awaitChecks(forge.Success, forge.Success)
	head := p.head
	p.head = w.Enqueue(p.number)
	p.awaitChecks(forge.Success, forge.Success)
	p.head = head
	w.must(w.Merge(p.number, "bob"))
	p.awaitComment("Applied 1")

	behind := w.openInto("live", "behind", setDNS("d2"))
	behind.awaitComment("Ready")
	w.Commit("live", files{"dns/other.tf": "# newer\n"})
	w.must(w.Merge(behind.number, "bob"))
	behind.head = ""
	behind.awaitComment("Applied 1")
	w.expectApplied("only/a=x", "dns=d2")
	w.awaitIdle()
}
