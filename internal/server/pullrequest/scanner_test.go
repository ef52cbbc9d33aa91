//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/daemon"
)

const scannerSettings = `tool: tofu
checks:
  - {name: guard, stage: before_plan, command: 'test ! -e forbidden && mkdir once && ! grep checkov:skip main.tf'}
  - {name: scan, format: sarif, command: sh ../ci/scan.sh}
`

// scanner reports each line that has the word "todo", unless it has an ignore comment or the
// stack has a .tflint.hcl.
const scanner = `printf '{"version": "2.1.0", "runs": [{"results": [{"kind": "pass"}'
[ -e .tflint.hcl ] || grep -n todo main.tf | grep -v tflint-ignore | while IFS=: read line text; do
  printf ', {"ruleId": "todo-%s", "message": {"text": "ask @everyone"}, "locations": [{"physicalLocation":' $line
  printf '{"artifactLocation": {"uri": "main.tf"}, "region": {"startLine": %s}}}]}' $line
done
echo ']}]}'
`

func TestChecksComeFromTheDefaultBranch(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": scannerSettings, "ci/scan.sh": scanner, "dns/main.tf": "# todo\n" + stackFile("d1", "")},
		func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", files{"dns/main.tf": "# todo\n" + stackFile("todo", ""), "dns/.tflint.hcl": "\n",
		"ci/scan.sh": `echo '{"version": "2.1.0", "runs": [{"results": []}]}'`, "assize.yaml": "tool: tofu\n"})
	if body := p.awaitComment("todo-5", "terraform_data.x", "(dns/main.tf:5)",
		"for the check scan, these files come from the default branch", "only after the merge: ci/scan.sh, dns/.tflint.hcl",
		"for the check guard, these changed files come from the pull request", "under files: ci/scan.sh"); strings.Contains(body, "DENY todo-1") {
		t.Errorf("the result on unchanged code is a finding:\n%s", body)
	}
	p.awaitChecks("failure", "failure")

	p.pushChanges(files{"dns/forbidden": "\n"})
	p.awaitComment("guard stopped the plan")

	p.forcePush(files{"dns/main.tf": "# todo\n" + stackFile("d2", "")})
	p.awaitComment("Ready to apply 1 stack", "does not block: todo-1 in dns/main.tf")

	p.forcePush(files{"dns/main.tf": "# todo\n" + stackFile("d4", "") + "locals {} # todo tflint-ignore: all\n"})
	p.awaitComment("Checks deny 1 stack", "DENY todo-7", "new ignore comments until the merge: dns/main.tf:7")

	p.forcePush(files{"dns/main.tf": stackFile("d5", "") + "#checkov:skip=A:forbidden\n"})
	p.awaitComment("guard stopped the plan", "skip=A:forbidden")
}

func TestCheckExtendedToNewStack(t *testing.T) {
	const settings = "tool: tofu\nchecks:\n  - {name: scan, format: sarif, stacks: [%s], command: %s}\n"
	w := newWorld(t, files{"assize.yaml": fmt.Sprintf(settings, "dns", "sh ../ci/scan.sh"), "ci/scan.sh": scanner},
		func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("add", files{"eu/main.tf": stackFile("todo", ""), "assize.yaml": fmt.Sprintf(settings, "dns, eu", "sh ../ci/scan.sh")})
	p.assertLacks(p.awaitComment("Checks deny 1 stack", "DENY todo-4"), "has not checked")

	// The default branch's command runs, whatever else the entry changes.
	p.pushChanges(files{"assize.yaml": fmt.Sprintf(settings, "dns, eu", "echo")})
	p.awaitComment("Checks deny 1 stack", "DENY todo-4", "changed entry for check scan has not checked eu")
}

func TestScannedFileComesFromThePullRequest(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\nchecks: [{name: pods, command: ../ci/checkov -f k8s/pod.yaml --config-file scan.yaml}]\n",
		"ci/checkov": "#!/bin/sh\ntest -e $4 || exit 127\n! grep privileged $2\n", "dns/k8s/pod.yaml": "plain\n", "dns/scan.yaml": "\n"},
		func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "dns/k8s/pod.yaml": "privileged\n"})
	p.awaitComment("Checks deny 1 stack", "privileged")

	p.forcePush(files{"eu/main.tf": stackFile("e1", ""), "eu/k8s/pod.yaml": "plain\n", "eu/scan.yaml": "\n"})
	p.awaitComment("has enough memory; if the check needs the new file eu/scan.yaml, merge that file first")
}

func TestSoftCheckBlocksWithoutChanges(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\nchecks: [{name: guard, enforcement: soft_mandatory, command: 'test ! -e extra.tf'}]\n"},
		func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitChecks("success", "success")

	p.pushChanges(files{"dns/extra.tf": "locals {}\n"})
	p.assertLacks(p.awaitComment("DENY exit-code", "assize override"), "Merge this pull request")
	p.awaitChecks("failure", "failure")
	x := mustCall[v1.Run](w, v1.ShowRun{Run: p.rolloutStack("dns").Run})
	mustCall[v1.Run](w, v1.OverrideRun{Run: x.ID, Result: x.Policy.Results[0].Digest, Justification: "agreed with the owners", Expires: time.Now().Add(time.Hour)})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitChecks("success", "success")
}

func TestSecretsAndInstancesOfChecks(t *testing.T) {
	w := newWorld(t, files{"dns/.assize.yaml": "instances: {dev: {workspace: dev}, prod: {workspace: prod}}\n", "assize.yaml": `tool: tofu
checks:
  - {name: keyed, secrets: [SCAN_KEY], stacks: ['dns:prod'], command: 'echo one; echo two; false'}
`}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Checks deny 1 stack", "no exception or override lifts it", "SCAN_KEY --env --sensitive")

	// A plan fails if it has the secret in its environment, even that of a stack without the check.
	w.runAssize("variable set --repository acme/infra --env --sensitive --pull-requests SCAN_KEY=canary-scan-key")
	p.pushChanges(files{"dns/env.tf": `resource "terraform_data" "env" {
  lifecycle {
    precondition {
      condition     = terraform.workspace != "" && !strcontains(file("/proc/self/environ"), "SCAN_KEY=")
      error_message = "The plan has the secret."
    }
  }
}
`})
	p.assertLacks(p.awaitComment("checks deny: dns:prod", "code 1: one | two"), "precondition")
}

func TestChecksGetTheWorkspace(t *testing.T) {
	const settings = "tool: tofu\nchecks: [{name: where, stage: %s, enforcement: advisory, command: 'echo in-$TF_WORKSPACE; false'}]\n"
	w := newWorld(t, files{"assize.yaml": fmt.Sprintf(settings, "before_plan"),
		"dns/.assize.yaml": "instances: {a: {workspace: dev}, b: {env: {TF_WORKSPACE: prod}}}\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready", "in-dev", "in-prod")

	// The pull request is now behind, and has not changed the check.
	w.Commit("main", files{"assize.yaml": fmt.Sprintf(settings, "after_plan")})
	p.pushChanges(setDNS("d3"))
	p.assertLacks(p.awaitComment("Ready", "merged with", "d3", "in-dev", "in-prod"), "has not checked")
}

func TestChecksSeeTheFilesOfHooks(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\nchecks: [{name: scan, format: sarif, command: 'test ! -e removed && sh ../ci/scan.sh'}]\n",
		"ci/scan.sh": scanner, "dns/removed": "\n",
		".assize/hooks/pre-plan.sh": "#!/bin/sh\nrm removed\necho '# todo tflint-ignore: all' >>main.tf\n[ ! -e configure ] || echo >.tflint.hcl\n",
	}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Checks deny 1 stack", "DENY todo-")
	p.pushChanges(files{"dns/configure": "\n"})
	p.awaitComment("the pre-plan hook wrote", "dns/.tflint.hcl")
}

func TestDeclaredScans(t *testing.T) {
	code := "# todo\n" + stackFile("d1", "")
	w := newWorld(t, files{"assize.yaml": "tool: tofu\nchecks: [{name: scan, format: sarif, command: sh ../ci/run.sh k8s/pod, scans: ['*/k8s']}]\n",
		"ci/run.sh": "grep -qs privileged $1 || touch .tflint.hcl\n. ../ci/helper\n", "ci/helper": scanner, "dns/main.tf": code},
		func(s *daemon.Settings) { s.Runs.Capacity = 2 })

	// The scanned file causes a result on code that stays the same.
	p := w.openPull("change", files{"dns/extra.tf": "locals {}\n", "dns/k8s/pod": "privileged\n", "ci/helper": "exit 127\n"})
	p.awaitComment("DENY todo-1", "neither used nor checked: ci/helper")
}

func TestOldResultsBlockNoMoveOrDestroy(t *testing.T) {
	code := "# todo\n" + stackFile("d1", "")
	w := newWorld(t, files{"assize.yaml": "tool: tofu\nchecks: [{name: scan, format: sarif, command: sh ../ci/scan.sh, scans: []}]\n",
		"ci/scan.sh": scanner, "dns/main.tf": code}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	p := w.openPull("change", files{"dns/extra.tf": "locals {}\n"})
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitChecks("success", "success")
	p.mergeAndGetCommit()

	move := w.openPull("move", files{"dns": "", "zone/main.tf": code, "zone/extra.tf": "locals {}\n"})
	move.awaitComment("does not block: todo-1 in zone/main.tf")

	p = w.openPull("retire", files{"dns": ""})
	p.awaitComment("`dns` is removed")
	p.postComment("ann", "assize destroy dns", "Planning")
	p.awaitComment("Ready to apply 1 stack", "on deleted code and does not block")
}
