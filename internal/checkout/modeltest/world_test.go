//go:build integration && unix

package modeltest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// forbidden is the value that the policy no-public denies.
const forbidden = "public"

var policyRules = map[string]string{
	"none":      "check: complete_plan",
	"no-invoke": "check: no_invoke",
	"no-delete": "check: no_delete",
	"no-public": "path: value, op: ne, unknown: allow, value: " + forbidden,
}

// A world is a checkout, its cloud, and its two users' knowledge of both.
type world struct {
	cloud
	memory        // of the user who is acting: the person, except during a step of the assistant
	other  memory // of the other user

	root   string
	dir    string // the working directory, relative to root
	stacks map[string]*config
	order  []string          // a stack reads only the states of earlier ones, so there is no cycle
	policy string            // a key of policyRules
	faults map[string]string // of the next command, by stack
	files  map[string]string // as last written
	plans  map[string]*plan  // by the content of their files

	listsEnvironments bool
	usesTerraform     bool

	checkPairApply func(*plan) // replaces the checks of one user's applies, if it is set

	continues bool // a CI job is being repeated, and may finish the rest of its plan

	running    *command
	history    []string
	transcript strings.Builder
	violation  *violation // the first
}

const rootSettings = "tool: tofu\npolicies:\n  - path: rules.yaml\n"

// newWorld deploys two environments. In each, app reads the output name of net.
func newWorld(root string) *world {
	w := &world{
		cloud:  cloud{objects: map[string]object{}, states: map[string]state{}, released: map[string]bool{}},
		memory: newMemory(false), other: newMemory(true),
		root: root, dir: ".", policy: "none",
		stacks: map[string]*config{}, faults: map[string]string{}, files: map[string]string{}, plans: map[string]*plan{},
	}

	for _, env := range []string{"dev", "prod"} {
		net, app := newConfig(env+"/net"), newConfig(env+"/app")
		net.resources["vpc"] = resource{value: expression{literal: "blue"}}
		net.outputs["name"] = expression{literal: "blue"}
		app.resources["web"] = resource{value: expression{state: net.state, output: "name"}}

		for _, c := range []*config{net, app} {
			w.addStack(c.state, c)
			p := &plan{config: c}
			must(w.computePlan(p))
			w.applyPlan(p)
		}
	}
	w.writeStates()
	return w
}

func (w *world) addStack(key string, c *config) {
	if w.stacks[key] == nil {
		w.stacks[key] = c
		w.order = append(w.order, key)
	}
}

// step runs one line of a history, unless a guarantee is already broken.
func (w *world) step(line string) {
	if w.violation != nil {
		return
	}
	w.history = append(w.history, line)

	words := strings.Fields(line)
	switch words[0] {
	case "assize":
		w.runCommand(words[1:]...)
		return
	case "assistant":
		w.memory, w.other = w.other, w.memory
		w.runCommand(words[1:]...)
		w.memory, w.other = w.other, w.memory
		return
	}

	w.previous = nil
	w.other.previous = nil
	switch words[0] {
	case "settle":
		w.checkConvergence()
	case "cd":
		if !strings.Contains(words[1], "/") || w.stacks[words[1]] != nil {
			w.dir = words[1]
		}
	case "list-environments":
		w.listsEnvironments = true
	case "use-terraform":
		w.usesTerraform = true
	case "policy":
		w.policy = words[1]
	case "fail":
		w.faults[words[1]] = words[2]
	default:
		w.edit(words[0], words[1], words[2:])
	}
}

func (w *world) writeCheckout() {
	settings := rootSettings
	if w.listsEnvironments {
		settings += environmentSettings
	}
	if w.usesTerraform {
		settings = strings.Replace(settings, "tool: tofu", "tool: terraform", 1)
	}
	w.updateFile("assize.yaml", settings)
	w.updateFile("rules.yaml", fmt.Sprintf("- {id: %s, level: deny, message: not allowed, %s}\n", w.policy, policyRules[w.policy]))
	for key, c := range w.stacks {
		w.updateFile(key+"/main.tf", c.String())
		w.updateFile(key+"/.assize.yaml", c.settings())
		w.updateFile(key+"/.terraform.lock.hcl", fmt.Sprintf("provider %q {\n  version = \"1.0.0\"\n}\n", provider))
	}
}

func (w *world) writeStates() {
	for name, s := range w.states {
		w.updateFile(filepath.Join(name, statePath(name)), stateJSON(name, s))
	}
}

func (w *world) updateFile(name, content string) {
	if w.files[name] != content {
		w.files[name] = content
		writeFile(filepath.Join(w.root, name), content)
	}
}

func (w *world) stacksWhere(test func(key string) bool) []string {
	return slices.DeleteFunc(slices.Clone(w.order), func(key string) bool { return !test(key) })
}

// readers returns the stacks that read a stack's state.
func (w *world) readers(key string) []string {
	return w.stacksWhere(func(reader string) bool { return slices.Contains(w.stacks[reader].reads(), w.stacks[key].state) })
}

// objectsOf returns the existing objects in a stack's state, by resource name.
func (w *world) objectsOf(key string) map[string]object {
	return w.refresh(w.stacks[key].state).objects
}

// keeps reports whether a stack declares a resource that has the object, or will import it.
func (w *world) keeps(key, id string) bool {
	objects := w.objectsOf(key)
	for name, r := range w.stacks[key].resources {
		if o, held := objects[name]; o.id == id || !held && r.importID == id {
			return true
		}
	}
	return false
}

func writeFile(name, content string) {
	must(os.MkdirAll(filepath.Dir(name), 0o700))
	must(os.WriteFile(name, []byte(content), 0o600))
}

func readFile(name string) string {
	content, err := os.ReadFile(name)
	must(err)
	return string(content)
}

// must stops on a failure of the test itself, which must not pass for a failure of the tool.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
