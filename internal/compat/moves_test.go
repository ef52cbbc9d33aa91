//go:build integration

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLocalMove finishes a move that stopped in a checkout while its object was in both states.
func TestLocalMove(t *testing.T) {
	eachRelease(t, recordMove, verifyMove, firstRelease, secondRelease, thirdRelease)
}

const movedEntry = "moved: [{stack: source, from: terraform_data.r}]\n"

// interruptMove fails once the destination has the object. As a pre-plan hook, it precedes the removal from the source.
const interruptMove = `[ -z "$INTERRUPT" ] || ! grep -qs moving ../destination/terraform.tfstate`

func (s *session) writeScript(name, command string) {
	s.writeFile(name, "#!/bin/sh\n"+command+"\n")
	must(s.t, os.Chmod(filepath.Join(s.dir, name), 0o755))
}

func recordMove(t *testing.T, release string) {
	s := newSession(t)
	s.wrapTool()
	s.writeFile("assize.yaml", "tool: tofu\n")
	s.writeScript(".assize/hooks/pre-plan.sh", interruptMove)
	s.writeStack("source", "moving")
	s.runAssize("plan --all")
	s.runAssize("apply")

	s.writeFile("source/main.tf", localBackend)
	s.writeStack("destination", "moving")
	s.writeFile("destination/.assize.yaml", movedEntry+"after: [source]\n")
	s.runAssize("plan --all")
	s.setenv("INTERRUPT=1")
	s.exec(1, binary, "apply")
	s.packDirectory(filepath.Join(release, "move.zip"))
}

func verifyMove(t *testing.T, release string) {
	for name, lines := range map[string][]string{"applied again": {"apply"}, "planned again": {"plan --all", "apply"}} {
		t.Run(name, func(t *testing.T) {
			s := newSession(t)
			s.wrapTool()
			s.unpackDirectory(filepath.Join(release, "move.zip"))
			id := firstID(t, s.readFile("source/terraform.tfstate"))
			s.expectFile("destination/terraform.tfstate", id)

			for _, line := range lines {
				s.runAssize(line)
			}
			s.expectFile("destination/terraform.tfstate", id)
			if strings.Contains(s.readFile("source/terraform.tfstate"), id) {
				t.Error("the source still has the moved object")
			}
			s.runAssize("plan --all --detailed-exitcode")
		})
	}
}
