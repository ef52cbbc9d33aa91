//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestGateReportsEveryFailure(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  four_eyes: true\n  require_codeowner_review: true\n",
		"dns/.assize.yaml": "apply: {allowed_teams: [ops]}\n", ".github/CODEOWNERS": "* @ann\n[bad line\n/dns/ @acme/ops\n"})
	w.gh.SetTeam("acme/ops", "bob")
	w.SetRole("ray", "read")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "dns/.assize.yaml": "", ".github/CODEOWNERS": "* @ray\n"})
	p.awaitComment("Changes in")
	if g := mustCall[v1.RepositoryGraph](w, v1.ShowRepositoryGraph{Repository: w.repository, Ref: p.head[:7]}); g.Commit != p.head || len(g.Graph.Stacks) == 0 {
		t.Errorf("graph of the head: %+v", g)
	}
	check := v1.SetRolloutCheck{Rollout: p.latestRollout().ID, Key: "dns", Name: "cost", Status: "fail"}
	w.must(w.sendRequest(check))
	w.must(w.sendRequest(v1.RerunRollout{Rollout: check.Rollout}))
	w.waitUntil("the rerun", func() (any, bool) {
		r := p.latestRollout()
		return r, r.ID != check.Rollout && r.Status == v1.RolloutPlanned
	})
	w.Review(p.number, "ray", "APPROVED")
	p.postComment("ray", "assize apply", "`ray` has no write access")
	p.postComment("ann", "assize apply", "four_eyes", "allowed_teams", "need 1 approval and have 0", "code owner must approve", "check cost failed")
	if got := w.Check(p.head, "assize/cost"); got.State != "failure" {
		t.Errorf("got %+v", got)
	}
	if err := w.sendRequest(v1.ApproveRun{Run: p.latestRollout().Stacks[0].Run}); problem.Code(err) != api.Refused {
		t.Fatalf("approving the run itself: %v", err)
	}
	check.Status = "warn"
	w.must(w.sendRequest(check))
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	p.pushChanges(setDNS("d3"))
	p.awaitComment("have 0", "Changes since the last approval", `"d2" → "d3"`)
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	w.setCloud("net", "edited")
	p.postComment("ann", "assize plan net")
	p.awaitComment("have 0", "No plan of this stack was reviewed")
	p.postComment("ann", "assize plan")
	p.awaitComment("Ready to apply 1 stack") // a plan that was never applied has ended no approval
	w.expectApplied()
	p.postComment("bob", "assize apply")
	p.awaitComment("Applied")
	w.must(w.sendRequest(v1.UnlockRollout{Rollout: p.latestRollout().ID}))
	w.awaitIdle()
}

func TestPushThatThePlanDoesNotShow(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.openPull("change", files{"one/main.tf": stackFile("a1", ""), "two/main.tf": stackFile("b1", "")})
	p.awaitComment("ready for review")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	approved := p.head
	w.setCloud("two", "b2")
	p.pushChanges(files{"one/main.tf": stackFile("a1", "") + "# edited\n", "two/main.tf": stackFile("b2", "")})
	p.awaitComment("have 0", "reads the same as the approved one", "since "+approved[:8], "has no changes now")
}

func TestUnknownValueEditedAfterApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {require_approvals: 1}\n"})
	p := w.openPull("change", setDNS("computed"))
	p.awaitComment("ready for review")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	p.pushChanges(setDNS("literal"))
	p.awaitComment("have 0", "Changes since the last approval", `(known after apply) → "literal"`)
}

func TestSensitiveOutputsOfDependenciesAreNoted(t *testing.T) {
	w := newWorld(t, files{
		"net/hook.tf": "output \"hook\" {\n  value = 1\n  sensitive = true\n}\n",
		"app/copy.tf": "output \"copy\" { value = data.terraform_remote_state.up.outputs.hook }\n",
		"dns/main.tf": stackFile("d1", "app"),
	})
	// dns stops reading app, but its state still has the outputs.
	w.openPull("change", files{"app/main.tf": stackFile("changed", "net"), "dns/main.tf": stackFile("d2", "")}).awaitComment("Ready")
	for name, outputs := range map[string]string{"sensitive_reads": `["hook"]`, "passed_reads": `["copy"]`, "presumed_reads": `["copy"]`} {
		if n := w.queryCount(`SELECT count(*) FROM runs WHERE record #>> '{rollout,` + name + `}' = '` + outputs + `'`); n == 0 {
			t.Errorf("no run has the %s %s", name, outputs)
		}
	}
}

func TestStackDroppedAfterApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.openPull("change", files{"one/main.tf": stackFile("a1", ""), "two/main.tf": stackFile("b1", "")})
	p.awaitComment("ready for review")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	p.forcePush(files{"one/main.tf": stackFile("a2", "")})
	p.awaitComment("have 0", "Changes since the last approval", "`two`", "No longer in the rollout")
	if got := p.latestRollout().Dropped; len(got) != 1 || got[0] != "two" {
		t.Errorf("dropped: %q", got)
	}
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	if got := p.latestRollout().Dropped; len(got) != 0 {
		t.Errorf("dropped after another approval: %q", got)
	}
}

func TestPullRequestCannotWeakenItsChecks(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "exceptions: exceptions.yaml\n", "exceptions.yaml": "[]\n"})
	exception := "- {rule: no-bad, address: terraform_data.x, reason: migration, owner: ops, expires: " + time.Now().AddDate(0, 0, 7).Format(time.DateOnly) + "}\n"
	p := w.openPull("change", setDNS("bad"))
	for _, c := range [][3]string{
		{"rules.yaml", strings.ReplaceAll(noBad, "deny", "warn"), "Policy denies"},
		{"exceptions.yaml", exception, "Policy denies"},
		{"assize.yaml", "stacks: {exclude: [dns]}\n", "Policy denies"},
		{"assize.yaml", "stacks: {ignore: ['**']}\n", "Policy denies"},
		{"assize.yaml", "modules: {paths: [dns]}\n", "Policy denies"},
		{"assize.yaml", "stacks: [", "Not planned"},
		{"dns/assize.yaml", "tool: tofu\n", "nested assize.yaml"},
		{"dns/main.tf", `resource "terraform_data" "x" {}`, "no longer a stack"},
		{"dns/broken.tf", "module {", "configuration has errors in: dns"},
	} {
		changes := setDNS("bad")
		changes[c[0]] = c[1]
		p.forcePush(changes)
		p.awaitComment(c[2])
		p.awaitChecks(forge.Failure, forge.Failure)
	}
	p.forcePush(setDNS("bad"))
	p.awaitComment("Policy denies")
	w.Commit("main", files{"exceptions.yaml": exception})
	p.awaitComment("Ready", "EXCEPTED no-bad")
}

func TestSoftFailureNeedsAnOverride(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "    enforcement: advisory\n  - {path: rules.yaml, enforcement: soft_mandatory, stacks: [dns]}\n"})
	p := w.openPull("change", setDNS("bad"))
	p.awaitComment("Policy denies 1 stack, unless overridden")
	p.awaitChecks(forge.Failure, forge.Failure)
	p.awaitComment("Policy denies 1 stack", "DENY no-bad", "get an override")
	p.postComment("ann", "assize apply", "needs an override", "on the run's page")
	x := mustCall[v1.Run](w, v1.ShowRun{Run: p.latestRollout().Stacks[0].Run})
	mustCall[v1.Run](w, v1.OverrideRun{Run: x.ID, Result: x.Policy.Results[0].Digest, Justification: "agreed with the owners", Expires: time.Now().Add(time.Hour)})
	p.awaitComment("Ready")
	p.awaitChecks(forge.Success, forge.Pending)
	p.pushChanges(files{"dns/notes.tf": "# The override passes to the same plan.\n"})
	p.awaitComment("Ready", p.head[:8])
	w.expectApplied()
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied")
}

func TestCommands(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("docs", files{"README.md": "text"})
	p.awaitChecks(forge.Success, forge.Success)
	p.postComment("ann", "> assize plan\n\nwhy?")
	p.postComment("ann", "assize apply", "nothing to apply")
	p.postComment("ann", "assize apply -target=x", "Commands:")
	p.postComment("ann", "assize apply typo", "no planned stack matches `typo`")
	p.postComment("ann", "assize plan d* typo")
	p.awaitComment("No changes", "`dns`", "no stack matches typo")
	for range 6 {
		p.postComment("ann", "assize help", "Commands:")
	}
	p.postComment("ann", "assize plan", "10 commands a minute")
}

func TestForksAreNeverPlanned(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("fork/change", files{"README.md": "text"})
	p.awaitChecks(forge.Failure, forge.Failure)
	p.postComment("bob", "assize plan")
	p.awaitChecks(forge.Success, forge.Success)
	p.pushChanges(setDNS("d2"))
	p.awaitComment("forks are not planned")
	p.postComment("bob", "assize plan")
	p.postComment("bob", "assize apply", "forks are not planned")
	p.awaitChecks(forge.Failure, forge.Failure)
	if n := w.queryCount("SELECT count(*) FROM runs"); n != 0 {
		t.Errorf("%d runs", n)
	}
}

func TestStacksThatMoveOrDisappear(t *testing.T) {
	shared := func(value string) string {
		return strings.Replace(stackFile(value, ""), `"local" {}`, `"local" { path = "../shared.tfstate" }`, 1)
	}
	w := newWorld(t, files{"dns/main.tf": shared("d1"), "modules/m/main.tf": "# one"})
	w.setCloud("tmp", "d1")
	p := w.openPull("change", files{"dns": "", "tmp/main.tf": shared("d1")})
	p.awaitChecks(forge.Success, forge.Success)
	p.pushChanges(files{"tmp/main.tf": shared("d2")})
	p.awaitComment("Ready to apply 1 stack", "its state address is the same")

	p.forcePush(files{"new/main.tf": stackFile("x", "")})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied")
	p.forcePush(files{"modules/m/main.tf": "# two"})
	p.awaitComment("applied new, but no longer contains it")
	p.postComment("ann", "assize unlock new", "Unlocked")
	p.awaitChecks(forge.Success, forge.Success)

	w.Commit("main", files{"user/main.tf": stackFile("u", "") + `module "m" { source = "../modules/m" }`})
	p.awaitComment("Ready", "`user`")
	p.awaitChecks(forge.Success, forge.Pending)
}

func TestUnplannedConfigurationIsReported(t *testing.T) {
	w := newWorld(t, files{})
	w.openPull("new", files{"cache/main.tf": `resource "terraform_data" "a" {}`}).awaitComment("No stacks to plan", "without a backend", "cache")
}

func TestExceptionForOneStack(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "exceptions: except.yaml\n",
		"except.yaml": "- {rule: no-bad, address: '*', reason: r, owner: o, expires: 2999-01-01, stacks: [app]}\n"})
	w.openPull("change", files{"app/main.tf": stackFile("bad", "net"), "dns/main.tf": stackFile("bad", "")}).awaitComment("- EXCEPTED", "policy denies: dns")
}
