//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
)

// A plantedPath takes the repository through its history in one way, and collects everything that a person can read.
type plantedPath interface {
	// perform plans and applies an action.
	perform(a plantedAction) []plantedOutput
	// state returns the state of a stack, or "".
	state(stack string) string
}

type plantedOutput struct {
	name, text string
	whole      bool // the output shows every changed value of app
}

// TestPlantedSecrets crosses the sources, formats and actions of secrets with every output. It knows nothing of how
// masking works, so -assize can name an earlier release.
func TestPlantedSecrets(t *testing.T) {
	if *recordPlanted != "" {
		recordPlantedPlans(t, *recordPlanted)
		return
	}
	forEachPlantedPath(t, checkPlanted)
}

func forEachPlantedPath(t *testing.T, check func(*testing.T, plantedPath)) {
	paths := map[string]func(*testing.T) plantedPath{"laptop": newPlantedLaptop, "ci": newPlantedCI, "server": newPlantedServer}
	for name, open := range paths {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check(t, open(t))
		})
	}
}

func checkPlanted(t *testing.T, path plantedPath) {
	secrets := map[string][]string{}
	leaked := map[string]bool{} // by cell, action and output
	hidden := map[string]bool{}
	var harmless int
	var faults []string // reported last, because the helpers stop waiting once the test has failed
	for _, a := range plantedActions {
		outputs := path.perform(a)
		notePlanted(t, secrets, a.repository.generation, path.state("db"), path.state("app"))
		for _, o := range outputs {
			var leaks, masks []string
			for _, c := range plantedCells() {
				combination := c.name() + " " + a.name + " " + o.name
				if secrettest.Shows(o.text, secrets[c.name()]) {
					leaked[combination] = true
					leaks = append(leaks, c.name())
				} else if !leaked[combination] {
					leaked[combination] = false
				}
				if o.whole && a.harmless != nil {
					harmless++
					if !strings.Contains(o.text, a.harmless(c)) {
						hidden[combination] = true
						masks = append(masks, c.name())
					}
				}
			}
			if len(leaks) > 0 {
				faults = append(faults, fmt.Sprintf("%s: %s shows the secrets of %q", a.name, o.name, leaks))
			}
			if len(masks) > 0 {
				faults = append(faults, fmt.Sprintf("%s: %s hides the harmless values of %q", a.name, o.name, masks))
			}
			if len(leaks)+len(masks) > 0 {
				keepOutput(t, a.name+" "+o.name, o.text)
			}
		}
	}
	for _, fault := range faults {
		t.Error(fault)
	}
	total := len(leaked)
	maps.DeleteFunc(leaked, func(_ string, leaks bool) bool { return !leaks })
	t.Logf("%d of %d combinations leak; %d of %d harmless values are hidden", len(leaked), total, len(hidden), harmless)
}

// keepOutput saves a faulty output where go test -artifacts keeps it.
func keepOutput(t *testing.T, name, text string) {
	if err := os.WriteFile(filepath.Join(t.ArtifactDir(), name), []byte(text), 0o600); err != nil {
		t.Error(err)
	}
}

// notePlanted adds each cell's current secret. It reads the generated ones from the states.
func notePlanted(t *testing.T, secrets map[string][]string, generation int, states ...string) {
	add := func(name, secret string) {
		if !slices.Contains(secrets[name], secret) {
			secrets[name] = append(secrets[name], secret)
		}
	}
	for _, text := range states {
		var state struct {
			Resources []struct {
				Type, Name string
				Instances  []struct{ Attributes struct{ Result string } }
			}
		}
		if err := json.Unmarshal([]byte(text), &state); err != nil {
			t.Fatalf("%v in the state %.200q", err, text)
		}
		for _, r := range state.Resources {
			for _, i := range r.Instances {
				if r.Type == "random_password" {
					add(r.Name, i.Attributes.Result)
				}
			}
		}
	}
	for _, c := range plantedCells() {
		if !c.isGenerated() {
			add(c.name(), c.fixedSecret(generation))
		}
		if len(secrets[c.name()]) == 0 {
			t.Fatalf("%s has no secret", c.name())
		}
	}
}

// A plantedCheckout is a clone with local states.
type plantedCheckout struct {
	*deployment
	outputs []plantedOutput
}

func newPlantedCheckout(t *testing.T) *plantedCheckout {
	c := &plantedCheckout{deployment: &deployment{t: t, dir: t.TempDir()}}
	c.setenv(testEnvironment(t, tofu)...)
	c.setenv("HOME="+t.TempDir(), "TF_DISABLE_PLUGIN_TLS=1", "GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.test",
		"GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.test")
	c.setenv("ASSIZE_TERRAGRUNT_BIN=" + installedPath(t, terragruntProgram))
	c.useLauncherMirror()
	c.git("init", "--quiet", "--initial-branch=main")
	c.git("commit", "--quiet", "--allow-empty", "--message=Start")
	return c
}

func (c *plantedCheckout) git(args ...string) {
	c.run("/usr/bin/env", append([]string{"git"}, args...)...)
}

func (c *plantedCheckout) commit(r plantedRepository) {
	c.outputs = nil
	r.origin = "file://" + c.dir
	for name, content := range r.files() {
		c.writeFile(name, content)
	}
	c.git("add", "--all")
	c.git("commit", "--quiet", "--message=Change")
}

// capture runs assize, requires an exit code, and keeps the output.
func (c *plantedCheckout) capture(name string, exit int, args ...string) *plantedOutput {
	c.t.Helper()
	cmd := c.newCommand(c.t.Context(), *assize, args...)
	text, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exit {
		c.t.Fatalf("assize %s: %v, want exit %d\n%s", args, cmd.ProcessState, exit, text[max(0, len(text)-3000):])
	}
	c.outputs = append(c.outputs, plantedOutput{name: name, text: string(text)})
	return &c.outputs[len(c.outputs)-1]
}

// collectFiles keeps the files that match the patterns as one output, and removes them.
func (c *plantedCheckout) collectFiles(name string, patterns ...string) *plantedOutput {
	var text strings.Builder
	for _, pattern := range patterns {
		files, err := filepath.Glob(filepath.Join(c.dir, pattern))
		c.check(err)
		for _, file := range files {
			text.WriteString(c.readFile(file))
			c.check(os.Remove(file))
		}
	}
	if text.Len() == 0 {
		c.t.Fatalf("no file matches %q", patterns)
	}
	c.outputs = append(c.outputs, plantedOutput{name: name, text: text.String()})
	return &c.outputs[len(c.outputs)-1]
}

func (c *plantedCheckout) state(stack string) string {
	return c.readFile(filepath.Join(c.dir, stack, "terraform.tfstate"))
}

func (c *plantedCheckout) deleteFile() { c.check(os.Remove(filepath.Join(c.dir, "app/settings.txt"))) }

func (a plantedAction) applyExit() int {
	if a.repository.failsToApply() {
		return 1
	}
	return 0
}

type plantedLaptop struct{ *plantedCheckout }

func newPlantedLaptop(t *testing.T) plantedPath { return plantedLaptop{newPlantedCheckout(t)} }

func (l plantedLaptop) perform(a plantedAction) []plantedOutput {
	l.commit(a.repository)
	for _, reader := range a.repository.readers() {
		if a.name != "create" { // a reader alone cannot be planned before db has its outputs
			l.capture("the streamed plan", 0, "plan", reader).whole = true
			l.capture("show --raw", 0, "show", reader, "--raw").whole = true
		}
	}
	l.capture("plan --json", 0, "plan", "--all", "--json")
	l.capture("the rollout's plan", 0, "plan", "--all").whole = true
	for _, reader := range a.repository.readers() {
		l.capture("show", 0, "show", reader).whole = true
		l.capture("show --full", 0, "show", reader, "--full").whole = true
	}
	l.capture("apply", a.applyExit(), "apply", "--auto-approve")
	if a.drifts {
		l.deleteFile()
		l.capture("drift", 2, "drift")
		l.capture("drift --json", 2, "drift", "--json")
		l.capture("the plan of the drift", 0, "plan", "app")
		l.capture("the streamed apply", 0, "apply", "app")
	}
	l.collectFiles("the saved logs", "*/.assize/logs/*.log")
	return l.outputs
}

type plantedCI struct{ *plantedCheckout }

func newPlantedCI(t *testing.T) plantedPath {
	c := plantedCI{newPlantedCheckout(t)}
	origin := t.TempDir()
	c.git("init", "--quiet", "--bare", "--initial-branch=main", origin)
	c.git("remote", "add", "origin", origin)
	c.git("push", "--quiet", "origin", "main")
	c.setenv("ASSIZE_PLAN_KEY=key-of-the-planted-plans-0123456789", "GITHUB_STEP_SUMMARY="+filepath.Join(c.dir, ".assize-ci", "summary"))
	c.check(os.Mkdir(filepath.Join(c.dir, ".assize-ci"), 0o700))
	return c
}

func (c plantedCI) perform(a plantedAction) []plantedOutput {
	c.git("switch", "--quiet", "--force-create", "change")
	c.commit(a.repository)
	c.check(os.RemoveAll(filepath.Join(c.dir, "app/.terraform/modules"))) // a job has only the modules that its code calls
	c.capture("the pull request's job", 0, "ci", "plan", "--target", "main", "--allow-local-state").whole = true
	c.collectFiles("the comment and its report", ".assize-ci/*.md", ".assize-ci/*.json", ".assize-ci/summary").whole = true

	c.git("switch", "--quiet", "--force-create", "main")
	c.git("push", "--quiet", "origin", "main")
	c.capture("the merge's job", 0, "ci", "plan", "--branch", "main", "--allow-local-state", "--require-review=false")
	c.capture("the apply's job", a.applyExit(), "ci", "apply", "--branch", "main")
	if a.drifts {
		c.deleteFile()
		c.capture("drift", 2, "drift")
	}
	c.collectFiles("the reports of the merge", ".assize-ci/*.md", ".assize-ci/*.json", ".assize-ci/summary")
	c.collectFiles("the saved logs", "*/.assize/logs/*.log")
	return c.outputs
}
