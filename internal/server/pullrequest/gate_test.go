//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
)

func TestGateReportsEveryFailure(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  four_eyes: true\n  require_codeowner_review: true\n",
		"dns/.assize.yaml": "apply: {allowed_teams: [ops]}\n", ".github/CODEOWNERS": "* @ann\n[bad line\n/dns/ @acme/ops\n"})
	w.gh.SetTeam("acme/ops", "bob")
	w.SetRole("ray", "read")
	p := w.open("change", files{"dns/main.tf": stackFile("d2", ""), "dns/.assize.yaml": "", ".github/CODEOWNERS": "* @ray\n"})
	p.shows("not ready")
	if g := ask[v1.RepositoryGraph](w, v1.ShowRepositoryGraph{Repository: w.repository, Ref: p.head[:7]}); g.Commit != p.head || len(g.Graph.Stacks) == 0 {
		t.Errorf("graph of the head: %+v", g)
	}
	check := v1.SetRolloutCheck{Rollout: p.rollout().ID, Key: "dns", Name: "cost", Status: "fail"}
	w.ok(w.send(check))
	w.ok(w.send(v1.RerunRollout{Rollout: check.Rollout}))
	w.until("the rerun", func() (any, bool) { r := p.rollout(); return r, r.ID != check.Rollout && r.Status == v1.RolloutPlanned })
	w.Review(p.number, "ray", "APPROVED")
	p.say("ray", "assize apply", "`ray` has no write access")
	p.say("ann", "assize apply", "four_eyes", "allowed_teams", "need 1 approval and have 0", "code owner must approve", "check cost failed")
	if got := w.Check(p.head, "assize/cost"); got.State != "failure" {
		t.Errorf("got %+v", got)
	}
	if err := w.send(v1.ApproveRun{Run: p.rollout().Stacks[0].Run}); problem.Code(err) != api.Refused {
		t.Fatalf("approving the run itself: %v", err)
	}
	check.Status = "warn"
	w.ok(w.send(check))
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	p.push(setDNS("d3"))
	p.shows("have 0", "Changes since the last approval", `"d2" → "d3"`)
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	w.setCloud("net", "edited")
	p.say("ann", "assize plan net")
	p.shows("have 0", "No plan of this stack was reviewed")
	p.say("ann", "assize plan")
	p.shows("Changes in 1 stack")
	w.applied()
	w.Review(p.number, "bob", "APPROVED")
	p.say("bob", "assize apply")
	p.shows("Applied")
	w.ok(w.send(v1.UnlockRollout{Rollout: p.rollout().ID}))
	w.idle()
}

func TestPushThatThePlanDoesNotShow(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.open("change", files{"one/main.tf": stackFile("a1", ""), "two/main.tf": stackFile("b1", "")})
	p.shows("not ready")
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	approved := p.head
	w.setCloud("two", "b2")
	p.push(files{"one/main.tf": stackFile("a1", "") + "# edited\n", "two/main.tf": stackFile("b2", "")})
	p.shows("have 0", "reads the same as the approved one", "since "+approved[:8], "has no changes now")
}

func TestUnknownValueEditedAfterApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {require_approvals: 1}\n"})
	p := w.open("change", setDNS("computed"))
	p.shows("not ready")
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	p.push(setDNS("literal"))
	p.shows("have 0", "Changes since the last approval", `(known after apply) → "literal"`)
}

func TestSensitiveOutputsOfDependenciesAreNoted(t *testing.T) {
	w := newWorld(t, files{"net/hook.tf": "output \"hook\" {\n  value = 1\n  sensitive = true\n}\n"})
	w.open("change", files{"app/main.tf": stackFile("changed", "net")}).shows("Ready")
	if n := w.query(`SELECT count(*) FROM runs WHERE record #>> '{rollout,sensitive_reads}' = '["hook"]'`); n == 0 {
		t.Error("no run knows that the output is sensitive")
	}
}

func TestStackDroppedAfterApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.open("change", files{"one/main.tf": stackFile("a1", ""), "two/main.tf": stackFile("b1", "")})
	p.shows("not ready")
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	p.forcePush(files{"one/main.tf": stackFile("a2", "")})
	p.shows("have 0", "Changes since the last approval", "`two`", "No longer in the rollout")
	if got := p.rollout().Dropped; len(got) != 1 || got[0] != "two" {
		t.Errorf("dropped: %q", got)
	}
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	if got := p.rollout().Dropped; len(got) != 0 {
		t.Errorf("dropped after another approval: %q", got)
	}
}

func TestDismissedApproval(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.open("change", setNet("n2"))
	w.Review(p.number, "bob", "APPROVED")
	p.shows("Ready")
	queued := w.pause("grant net")
	p.say("ann", "assize apply")
	queued()
	w.Dismiss(p.number, "bob")
	p.replied("Apply stopped", "have 0")
	queued()
	p.shows("not ready")
	p.say("ann", "assize apply", "Apply refused", "have 0")
	w.applied()

	// Between waves the gate needs no webhook.
	applying := w.pause("apply net")
	w.Review(p.number, "bob", "APPROVED")
	p.say("ann", "assize apply")
	applying()
	w.gh.SetDeliveries(0)
	w.Dismiss(p.number, "bob")
	applying()
	p.replied("Apply stopped", "have 0")
	w.applied("net=n2")
}

func TestPullRequestCannotWeakenItsChecks(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "exceptions: exceptions.yaml\n", "exceptions.yaml": "[]\n"})
	exception := "- {rule: no-bad, address: terraform_data.x, reason: migration, owner: ops, expires: " + time.Now().AddDate(0, 0, 7).Format(time.DateOnly) + "}\n"
	p := w.open("change", setDNS("bad"))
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
		p.shows(c[2])
		p.checks(forge.Failure, forge.Failure)
	}
	p.forcePush(setDNS("bad"))
	p.shows("Policy denies")
	w.Commit("main", files{"exceptions.yaml": exception})
	p.shows("Ready", "EXCEPTED no-bad")
}

func TestSoftFailureNeedsAnOverride(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "    enforcement: advisory\n  - {path: rules.yaml, enforcement: soft_mandatory, stacks: [dns]}\n"})
	p := w.open("change", setDNS("bad"))
	p.shows("not ready")
	p.say("ann", "assize apply", "assize run override")
	x := ask[v1.Run](w, v1.ShowRun{Run: p.rollout().Stacks[0].Run})
	ask[v1.Run](w, v1.OverrideRun{Run: x.ID, Result: x.Policy.Results[0].Digest, Justification: "agreed with the owners", Expires: time.Now().Add(time.Hour)})
	p.shows("Ready")
	w.applied()
	p.say("ann", "assize apply")
	p.shows("Applied")
}

func TestCommands(t *testing.T) {
	w := newWorld(t, nil)
	p := w.open("docs", files{"README.md": "text"})
	p.checks(forge.Success, forge.Success)
	p.say("ann", "> assize plan\n\nwhy?")
	p.say("ann", "assize apply", "nothing to apply")
	p.say("ann", "assize apply -target=x", "Commands:")
	p.say("ann", "assize apply typo", "no planned stack matches `typo`")
	p.say("ann", "assize plan d* typo")
	p.shows("No changes", "`dns`", "no stack matches typo")
	for range 6 {
		p.say("ann", "assize help", "Commands:")
	}
	p.say("ann", "assize plan", "10 commands a minute")
}

func TestForksAreNeverPlanned(t *testing.T) {
	w := newWorld(t, nil)
	p := w.open("fork/change", files{"README.md": "text"})
	p.checks(forge.Failure, forge.Failure)
	p.say("bob", "assize plan")
	p.checks(forge.Success, forge.Success)
	p.push(setDNS("d2"))
	p.shows("forks are not planned")
	p.say("bob", "assize plan")
	p.say("bob", "assize apply", "forks are not planned")
	p.checks(forge.Failure, forge.Failure)
	if n := w.query("SELECT count(*) FROM runs"); n != 0 {
		t.Errorf("%d runs", n)
	}
}

func TestStacksThatMoveOrDisappear(t *testing.T) {
	shared := func(value string) string {
		return strings.Replace(stackFile(value, ""), `"local" {}`, `"local" { path = "../shared.tfstate" }`, 1)
	}
	w := newWorld(t, files{"dns/main.tf": shared("d1"), "modules/m/main.tf": "# one"})
	w.setCloud("tmp", "d1")
	p := w.open("change", files{"dns": "", "tmp/main.tf": shared("d1")})
	p.checks(forge.Success, forge.Success)
	p.push(files{"tmp/main.tf": shared("d2")})
	p.shows("not ready", "another stack of the default branch has the state of: tmp")

	p.forcePush(files{"new/main.tf": stackFile("x", "")})
	p.shows("Ready")
	p.say("ann", "assize apply")
	p.shows("Applied")
	p.forcePush(files{"modules/m/main.tf": "# two"})
	p.shows("applied new, but no longer contains it")
	p.say("ann", "assize unlock new", "Unlocked")
	p.checks(forge.Success, forge.Success)

	w.Commit("main", files{"user/main.tf": stackFile("u", "") + `module "m" { source = "../modules/m" }`})
	p.shows("behind its base for user")
	p.checks(forge.Failure, forge.Failure)
}

func TestInterruptedApplyMustBeRecovered(t *testing.T) {
	w := newWorld(t, nil)
	p := w.open("change", setDNS("killed"))
	p.shows("Ready")
	p.say("ann", "assize apply", "Apply stopped")
	p.shows("An apply was interrupted")
	id := p.rollout().Stacks[0].Run
	p.push(setDNS("d1"))
	p.shows("1 stack failed", "assize run recover "+id)
	ask[v1.Run](w, v1.RecoverRun{Run: id, Reason: "nothing was created"})
	p.say("ann", "assize plan")
	p.shows("No changes")
}

func TestUnplannedConfigurationIsReported(t *testing.T) {
	w := newWorld(t, files{})
	w.open("new", files{"cache/main.tf": `resource "terraform_data" "a" {}`}).shows("No stacks to plan", "without a backend", "cache")
}

func TestExceptionForOneStack(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "exceptions: except.yaml\n",
		"except.yaml": "- {rule: no-bad, address: '*', reason: r, owner: o, expires: 2999-01-01, stacks: [app]}\n"})
	w.open("change", files{"app/main.tf": stackFile("bad", "net"), "dns/main.tf": stackFile("bad", "")}).shows("- `EXCEPTED", "policy denies: dns")
}
