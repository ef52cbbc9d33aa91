//go:build e2e

package e2e

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
)

var recordPlanted = flag.String("record-planted", "", "make TestPlantedSecrets record the bare tool's plans in this file, and test nothing")

// recordPlantedPlans takes the repository through its history with the bare tool, for the fast test of package runner.
func recordPlantedPlans(t *testing.T, file string) {
	c := newPlantedCheckout(t)
	tool := func(stack string, args ...string) string {
		return c.run(tofu.path, append([]string{"-chdir=" + stack}, args...)...)
	}
	var recordings []secrettest.Recording
	secrets := map[string][]string{}
	state := ""
	for _, a := range plantedActions {
		a.repository.keeps = false // a replay does not have the code before the change
		c.commit(a.repository)
		for _, stack := range []string{"db", "relay"} {
			tool(stack, "init")
			tool(stack, "apply", "-auto-approve")
		}
		c.run(*assize, "plan", "spec") // the tool cannot read CUE
		c.run(*assize, "apply", "spec")
		tool("app", "init")
		if a.drifts {
			tool("app", "apply", "-auto-approve")
			c.deleteFile()
			state = c.state("app")
		}

		r := secrettest.Recording{Action: a.name, Files: map[string]string{}, State: state}
		saved := filepath.Join(t.TempDir(), "plan")
		r.Text = strings.ReplaceAll(tool("app", "plan", "-no-color", "-out="+saved), saved, "plan")
		r.Plan = tool("app", "show", "-json", saved)
		if out, err := c.newCommand(t.Context(), tofu.path, "-chdir=app", "apply", saved).CombinedOutput(); (err != nil) != a.repository.failsToApply() {
			t.Fatalf("%s: %v\n%s", a.name, err, out)
		}
		state = c.state("app")

		notePlanted(t, secrets, a.repository.generation, c.state("db"), state)
		r.Secrets = maps.Clone(secrets)
		for _, name := range []string{"main.tf", "copies.tf.json", "secrets.auto.tfvars.json"} {
			r.Files[name] = a.repository.files()["app/"+name]
		}
		for _, cell := range plantedCells() {
			switch cell.source {
			case "upstream", "shared", "compiled":
				r.Sensitive = append(r.Sensitive, cell.name())
			case "relayed":
				r.Passed = append(r.Passed, cell.relayedName())
			}
			if a.harmless != nil {
				r.Harmless = append(r.Harmless, a.harmless(cell))
			}
		}
		recordings = append(recordings, r)
	}
	data, err := secrettest.EncodeRecordings(recordings)
	c.check(err)
	c.check(os.WriteFile(file, data, 0o644))
}
