//go:build integration

package pullrequest_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestBrokenDirectoryFailsOnlyWhatAffectsIt(t *testing.T) {
	const typo = "locals {\n"
	w := newWorld(t, files{
		"old/main.tf":           stackFile("o", "net") + "module \"m\" {\n  source = \"../modules/outer\"\n}\n" + typo,
		"modules/outer/main.tf": `module "m" { source = "../inner" }`, "modules/inner/main.tf": "# one", "modules/other/main.tf": "# one",
		"caller/main.tf": stackFile("c", "") + `module "m" { source = "../modules/bad" }`, "modules/bad/main.tf": typo})
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready to apply 1 stack", "old has errors")
	for _, tc := range []struct {
		changes files
		failed  []string
	}{
		{changes: files{"modules/other/main.tf": "# two"}, failed: nil},
		{changes: files{"assize.yaml": policies + "apply: {max_parallel: 2}\n"}, failed: nil},
		{changes: files{"assize.yaml": policies + "stacks: {exclude: [old]}\n"}, failed: nil},
		{changes: files{"old/main.tf": stackFile("o", ""), "modules/bad/main.tf": "# fixed"}, failed: nil},
		{changes: files{"modules/inner/main.tf": "# two"}, failed: []string{"old"}},
		{changes: files{"modules/bad/extra.tf": "# two"}, failed: []string{"caller"}},
		{changes: files{"new/main.tf": typo}, failed: []string{"new"}},
		{changes: files{"dns/.assize.yaml": "tool: ["}, failed: []string{"dns"}},
		{changes: setNet("n2"), failed: []string{"old"}},
	} {
		p.forcePush(tc.changes)
		if tc.failed == nil {
			p.waitUntil("passing plans", func() (any, bool) { c := w.Check(p.head, "assize/plan"); return c, c.State == "success" })
			continue
		}
		p.awaitChecks(forge.Failure, forge.Failure)
		var failed []string
		for _, s := range p.latestRollout().Stacks {
			if s.Status == api.StackFailed && len(s.Diagnostics) > 0 {
				failed = append(failed, s.Key)
			}
		}
		if !slices.Equal(failed, tc.failed) {
			t.Errorf("changing %v fails %q, want %q", tc.changes, failed, tc.failed)
		}
	}
	p.postComment("ann", "assize apply", "configuration has errors in: old")
	p.postComment("ann", "assize apply net app")
	p.awaitComment("`app`** · [applied]")
	w.expectApplied("net=n2", "app=a1n2")
}

func TestRepairOfTheDefaultBranch(t *testing.T) {
	const listed = "policies:\n  - path: other.yaml\napply:\n  require_approvals: 1\n"
	for name, tc := range map[string]struct{ damage, repair files }{
		"settings":  {damage: files{"assize.yaml": "apply: ["}, repair: files{"assize.yaml": policies + "apply: {mode: on_merge}\n"}},
		"policy":    {damage: files{"rules.yaml": "- {id: "}, repair: files{"assize.yaml": listed, "other.yaml": noBad}},
		"directory": {damage: files{"dns/.assize.yaml": "apply: ["}, repair: files{"dns/.assize.yaml": "apply: {allowed_teams: []}\n"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"assize.yaml": oneApproval + "  mode: on_merge\n"})
			w.Commit("main", tc.damage)
			mixed := setDNS("bad")
			maps.Copy(mixed, tc.repair)
			p := w.openPull("repair", mixed)
			p.awaitComment("Not planned", "on the default branch", "also changes dns/main.tf")
			p.awaitChecks(forge.Failure, forge.Failure)
			p.forcePush(tc.repair)
			p.awaitComment("Repairs the default branch, not ready", "need 1 approval")
			p.awaitChecks(forge.Success, forge.Pending)
			w.Review(p.number, "bob", "APPROVED")
			p.awaitChecks(forge.Success, forge.Success)
			w.must(w.Merge(p.number, "bob"))
			w.openPull("next", setDNS("bad")).awaitComment("Policy denies")
			w.waitUntil("the merge", func() (any, bool) { return nil, p.latestRollout().PullRequest.Merged })
			if r := p.latestRollout(); r.Error != "" {
				t.Errorf("after the merge: %s", r.Error)
			}
			w.expectApplied()
		})
	}
}

func TestProposedPoliciesMeetTheReportsOfChecks(t *testing.T) {
	const settings = "tool: tofu\n" + policies + "exceptions: exceptions.yaml\nchecks: [{name: guard, command: 'false'}]\n"
	const excepted = "- {rule: %s, address: '%s', reason: test, owner: ann, expires: 2999-01-01}\n"
	forRule, forCheck := fmt.Sprintf(excepted, "no-bad", "*"), fmt.Sprintf(excepted, "exit-code", "")
	w := newWorld(t, files{"assize.yaml": settings, "exceptions.yaml": "[]\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	w.openPull("earlier", setDNS("bad")).awaitComment("DENY no-bad", "DENY exit-code")

	p := w.openPull("policy", files{"exceptions.yaml": forRule})
	p.awaitComment("would have other findings", "- DENY rules.yaml")
	p.forcePush(files{"exceptions.yaml": forRule + forCheck})
	if body := p.awaitComment("would no longer be denied", "- DENY guard"); strings.Contains(body, "did not run") {
		t.Errorf("the check is unchanged:\n%s", body)
	}
	p.forcePush(files{"assize.yaml": strings.Replace(settings, "false", "true", 1)})
	p.awaitComment("New and changed checks did not run")
}

func TestProposedPoliciesAreChecked(t *testing.T) {
	w := newWorld(t, files{"rules_test/bad.json": planJSON("a", "bad"), "rules_test/bad.want": "deny no-bad terraform_data.x\n"})
	w.openPull("earlier", setDNS("private")).awaitComment("Ready")
	p := w.openPull("policy", files{"rules.yaml": "- {id: "})
	p.awaitComment("The changed policies fail", "rules.yaml")
	p.awaitChecks(forge.Failure, forge.Failure)
	p.forcePush(files{"assize.yaml": policies + "  - {path: missing.yaml, stacks: [future], enforcement: advisory}\n"})
	p.awaitComment("The changed policies fail", "missing.yaml")
	p.forcePush(files{"rules.yaml": strings.Replace(noBad, "value: bad", "value: other", 1)})
	p.awaitComment("The changed policies fail", "fixture bad")
	p.forcePush(files{"rules.yaml": strings.Replace(noBad, "value: bad", "value: 'bad|private'", 1)})
	body := p.awaitComment("Compiled 1 policy and passed 1 test", "differs for 1 of 1 recent plan", "`dns`", "would be denied", "+ DENY rules.yaml terraform_data.x")
	if strings.Contains(body, "ask @everyone") || strings.Contains(body, "private") {
		t.Errorf("an unreviewed policy wrote into the comment:\n%s", body)
	}
	p.awaitChecks(forge.Success, forge.Success)
}
