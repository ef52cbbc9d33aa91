//go:build integration

package compat

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const policyText = `package main

deny contains "bad input" if input.resource_changes[_].change.after.input == "bad"
`

func (s *session) writeStack(dir, input string) {
	s.writeFile(dir+"/main.tf", fmt.Sprintf("terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"r\" { input = %q }\n", input))
}

// writeRepository writes two stacks, b depending on a, under a soft-mandatory policy bundle.
func (s *session) writeRepository() {
	s.writeFile("rego/p.rego", policyText)
	s.runAssize("policy build rego -o bundle.tar.gz")
	s.writeFile("assize.yaml", "tool: tofu\npolicies:\n  - {path: bundle.tar.gz, enforcement: soft_mandatory}\n")
	s.writeFile("b/.assize.yaml", "depends_on: [a]\n")
	s.writeStack("a", "one")
	s.writeStack("b", "one")
}

func (s *session) exportPlan(stack string) {
	plan, _ := s.exec(0, absPath(s.t, "../../.bin/tofu"), "-chdir="+stack, "show", "-json", ".assize/plan.tfplan")
	s.writeFile(stack+".json", plan)
}

// TestCheckoutData covers warrants, overrides, the rollout record, the local log and a policy bundle.
func TestCheckoutData(t *testing.T) { eachRelease(t, recordCheckout, verifyCheckout) }

// recordCheckout leaves one applied rollout, and a pending one in which b has an override.
func recordCheckout(t *testing.T, release string) {
	s := newSession(t)
	s.writeRepository()
	s.runAssize("plan --all")
	s.runAssize("apply --actor tester --reason first")
	s.writeStack("a", "two")
	s.writeStack("b", "bad")
	s.expectOutput(5, "plan --all", "bad input")
	s.runAssize("override b --justification released -o " + filepath.Join(s.dir, "override.json"))
	s.runAssize("override b --justification released")
	s.exportPlan("a")
	s.exportPlan("b")
	checkoutValues(s).save(t, filepath.Join(release, "checkout.txt"))
	s.packDirectory(filepath.Join(release, "checkout.zip"))
}

func checkoutValues(s *session) facts {
	f := facts{}
	for _, line := range []string{"status --format json", "log -C a --json", "policy inspect bundle.tar.gz --format json"} {
		f.addValues(s.t, line, s.runAssize(line))
	}
	// The evaluator describes the running binary, not the bundle.
	maps.DeleteFunc(f, func(fact string, _ bool) bool { return strings.Contains(fact, ".evaluator = ") })
	return f
}

func verifyCheckout(t *testing.T, release string) {
	s := newSession(t)
	s.unpackDirectory(filepath.Join(release, "checkout.zip"))
	checkoutValues(s).verify(t, filepath.Join(release, "checkout.txt"))
	log := s.runAssize("log -C a --json")
	s.runAssize("policy check a.json --policy bundle.tar.gz")
	s.expectOutput(1, "policy check b.json --policy bundle.tar.gz", "bad input")
	s.expectOutput(0, "show --show a/.assize/plan.tfplan", "terraform_data.r")
	s.expectOutput(0, "override b --justification upgraded -o upgraded.json", "bundle.tar.gz")

	// These warrants do not bind every input, so they open but cannot be applied. TestSavedPlans applies later ones.
	if refusesPlans(release) {
		s.expectOutput(3, "apply -C a", "assize plan")
		s.expectOutput(3, "apply", "assize plan")
		if strings.Contains(s.readFile("a/terraform.tfstate"), `"two"`) {
			t.Fatal("a refused plan changed the state")
		}
	}

	s.expectOutput(5, "plan --all", "bad input")
	s.runAssize("apply a")
	// The released override is read and its checksum verified, but it is for another plan.
	s.expectOutput(5, "apply -C b --override ../override.json", "another plan")
	s.writeFile("edited.json", strings.Replace(s.readFile("override.json"), "released", "edited", 1))
	s.expectOutput(5, "apply -C b --override ../edited.json", "damaged")
	s.runAssize("override b --justification replanned")
	s.runAssize("apply b")
	if !strings.Contains(s.readFile("a/terraform.tfstate"), `"two"`) || !strings.Contains(s.readFile("b/terraform.tfstate"), `"bad"`) {
		t.Error("the new plans were not applied")
	}
	if added, ok := strings.CutPrefix(s.runAssize("log -C a --json"), log); !ok || added == "" {
		t.Error("the local log does not continue the released one")
	}
}

// TestOutput covers the exit codes and JSON fields of local commands, and the variables that hooks receive.
func TestOutput(t *testing.T) {
	verifySurface(t, "output.txt", func(s *session, f facts) {
		observe := func(code int, line string) {
			out, _ := s.exec(code, binary, strings.Fields(line)...)
			f.addFields(s.t, line, out)
		}
		s.writeRepository()
		s.writeFile(".assize/hooks/post-plan.sh", "#!/bin/sh\nenv | grep -o '^ASSIZE_[A-Z_]*' >../hook.env\n")
		must(s.t, os.Chmod(filepath.Join(s.dir, ".assize/hooks/post-plan.sh"), 0o755))
		s.exec(0, "sh", "-c", "git init -qb main && git add . && git -c user.name=tester -c user.email=tester@example.com commit -qm first")
		s.writeStack("a", "two")
		observe(0, "stacks --format json")
		observe(0, "graph --format json")
		observe(0, "config b --format json")
		observe(2, "affected --base main --detailed-exitcode --format json")
		observe(2, "plan --all --detailed-exitcode --json")
		observe(2, "status --detailed-exitcode --format json")
		observe(0, "apply --json")
		s.writeStack("a", "three")
		s.writeStack("b", "bad")
		observe(2, "drift --json")
		observe(0, "plan -C a --json")
		s.expectOutput(5, "plan -C b", "bad input")
		s.exportPlan("a")
		s.exportPlan("b")
		observe(0, "apply -C a --json")
		observe(0, "log -C a --json")
		observe(0, "state query resources a")
		observe(0, "policy input a.json")
		observe(1, "policy check b.json --rego rego --format json")
		observe(0, "policy replay a.json b.json --candidate rego --policy rego --format json")
		observe(2, "diff a.json b.json --detailed-exitcode --format json")
		for name := range strings.Lines(s.readFile("hook.env")) {
			f.add("hook variable %s", name)
		}
		observe(0, "destroy --all --yes --json")
	})
}
