//go:build integration

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestSavedPlans applies local plans that a release saved, with variables from every source.
func TestSavedPlans(t *testing.T) { eachRelease(t, recordPlans, verifyPlans, firstRelease) }

const variablesStack = `terraform {
  backend "local" {}
}
variable "environment" {}
variable "tfvars" {}
variable "automatic" {}
variable "settings" {}
variable "file" { default = "none" }
variable "flag" { default = "none" }
module "label" {
  source = "../label"
  parts  = [var.environment, var.tfvars, var.automatic, var.settings, var.file, var.flag, file("name.txt")]
}
resource "terraform_data" "r" { input = module.label.text }
`

func newPlanSession(t *testing.T) *session {
	s := newSession(t)
	s.wrapTool()
	s.setenv("TF_VAR_environment=e", "TF_VAR_undeclared=u")
	return s
}

// recordPlans leaves a rollout of the stacks first and second, and a separate plan of the stack flags.
func recordPlans(t *testing.T, release string) {
	s := newPlanSession(t)
	s.writeFile("rego/p.rego", policyText)
	s.writeFile("assize.yaml", "tool: tofu\nvar_files: [settings.tfvars]\npolicies:\n  - path: rego\n")
	s.writeFile("label/main.tf", "variable \"parts\" {}\noutput \"text\" { value = join(\"-\", var.parts) }\n")
	s.writeFile("second/.assize.yaml", "depends_on: [first]\n")
	for _, stack := range []string{"first", "second", "flags"} {
		s.writeFile(stack+"/main.tf", variablesStack)
		s.writeFile(stack+"/name.txt", stack)
		s.writeFile(stack+"/terraform.tfvars", `tfvars = "t"`)
		s.writeFile(stack+"/more.auto.tfvars", `automatic = "a"`)
		s.writeFile(stack+"/settings.tfvars", `settings = "s"`)
	}
	s.writeFile("flags/named.tfvars", `file = "f"`)
	s.runAssize("plan -C flags --var-file named.tfvars --var flag=old")
	s.runAssize("apply -C flags")
	s.runAssize("plan -C flags --var-file named.tfvars --var flag=v")
	s.runAssize("plan first second")
	s.packDirectory(filepath.Join(release, "plans.zip"))
}

func verifyPlans(t *testing.T, release string) {
	s := newPlanSession(t)
	s.unpackDirectory(filepath.Join(release, "plans.zip"))

	if refusesPlans(release) {
		s.expectOutput(3, "apply -C flags", "earlier release")
		s.expectOutput(3, "apply", "earlier release")
		s.expectFile("flags/terraform.tfstate", `"e-t-a-s-f-old-flags"`)
		return
	}

	// The released warrant still binds its inputs.
	s.setenv("TF_VAR_environment=changed")
	s.expectOutput(3, "apply -C flags", "variable")
	s.setenv("TF_VAR_environment=e")
	for name, changed := range map[string]string{"flags/named.tfvars": `file = "changed"`, "flags/name.txt": "changed"} {
		released := s.readFile(name)
		s.writeFile(name, changed)
		s.expectOutput(3, "apply -C flags", "changed")
		s.writeFile(name, released)
	}

	s.runAssize("apply -C flags")
	s.expectOutput(0, "apply", "2 applied")
	for stack, want := range map[string]string{"flags": "e-t-a-s-f-v-flags", "first": "e-t-a-s-none-none-first", "second": "e-t-a-s-none-none-second"} {
		if state := s.readFile(stack + "/terraform.tfstate"); !strings.Contains(state, `"`+want+`"`) {
			t.Errorf("the state of %s lacks %q:\n%s", stack, want, state)
		}
		if _, err := os.Stat(filepath.Join(s.dir, stack, ".assize/plan.warrant.json")); err == nil {
			t.Errorf("the plan of %s can be applied again", stack)
		}
	}
}
