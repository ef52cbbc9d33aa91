//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/worker/executor/daytona/daytonatest"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

func TestDaytonaExecutor(t *testing.T) {
	t.Parallel()
	s, fake := newExecutorServer(t), daytonatest.Start(t, installedPath(t, "../.bin"))
	s.setenv("ASSIZE_EXECUTOR=daytona", "ASSIZE_DAYTONA_REGION=us", "ASSIZE_DAYTONA_URL="+fake.URL, "ASSIZE_DAYTONA_API_KEY="+fake.Key, hostVariable+"=on")
	s.restart()

	s.run(*assize, "stack", "create", "canary")
	s.run(*assize, "stack", "set", "canary", "--execution-mode", "remote")
	if out := s.run(*assize, "server", "canary", "canary", "--region", "daytona/us"); !strings.Contains(out, `"daytona_empty": true`) {
		t.Errorf("the canary did not ask Daytona:\n%s", out)
	}

	// Only the first run with a provider has a sandbox that extracts its schema.
	for _, want := range []int{4, 3} {
		r := s.target.Start(t, `resource "null_resource" "a" {}`)
		r.Ends("applied")
		if len(r.Attempts()) != want || strings.Contains(r.Log("plan")+r.Log("apply"), "provider host") {
			t.Errorf("want %d attempts with the provider host, got %+v:\n%s", want, r.Attempts(), r.Log("plan"))
		}
	}

	s.target.ShortenTimeout = func(*testing.T) { s.restart("--run-timeout", "3s") }
	s.target.LoseCreate = func(*testing.T) func() bool {
		var lost atomic.Bool
		fake.Inject("createSandbox", func(w http.ResponseWriter, apply func()) {
			lost.Store(true)
			daytonatest.LoseResponse(w, apply)
		})
		return lost.Load
	}
	s.target.Kill = func(t *testing.T, a v1.Attempt) {
		if status, _ := s.request("GET", "https://"+s.host+"/runner/executable/"+a.ID+"/digest", "", ""); status != http.StatusNotFound {
			t.Errorf("a download after the runner's start got %d, want 404", status)
		}
		fake.Each(func(box *daytonatest.Sandbox) {
			if box.ID == a.Sandbox {
				box.Kill()
			}
		})
	}
	s.target.Leftovers = func(*testing.T) (names []string) {
		fake.Each(func(box *daytonatest.Sandbox) { names = append(names, box.Name) })
		return names
	}
	executortest.Contract(t, s.target)
	if strings.Contains(fmt.Sprint(fake.Traffic()), fake.Key) {
		t.Error("the API key was sent outside the Authorization header")
	}
}
