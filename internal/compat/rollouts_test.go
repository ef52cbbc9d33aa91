//go:build integration

package compat

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestLocalRollouts finishes a half-applied rollout and a pending destroy, each in its own repository.
func TestLocalRollouts(t *testing.T) {
	eachRelease(t, recordRollouts, verifyRollouts, firstRelease, secondRelease)
}

// countedCheck adds a line to the file checked each time it runs.
const countedCheck = `checks:
  - {name: count, command: 'cd "$ASSIZE_ROOT" && cd .. && echo ran >>checked', stacks: [dns]}
`

func recordRollouts(t *testing.T, release string) {
	s := newSession(t)
	s.wrapTool()
	for _, root := range []string{"half", "destroy"} {
		s.writeFile(root+"/net/main.tf", upstreamStack("one"))
		s.writeFile(root+"/app/main.tf", readerStack)
	}

	s.writeFile("half/assize.yaml", "tool: tofu\n"+countedCheck)
	s.writeStack("half/dns", "one")
	s.runAssize("plan -C half --all")
	s.runAssize("apply -C half net")

	s.writeFile("destroy/assize.yaml", "tool: tofu\n")
	s.runAssize("plan -C destroy --all")
	s.runAssize("apply -C destroy")
	s.runAssize("plan -C destroy --all --destroy")

	rolloutValues(s, "half", "destroy").save(t, filepath.Join(release, "rollouts.txt"))
	s.packDirectory(filepath.Join(release, "rollouts.zip"))
}

func rolloutValues(s *session, roots ...string) facts {
	f := facts{}
	for _, root := range roots {
		f.addValues(s.t, root, s.runAssize("status --format json -C "+root))
	}
	return f
}

func verifyRollouts(t *testing.T, release string) {
	s := newSession(t)
	s.wrapTool()
	s.unpackDirectory(filepath.Join(release, "rollouts.zip"))
	rolloutValues(s, "half", "destroy").verify(t, filepath.Join(release, "rollouts.txt"))

	log := s.runAssize("log -C half/net --json")
	if refusesPlans(release) {
		s.expectOutput(3, "apply -C half", "earlier release")
		s.expectOutput(3, "apply -C destroy", "--destroy")
		s.runAssize("plan -C half --all")
		s.runAssize("plan -C destroy --all --destroy")
	}
	checked := s.readFile("checked")
	s.runAssize("apply -C half")
	s.expectFile("half/app/terraform.tfstate", `"app-one"`)
	s.expectFile("half/dns/terraform.tfstate", `"one"`)
	if s.runAssize("log -C half/net --json") != log {
		t.Error("the applied stack was applied again")
	}
	if s.readFile("checked") != checked {
		t.Error("the check's saved result was not used")
	}

	s.expectOutput(3, "apply -C destroy net", "app")
	s.runAssize("apply -C destroy")
	for _, stack := range []string{"net", "app"} {
		if state := s.readFile("destroy/" + stack + "/terraform.tfstate"); strings.Contains(state, "terraform_data") {
			t.Errorf("%s was not destroyed:\n%s", stack, state)
		}
	}
}
