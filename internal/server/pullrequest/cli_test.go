//go:build integration

package pullrequest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

func TestRolloutCommands(t *testing.T) {
	w := newWorld(t, nil)
	assize := func(args string, want ...string) {
		t.Helper()
		cmd := exec.Command(os.Args[0], strings.Fields(args)...)
		cmd.Env = []string{"ASSIZE_SERVER_URL=" + w.server.URL, "ASSIZE_API_KEY=" + w.server.Token, "ASSIZE_CA=" + w.server.CA}
		if out, err := cmd.CombinedOutput(); !containsAll(string(out), want) || (err != nil) != (want[0] == "error") {
			t.Errorf("%s: %v, want %q:\n%s", args, err, want, out)
		}
	}
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready")
	first := p.latestRollout()
	assize("rollout list acme/infra --status planned", first.ID, "acme/infra#1")
	assize("rollout list --status done", "error", "superseded")
	assize("rollout show acme/infra#2", "error", "has no rollout")
	assize("rollout check acme/infra#1 dns --name apply --status pass", "error", "invalid check name")
	assize("rollout check acme/infra#1 typo --name cost --status pass", "error", "has no stack")
	details := filepath.Join(t.TempDir(), "cost.txt")
	check := "rollout check acme/infra#1 dns --name cost --status fail --details-file " + details
	assize(check, "error", "cost.txt")
	w.must(os.WriteFile(details, []byte("\ufeff\x1b[1mTotal\x1b[0m\r\n@everyone $900\r\n"+strings.Repeat("é", 20_000)), 0o600))
	assize(check, "recorded")
	p.awaitCheck("assize/cost", forge.Failure, "    Total\n    @everyone $900\n")
	p.awaitComment("not ready")
	assize("rollout show "+first.URL, "check cost failed for dns", "1 to update", first.Stacks[0].Run)
	assize("rollout unlock acme/infra#1 dns", "queued")
	p.expectReply("Unlocked")
	mustCall[v1.Lock](w, v1.TakeLock{Stack: first.Stacks[0].Stack})
	assize("unlock dns --repository acme/infra", "error", "no pull request")
	assize("unlock dns typo --repository acme/infra --force-state", "error", "typo")
	assize("unlock dns --repository acme/infra --force-state", "Broke 1 state lock")
	assize("unlock dns --repository acme/infra --force-state", "Broke 0 state locks", "force-unlock")

	w.must(w.sendRequest(v1.SetLaunchControls{LaunchControls: v1.LaunchControls{PauseRuns: true, Reason: "freeze"}}))
	assize("rollout rerun "+first.ID, "queued")
	p.awaitComment("Waiting for the server's operator", "freeze")
	assize("rollout rerun "+first.ID, "error", "no longer the latest")
	assize("rollout drift acme/infra", "queued")

	state := filepath.Join(t.TempDir(), "terraform.tfstate")
	w.must(os.WriteFile(state, []byte(`{"version": 4, "serial": 1, "lineage": "l"}`), 0o600))
	assize("state import acme/other//net "+state, "error", "connect its repository")
	assize("state import typo "+state, "not a stack of a connected repository: typo")
	assize("stack create net", "net")
	assize("state import net "+state, "not a stack of a connected repository: net")
	assize("state import acme/infra//net "+state, "infra-net", "imported")
}
