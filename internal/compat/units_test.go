//go:build integration && e2e

package compat

import (
	"os"
	"path/filepath"
	"testing"
)

// TestUnitPlans applies the plans that a release saved for Terragrunt units.
func TestUnitPlans(t *testing.T) {
	eachRelease(t, recordUnits, verifyUnits, firstRelease, secondRelease)
}

// terragruntWrapper is the [toolWrapper] of Terragrunt. Its text must not change either.
const terragruntWrapper = `#!/bin/sh
exec "${0%/*}/pinned-terragrunt" "$@"
`

// unitRoot keeps each state in its unit's directory. An absolute path would tie the plans to one machine.
const unitRoot = `terraform { source = "../module" }
generate "backend" {
  path      = "backend.tf"
  if_exists = "overwrite"
  contents  = "terraform {\n  backend \"local\" { path = \"../../../unit.tfstate\" }\n}\n"
}
`

func newUnitSession(t *testing.T) *session {
	s, dir := newSession(t), t.TempDir()
	s.wrapTool()

	must(t, os.WriteFile(filepath.Join(dir, "terragrunt"), []byte(terragruntWrapper), 0o755))
	must(t, os.Symlink(absPath(t, "../../.bin/e2e/terragrunt-1.0"), filepath.Join(dir, "pinned-terragrunt")))
	s.setenv("ASSIZE_TERRAGRUNT_BIN=" + filepath.Join(dir, "terragrunt"))
	return s
}

// recordUnits leaves a rollout with a plan of net, and a preview of its dependent app.
func recordUnits(t *testing.T, release string) {
	const include = "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\n"
	s := newUnitSession(t)
	s.writeFile("assize.yaml", "tool: tofu\nterragrunt: {enabled: true}\n")
	s.writeFile("root.hcl", unitRoot)
	s.writeFile("module/main.tf", "variable \"text\" {}\noutput \"value\" { value = var.text }\n"+resourceWith("unit-${var.text}"))
	s.writeFile("net/terragrunt.hcl", include+`inputs = { text = get_env("TEXT", "one") }`)
	s.writeFile("app/terragrunt.hcl", include+`dependency "net" { config_path = "../net" }
inputs = { text = "app-${dependency.net.outputs.value}" }`)
	s.runAssize("plan --all")

	// The cache is named after the unit's absolute path.
	for _, unit := range []string{"net", "app"} {
		must(t, os.RemoveAll(filepath.Join(s.dir, unit, ".terragrunt-cache")))
	}
	rolloutValues(s, ".").save(t, filepath.Join(release, "units.txt"))
	s.packDirectory(filepath.Join(release, "units.zip"))
}

func verifyUnits(t *testing.T, release string) {
	s := newUnitSession(t)
	s.unpackDirectory(filepath.Join(release, "units.zip"))
	rolloutValues(s, ".").verify(t, filepath.Join(release, "units.txt"))
	if refusesPlans(release) {
		s.expectOutput(3, "apply", "earlier release")
		return
	}
	planned := objectAt(decodeAll(t, s.readFile("net/.assize/plan.warrant.json"))[0])["run"].(string)

	// The released warrant still binds the unit's inputs.
	s.setenv("TEXT=changed")
	s.expectOutput(3, "apply -C net", "changed")
	s.setenv("TEXT=one")

	s.expectOutput(0, "apply", "2 applied")
	s.expectOutput(0, "log -C net --json", planned)
	s.expectFile("net/unit.tfstate", `"unit-one"`)
	s.expectFile("app/unit.tfstate", `"unit-app-one"`)
}
