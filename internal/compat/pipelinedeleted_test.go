//go:build integration

package compat

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestDeletedStacks covers the deleted stacks in CI's record, the plan file of a destroy, and the code that keeps a
// stack's resources.
func TestDeletedStacks(t *testing.T) {
	eachRelease(t, recordDeleted, verifyDeleted, firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease)
}

// findCode returns the accept code that a job's log has after a prefix.
func findCode(t *testing.T, log, prefix string) string {
	t.Helper()
	match := regexp.MustCompile(prefix + `((keep-)?[0-9a-f]{8,})`).FindStringSubmatch(log)
	if match == nil {
		t.Fatalf("no code after %q in:\n%s", prefix, log)
	}
	return match[1]
}

// proxiedBackend is for a stack that CI destroys, which cannot have a relative path to a local state. A plan is bound
// to its state's address, so the test's port is only in that of the proxy.
const proxiedBackend = "terraform {\n  backend \"http\" { address = \"http://states.test/dns\" }\n}\n"

// serveProxiedState keeps the state of [proxiedBackend] in the file dns.tfstate.
func (s pipelineSession) serveProxiedState() {
	file := filepath.Join(s.dir, "dns.tfstate")
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.ServeFile(w, r, file)
			return
		}
		state, err := io.ReadAll(r.Body)
		if err == nil {
			err = os.WriteFile(file, state, 0o644)
		}
		if err != nil {
			s.t.Error(err)
		}
	}))
	s.t.Cleanup(proxy.Close)
	s.setenv("HTTP_PROXY=" + proxy.URL)
}

// recordDeleted leaves two deleted stacks with resources: dns, whose destroy is planned, and net.
func recordDeleted(t *testing.T, release string) {
	s := newPipelineSession(t)
	s.createOrigin()
	s.serveProxiedState()
	s.writeFile("origin/dns/main.tf", proxiedBackend+resourceWith("destroyed"))
	s.commitInputs(map[string]string{"app": "one", "net": "kept"})
	s.runJob(0, "plan", "main", "applied")
	s.runJob(0, "apply", "main", "applied")

	s.git("rm", "-r", "dns", "net")
	s.git("commit", "-m", "Delete two stacks")
	s.runJob(0, "plan", "main", "deleted")
	code := 0
	if filepath.Base(release) == sixthRelease { // its apply job fails while a deleted stack has resources
		code = 1
	}
	_, log := s.runLoggedJob(code, "apply", "main", "deleted")
	s.writeFile("keep-code", findCode(t, log, "net is deleted.*? accept set to "))

	_, log = s.runLoggedJob(3, "plan", "main", "destroy", "--stacks", "dns")
	s.runJob(0, "plan", "main", "destroy", "--stacks", "dns", "--accept", findCode(t, log, "ASSIZE_ACCEPT="))
	s.packDirectory(filepath.Join(release, "deleted.zip"))
}

func verifyDeleted(t *testing.T, release string) {
	s := newPipelineSession(t)
	s.unpackDirectory(filepath.Join(release, "deleted.zip"))
	s.serveProxiedState()

	s.runJob(0, "apply", "main", "destroy")
	if state := s.readFile("dns.tfstate"); strings.Contains(state, "terraform_data") {
		t.Errorf("the released plan has not destroyed dns:\n%s", state)
	}

	// Only the record knows of net.
	s.runJob(0, "plan", "main", "left")
	if _, log := s.runLoggedJob(0, "apply", "main", "left"); !strings.Contains(log, "net is deleted") {
		t.Errorf("the job does not warn of net:\n%s", log)
	}
	s.runJob(0, "plan", "main", "kept", "--accept", s.readFile("keep-code"))
	s.runJob(0, "apply", "main", "kept")
	s.expectFile("net.tfstate", `"kept"`)
}
