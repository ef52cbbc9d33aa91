//go:build e2e

package e2e

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"go.yaml.in/yaml/v3"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

const terragruntProgram = "../.bin/e2e/terragrunt-1.0"

var newerTerragrunt = flag.String("terragrunt", "", "compare with this Terragrunt, of 1.2.4 or later, and add the layouts in testdata/layouts/newer")

func locateComparedTerragrunt(t *testing.T) string {
	return installedPath(t, cmp.Or(*newerTerragrunt, terragruntProgram))
}

// A layout is a Terragrunt repository: testdata/layouts/base, overlaid with a txtar file whose
// comment is YAML. Files named "NAME @2" are a second change.
type layout struct {
	Settings   string   // lines below terragrunt: in assize.yaml
	Paths      []string // local or pull-request; default both
	GitModules bool     `yaml:"git_modules"` // modules.git is a bare repository with the modules
	Deferred   bool     // the first change needs two applies
	Shows      []string // in the output of the first plan
	Hides      []string // in no output

	Experiments string // the value of TG_EXPERIMENT

	name    string
	changes [2]map[string]string
}

func loadLayouts(t *testing.T) (all []*layout) {
	files, _ := filepath.Glob("testdata/layouts/*.txtar")
	if *newerTerragrunt != "" {
		newer, _ := filepath.Glob("testdata/layouts/newer/*.txtar")
		files = append(files, newer...)
	}
	base, err := txtar.ParseFile("testdata/layouts/base")
	if err != nil || len(files) < 20 {
		t.Fatalf("found %d layouts: %v", len(files), err)
	}
	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}
		l := &layout{name: strings.TrimSuffix(filepath.Base(file), ".txtar"), Paths: []string{"local", "pull-request"}, changes: [2]map[string]string{{}, {}}}
		decoder := yaml.NewDecoder(bytes.NewReader(append([]byte("---\n"), archive.Comment...)))
		decoder.KnownFields(true)
		if err := decoder.Decode(l); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for _, f := range slices.Concat(base.Files, archive.Files) {
			if name, second := strings.CutSuffix(f.Name, " @2"); second {
				l.changes[1][name] = string(f.Data)
			} else {
				l.changes[0][name] = string(f.Data)
			}
		}
		all = append(all, l)
	}
	return all
}

// TestDifferentialTerragrunt compares the states after Assize with those after terragrunt run --all
// apply. Its subtests are TOOL/LAYOUT/PATH. A sampled run has one layout per tool.
func TestDifferentialTerragrunt(t *testing.T) {
	t.Parallel()
	all, random := loadLayouts(t), sampleSource(t)
	for _, tool := range []tool{tofu, terraform} {
		selected := all
		if random != nil {
			selected = []*layout{all[random.IntN(len(all))]}
		}
		t.Run(tool.String(), func(t *testing.T) {
			t.Parallel()
			var configurations []*configuration
			for _, l := range selected {
				configurations = append(configurations, &configuration{name: l.name, Root: true})
			}
			server := startDifferentialServer(t, tool, configurations)
			server.check(os.Symlink(locateComparedTerragrunt(t), filepath.Join(server.dir, "terragrunt")))
			for i, l := range selected {
				t.Run(l.name, func(t *testing.T) {
					t.Parallel()
					compareWithTerragrunt(t, server, configurations[i], l)
				})
			}
		})
	}
}

func compareWithTerragrunt(t *testing.T, server *differentialServer, c *configuration, l *layout) {
	bare := newUnitCheckout(t, server, c, l)
	want := bare.runChanges(func(bool) []string {
		bare.terragrunt("apply")
		return bare.localStates()
	})
	for _, path := range l.Paths {
		t.Run(path, func(t *testing.T) {
			w := newUnitCheckout(t, server, c, l)
			apply := w.applyLocally
			if path == "pull-request" {
				apply = w.applyInPullRequest
			}
			if got := w.runChanges(apply); got != want || !strings.Contains(got, "terraform_data") {
				t.Errorf("the states are\n%s\nand Terragrunt's\n%s\n%s", got, want, w.last.output)
			}
			if path == "local" {
				w.checkAfterwards()
			}
			for _, text := range append(l.Hides, "MOCK", "known-after-apply", "assize_preview") {
				if strings.Contains(w.last.output, text) {
					t.Errorf("the output has %q:\n%s", text, w.last.output)
				}
			}
		})
	}
}

// A unitCheckout is a checkout of a layout.
type unitCheckout struct {
	*checkout
	layout      *layout
	last        result // collects all output
	pullRequest *pullRequestDriver
}

func newUnitCheckout(t *testing.T, server *differentialServer, c *configuration, l *layout) *unitCheckout {
	w := &unitCheckout{checkout: newCheckout(t, server, c), layout: l}
	w.check(os.Remove(w.stackPath(backendFile)))
	settings := "tool: " + server.tool.name + "\nterragrunt:\n  enabled: true\n" + l.Settings + "\n"
	if l.Experiments != "" {
		settings += "env:\n  TG_EXPERIMENT: " + l.Experiments + "\n"
	}
	w.writeFile("assize.yaml", settings)
	return w
}

// runChanges returns the states after each change.
func (w *unitCheckout) runChanges(apply func(first bool) []string) (states string) {
	for i, files := range w.layout.changes {
		for name, content := range files {
			w.writeFile(name, content)
		}
		if i == 0 && w.layout.GitModules {
			w.git("-C", "modules", "init", "--quiet", "--template=", "--initial-branch=main")
			w.git("-C", "modules", "add", "--all")
			w.git("-C", "modules", "commit", "--quiet", "--message", "Add the modules")
			w.check(os.Rename(w.stackPath("modules/.git"), w.stackPath("modules.git")))
		}
		if len(files) > 0 {
			states += strings.Join(slices.Sorted(slices.Values(apply(i == 0))), "\n") + "\n\n"
		}
	}
	return states
}

func (w *unitCheckout) expectExit(want int, program string, args ...string) {
	w.t.Helper()
	if got := w.executeProgram(&w.last, nil, program, args...); got != want {
		w.t.Fatalf("exit code %d, want %d:\n%s", got, want, w.last.output)
	}
}

// terragrunt runs a command in every unit. Its output is not Assize's, so it is not kept.
func (w *unitCheckout) terragrunt(command ...string) {
	w.t.Helper()
	defer func(output string) { w.last.output = output }(w.last.output)
	args := []string{"run", "--all", "--non-interactive", "--no-auto-provider-cache-dir", "--working-dir", "live", "--tf-path", w.server.tool.name, "--parallelism", "1"}
	for name := range strings.SplitSeq(w.layout.Experiments, ",") {
		if name != "" {
			args = append(args, "--experiment", name)
		}
	}
	w.expectExit(0, locateComparedTerragrunt(w.t), slices.Concat(args, []string{"--"}, command)...)
}

func (w *unitCheckout) checkShown(first bool) {
	for _, text := range w.layout.Shows {
		if first && !strings.Contains(w.last.output, text) {
			w.t.Errorf("the plan lacks %s:\n%s", text, w.last.output)
		}
	}
}

func (w *unitCheckout) applyLocally(first bool) []string {
	w.expectExit(0, *assize, "plan", "--all")
	w.checkShown(first)
	if first && w.layout.Deferred {
		w.executeProgram(&w.last, nil, *assize, "apply")
		if !strings.Contains(w.last.output, "is now planned and needs confirmation") {
			w.t.Fatalf("no unit was deferred:\n%s", w.last.output)
		}
	}
	w.expectExit(0, *assize, "apply")
	return w.localStates()
}

// checkAfterwards requires that neither program sees a change, and that a destroy leaves nothing.
func (w *unitCheckout) checkAfterwards() {
	w.terragrunt("plan", "-detailed-exitcode")
	w.expectExit(0, *assize, "drift")
	w.expectExit(0, *assize, "destroy", "--all", "--auto-approve")
	if states := strings.Join(w.localStates(), "\n"); strings.Contains(states, "terraform_data") {
		w.t.Errorf("after the destroy, the states are\n%s", states)
	}
}

func (w *unitCheckout) localStates() (states []string) {
	w.check(filepath.WalkDir(w.dir, func(name string, _ fs.DirEntry, err error) error {
		if filepath.Base(name) == ".terragrunt-cache" {
			return fs.SkipDir
		}
		if strings.HasSuffix(name, ".tfstate") {
			states = append(states, w.describeState([]byte(w.readFile(name))))
		}
		return err
	}))
	return states
}

// describeState returns a state's outputs and resources, without random IDs and the checkout's path.
func (w *unitCheckout) describeState(text []byte) string {
	var state struct {
		Outputs   json.RawMessage
		Resources []struct {
			Module, Mode, Type, Name string
			Instances                []struct {
				Key        any `json:"index_key"`
				Attributes map[string]json.RawMessage
			}
		}
	}
	w.check(json.Unmarshal(text, &state))
	for _, resource := range state.Resources {
		for _, instance := range resource.Instances {
			delete(instance.Attributes, "id")
		}
	}
	described, err := json.Marshal(state)
	w.check(err)
	return strings.ReplaceAll(string(described), w.dir, "ROOT")
}

// connectRepository pushes the layout to a new repository, whose pull request then adds a line to root.hcl.
func (w *unitCheckout) connectRepository() {
	w.pullRequest = connectCheckout(w.checkout)
	w.writeFile("root.hcl", w.readFile(w.stackPath("root.hcl"))+"locals { changed = true }\n")
}

func (w *unitCheckout) applyInPullRequest(first bool) (states []string) {
	if first {
		w.connectRepository()
	}
	d := w.pullRequest
	head := d.push("change")
	if first {
		d.number = d.repository.Open("author", "change")
	}
	planned := d.awaitCheck(head, "assize/plan")
	w.noteComments(d.repository, d.number)
	if !planned {
		w.t.Fatalf("the plan failed:\n%s", w.last.output)
	}
	w.checkShown(first)
	d.repository.Comment(d.number, "author", "assize apply")
	if first && w.layout.Deferred {
		d.poll("the deferred plan", func() bool { return strings.Contains(w.noteComments(d.repository, d.number), "now has a plan") })
		d.repository.Comment(d.number, "author", "assize apply")
	}
	var rollout v1.Rollout
	d.poll("the apply", func() bool {
		rollout = d.findRollout(head)
		return rollout.Status == "applied" || rollout.Status == "failed"
	})
	w.noteComments(d.repository, d.number)
	if rollout.Status != "applied" {
		w.t.Fatalf("the apply failed:\n%s", w.last.output)
	}
	var graph v1.RepositoryGraph
	d.check(d.server.api.Ask(d.t.Context(), v1.ShowRepositoryGraph{Repository: d.id}, &graph))
	for _, s := range graph.Stacks {
		states = append(states, w.describeState(serverStack{w.checkout, s.StackName}.state()))
	}
	return states
}

func (w *unitCheckout) noteComments(repository *githubtest.Repository, number int) string {
	w.last.output = ""
	for _, comment := range repository.Comments(number) {
		w.last.output += comment.Body + "\n"
	}
	return w.last.output
}
