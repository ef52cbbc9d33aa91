//go:build integration

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestUnsavedState restores a state that a release's apply job has kept on origin.
func TestUnsavedState(t *testing.T) {
	eachRelease(t, recordUnsaved, verifyUnsaved, firstRelease, secondRelease, thirdRelease, fourthRelease)
}

// losingResource leaves the file that the tool does when its backend is gone.
const losingResource = `resource "terraform_data" "losing" {
  provisioner "local-exec" { command = "mv ../../unsaved.tfstate errored.tfstate; exit 1" }
}
`

func recordUnsaved(t *testing.T, release string) {
	s := newPipelineSession(t)
	s.createOrigin()
	s.commitInputs(map[string]string{"app": "saved"})
	s.runJob(0, "plan", "main", "applied")
	s.runJob(0, "apply", "main", "applied")

	newer := regexp.MustCompile(`"serial": ?\d+`).ReplaceAllString(s.readFile("app.tfstate"), `"serial": 99`)
	s.writeFile("unsaved.tfstate", strings.ReplaceAll(newer, `"saved"`, `"unsaved"`))
	s.commitStacks(map[string]string{"app": resourceWith("saved") + losingResource})
	s.runJob(0, "plan", "main", "failed")
	s.runJob(1, "apply", "main", "failed")

	for _, pipeline := range []string{"applied", "failed"} { // the second has a copy of the state
		must(t, os.RemoveAll(filepath.Join(s.dir, pipeline)))
	}
	s.packDirectory(filepath.Join(release, "unsaved.zip"))
}

func verifyUnsaved(t *testing.T, release string) {
	s := newPipelineSession(t)
	s.unpackDirectory(filepath.Join(release, "unsaved.zip"))
	s.runJob(3, "plan", "main", "held")

	s.runJob(0, "recover", "main", "recovered", "app")
	s.expectFile("app.tfstate", `"unsaved"`)
	if refs := s.git("for-each-ref", "refs/assize/unsaved"); refs != "" {
		t.Errorf("the restored state is still on origin: %s", refs)
	}
	s.runJob(0, "plan", "main", "next")
}
