//go:build integration

package pullrequest_test

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestPolicyPatternAboveStacks(t *testing.T) {
	limited := func(pattern string) string { return policies + "    stacks: ['" + pattern + "']\n" }
	w := newWorld(t, files{"assize.yaml": limited("envs"), "envs/prod/main.tf": stackFile("p1", "")})
	p := w.openPull("change", files{"envs/prod/main.tf": stackFile("bad", "")})
	p.awaitComment("Not planned", "matches a folder")
	p.awaitChecks(forge.Failure, forge.Failure)

	p.pushChanges(files{"assize.yaml": limited("envs/**")})
	p.awaitComment("Policy denies", "on the default branch")
	p.pushChanges(files{"envs/prod/main.tf": stackFile("p2", "")})
	p.awaitComment("Ready")
}

func TestCycleBlocksOnlyAnUnclearOrder(t *testing.T) {
	const only = "propagate: {dependents: false}\ndrift: {open_issue: true}\n"
	w := newWorld(t, files{"assize.yaml": only, "net/.assize.yaml": "depends_on: [dns]\n", "dns/.assize.yaml": "depends_on: [net]\n"})
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready")
	if stacks := p.latestRollout().Stacks; len(stacks) != 1 || len(stacks[0].After) > 0 {
		t.Errorf("got %+v, want dns after nothing", stacks)
	}
	p.pushChanges(setNet("n2"))
	p.awaitComment("Not planned", "dependency cycle")

	w.setCloud("dns", "edited")
	w.must(w.sendRequest(v1.StartDrift{Repository: w.repository}))
	// Each stack reads the other, so both have drifted.
	w.waitUntil("an issue for each stack", func() (any, bool) {
		var titles []string
		for _, issue := range w.driftIssues() {
			titles = append(titles, issue.Title)
		}
		slices.Sort(titles)
		return titles, slices.Equal(titles, []string{"Drift in `dns`", "Drift in `net`"})
	})
}

func TestSyntaxErrorsAreQuoted(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("change", files{"dns/broken.tf": "locals {\n  a = 1 1\n}\n", "net/broken.tf": "\n\nmodule {}\n"})
	p.awaitComment("2 stacks failed", "Push a fix", "dns/broken.tf:2", "2:   a = 1 1", "net/broken.tf:3", "3: module {}")
	p.awaitChecks(forge.Failure, forge.Failure)
	w.waitUntil("the stack's check", func() (any, bool) {
		got := w.Check(p.head, "assize/plan: dns")
		return got, strings.Contains(got.Title, "dns/broken.tf:2: Missing newline")
	})
}

func TestFailedPlanHidesSecretsOfTheState(t *testing.T) {
	w := newWorld(t, nil, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	const stack = "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"p\" { input = sensitive(strrev(\"7qld92kx\")) }\n"
	p := w.openPull("create", files{"db/main.tf": stack})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1")
	p.pushChanges(files{"db/broken.tf": `output "o" { value = file("/nope/${nonsensitive(terraform_data.p.input)}") }`})
	if body := p.awaitComment("Invalid function argument"); strings.Contains(body, "xk29dlq7") {
		t.Errorf("the comment has the secret:\n%s", body)
	}
}

func TestPolicyExtendedToNewStack(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "    stacks: [dns]\n"})
	p := w.openPull("add", files{"eu/main.tf": stackFile("bad", ""), "new.yaml": noBad,
		"assize.yaml": policies + "    stacks: [dns, eu]\n  - path: new.yaml\n    stacks: [eu]\n"})
	p.awaitComment("Policy denies", "policy new.yaml has not checked eu")

	p.pushChanges(files{"a:b/main.tf": stackFile("x", "")})
	p.awaitComment("Not planned", "a:b has a colon")
}

func TestCommentOmitsIdleRules(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies, "rules.yaml": "- {id: kept, level: deny, type: aws_vpc, check: no_delete, message: m}\n"})
	if body := w.openPull("change", setDNS("d2")).awaitComment("Ready"); strings.Contains(body, "looked at nothing") {
		t.Errorf("a rule about other resources is noted:\n%s", body)
	}
}

func TestServerVariableSelectsFile(t *testing.T) {
	w := newWorld(t, files{"cfg/dev.yaml": "dev", "cfg/prod.yaml": "prod", "dns/terraform.tfvars": `stage = "dev"`,
		"dns/main.tf": stackFile(`${file("../cfg/${var.stage}.yaml")}`, "") + "variable \"stage\" {}\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	first := w.openPull("first", files{"dns/notes.txt": "x"})
	first.awaitComment("Ready")
	w.must(w.sendRequest(v1.SetVariable{Stack: first.latestRollout().Stacks[0].Stack, Key: "stage", Value: "prod"}))
	w.openPull("second", files{"cfg/prod.yaml": "edited-file"}).awaitComment("Ready", "edited-file")
}
