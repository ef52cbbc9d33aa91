package pullrequest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

func TestRolloutCommands(t *testing.T) {
	w := newWorld(t, nil)
	assize := func(args string, want ...string) {
		t.Helper()
		cmd := exec.Command(os.Args[0], strings.Fields("rollout "+args)...)
		cmd.Env = []string{"ASSIZE_SERVER_URL=" + w.server.URL, "ASSIZE_API_KEY=" + w.server.Token, "ASSIZE_CA=" + w.server.CA}
		if out, err := cmd.CombinedOutput(); !containsAll(string(out), want) || (err != nil) != (want[0] == "error") {
			t.Errorf("%s: %v, want %q:\n%s", args, err, want, out)
		}
	}
	p := w.open("change", setDNS("d2"))
	p.shows("Ready")
	first := p.rollout()
	assize("list acme/infra --status planned", first.ID, "acme/infra#1")
	assize("list --status done", "error", "superseded")
	assize("show acme/infra#2", "error", "has no rollout")
	assize("check acme/infra#1 dns --name apply --status pass", "error", "invalid check name")
	assize("check acme/infra#1 typo --name cost --status pass", "error", "has no stack")
	assize("check acme/infra#1 dns --name cost --status fail", "recorded")
	p.shows("not ready")
	assize("show "+first.URL, "check cost failed for dns", "1 to update", first.Stacks[0].Run)
	assize("unlock acme/infra#1 dns", "queued")
	p.replied("Unlocked")

	w.ok(w.send(v1.SetLaunchControls{LaunchControls: v1.LaunchControls{PauseRuns: true, Reason: "freeze"}}))
	assize("rerun "+first.ID, "queued")
	p.shows("Planning 1 stack", "freeze")
	assize("rerun "+first.ID, "error", "no longer the latest")
	assize("drift acme/infra", "queued")
}
