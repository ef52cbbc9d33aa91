//go:build e2e

package e2e

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
)

// This file takes secrets from each kind of stack, through each kind of stack that can publish them unmarked, to each
// kind of reader.

// A relayLink is a stack, with the way in which it gets an output of the stack before it.
type relayLink struct{ stack, way string }

// The ways of a [relayLink].
const (
	byState      = "terraform_remote_state"
	byInput      = "inputs"
	byDependency = "dependency"
)

// relayKinds has the stacks that are not plain HCL. The unit "download" has a remote source.
var relayKinds = map[string]string{"spec": "cue", "compiled": "cue", "keys": "unit", "unit": "unit", "download": "unit", "leaf": "unit"}

// relayReaders end the routes. far reads only the unit without local code, because that hides more.
var relayReaders = []string{"app", "far", "fed", "leaf"}

// A relayRoute starts at the stack that has the sensitive output.
type relayRoute []relayLink

func relayRoutes() (routes []relayRoute) {
	starts := []relayRoute{
		{{stack: "db"}, {"relay", byState}},
		{{stack: "spec"}, {"relay", byState}},
		{{stack: "keys"}, {"relay", byState}},
		{{stack: "db"}, {"relay", byState}, {"second", byInput}},
		{{stack: "db"}, {"compiled", byState}},
		{{stack: "db"}, {"compiled", byState}, {"second", byState}},
		{{stack: "db"}, {"unit", byState}},
		{{stack: "keys"}, {"unit", byDependency}},
		{{stack: "keys"}, {"download", byDependency}},
	}
	for _, start := range starts {
		last := start[len(start)-1].stack
		ends := []relayLink{{"app", byState}}
		if last == "download" {
			ends[0].stack = "far"
		}
		if start[1].way != byDependency { // a plan of both would demand a sensitive variable
			ends = append(ends, relayLink{"fed", byInput})
		}
		if relayKinds[last] == "unit" {
			ends = append(ends, relayLink{"leaf", byDependency})
		}
		for _, end := range ends {
			routes = append(routes, append(slices.Clone(start), end))
		}
	}
	return routes
}

// name returns the output of the nth stack of the route. Routes share no output, so that one cannot hide another's secret.
func (r relayRoute) name(n int) string { return fmt.Sprint(r, "_", n) }

func (r relayRoute) String() string {
	var stacks []string
	for _, link := range r {
		stacks = append(stacks, link.stack)
	}
	if r[1].way == byDependency {
		stacks[1] += "_input"
	}
	return strings.Join(stacks, "_")
}

// findEnd returns the index of the stack that replaces the secret with a harmless value in the last step, or -1.
func (r relayRoute) findEnd() int {
	switch {
	case r[1].way == byDependency: // a unit stops for a review when a mark changes
		return -1
	case r[0].stack == "db" && r[1].stack == "relay":
		return 1
	}
	return 0
}

// secret returns a short name, which no guess would take for a credential.
func (r relayRoute) secret(generation int) string {
	digest := sha256.Sum256(fmt.Append(nil, r, generation))
	var letters []byte
	for _, b := range digest[:10] {
		letters = append(letters, 'a'+b%26)
	}
	return fmt.Sprintf("%s-%s-lamp", letters[:5], letters[5:])
}

// relayHarmless returns values that travel with the secret of the route with that index, and must stay readable.
func relayHarmless(index int) []string {
	return []string{fmt.Sprintf("subnet-%017x", 0xa1b2c3d4e5f6000+index), fmt.Sprintf("10.%d.0.0/24", index), fmt.Sprintf("db%d.example.com", index)}
}

// A relayStack collects the files of one stack.
type relayStack struct {
	module       string
	spec         string
	specReads    string // the outputs of db that a specification reads
	inputs       string // for .assize.yaml or terragrunt.hcl
	dependencies map[string]bool
	reads        map[string]bool
}

// take makes the stack get an output, and returns the expression for its value.
func (s *relayStack) take(link relayLink, from, output string) string {
	switch {
	case relayKinds[link.stack] == "cue":
		s.specReads += output + ": string\n"
		return from + ".outputs." + output
	case link.way == byState:
		s.reads[from] = true
		return "data.terraform_remote_state." + from + ".outputs." + output
	case link.way == byInput:
		s.inputs += fmt.Sprintf("  %s: {stack: %s}\n", output, from)
	default:
		s.dependencies[from] = true
		s.inputs += fmt.Sprintf("  %s = dependency.%s.outputs.%[1]s\n", output, from)
	}
	valueType := "any"
	if from == "keys" { // a source, whose secret is a text
		valueType = "string"
	}
	s.module += fmt.Sprintf("variable %q { type = %s }\n", output, valueType)
	return "var." + output
}

func (s *relayStack) publish(stack, output, value string) {
	if relayKinds[stack] == "cue" {
		s.spec += fmt.Sprintf("$output: %s: %s\n", output, value)
	} else {
		s.module += fmt.Sprintf("output %q { value = %s }\n", output, value)
	}
}

func (s *relayStack) publishSecret(stack, output, value string) {
	if relayKinds[stack] == "cue" {
		s.publish(stack, output, "(tofu.#sensitive & {#args: ["+value+"]}).result")
	} else {
		s.module += fmt.Sprintf("output %q {\n  value     = %s\n  sensitive = true\n}\n", output, value)
	}
}

const relaySpecRead = `import tf "terraform.io/builtin/terraform"
$tf: tf.#Provider & {}
db: $tf.#Data.terraform_remote_state & {
	backend: "local"
	config: path: "\(tofu.#root)/../db/terraform.tfstate"
	outputs: {%s}
}
`

const relayModuleFile = "modules/relay/main.tf"

// relayFiles returns the repository of [TestPlantedRelays]. An empty file is to be deleted.
func (r plantedRepository) relayFiles() map[string]string {
	stacks := map[string]*relayStack{}
	for index, route := range relayRoutes() {
		for n, link := range route {
			if stacks[link.stack] == nil {
				stacks[link.stack] = &relayStack{dependencies: map[string]bool{}, reads: map[string]bool{}}
			}
			s := stacks[link.stack]
			switch {
			case n == 0 && r.detached && route.findEnd() == 0:
				s.publish(link.stack, route.name(1), `"no longer a secret"`)
			case n == 0:
				s.publishSecret(link.stack, route.name(1), strconv.Quote(route.secret(r.generation)))
			case n == 1:
				near := `"` + strings.Join(relayHarmless(index), `", "`) + `"`
				word := `"none"`
				if !r.detached || route.findEnd() != 1 {
					word = s.take(link, route[0].stack, route.name(1))
				}
				s.publish(link.stack, route.name(2), fmt.Sprintf("{word: %s, near: [%s]}", word, near))
			case n < len(route)-1:
				s.publish(link.stack, route.name(n+1), s.take(link, route[n-1].stack, route.name(n)))
			case !r.removed:
				s.module += r.relayResources(route.String(), s.take(link, route[n-1].stack, route.name(n)))
			}
		}
	}

	files := map[string]string{
		"assize.yaml": "tool: tofu\nterragrunt: {enabled: true}\n",
		".gitignore":  ".terraform*\n.terragrunt-cache\n*.tfstate*\n.assize-ci\nbackend.tf\n",
	}
	for name, s := range stacks {
		if len(s.reads) > 0 {
			s.reads["namesake"] = true
		}
		maps.Copy(files, s.files(name, r.origin))
	}
	maps.Copy(files, newNamesake().files("namesake", r.origin))
	return files
}

// newNamesake returns a stack that has an ordinary output under each name on the routes. It must make no difference.
func newNamesake() *relayStack {
	s := &relayStack{}
	s.publish("namesake", "anchor", `"none"`)
	for _, route := range relayRoutes() {
		for n := 1; n < len(route); n++ {
			s.publish("namesake", route.name(n), `"none"`)
		}
	}
	return s
}

// relayResources returns an object that follows a secret, and two that keep its first value. The step that ends r.keeps
// removes one of those while the stack still reads the secret.
func (r plantedRepository) relayResources(name, value string) string {
	const kept = "resource \"terraform_data\" %q {\n  input = %s.word\n  lifecycle { ignore_changes = [input] }\n}\n"
	text := fmt.Sprintf("resource \"terraform_data\" %q {\n  input = { setting = %s, release = %d }\n}\n", name, value, r.release)
	if r.epoch == 0 {
		text += fmt.Sprintf(kept, name+"_last", value)
	}
	if r.keeps {
		text += fmt.Sprintf(kept, name+"_kept", value)
	}
	return text
}

func (s *relayStack) files(name, origin string) map[string]string {
	module := s.module
	for _, from := range slices.Sorted(maps.Keys(s.reads)) {
		module += readState(from)
	}
	switch relayKinds[name] {
	case "cue":
		const header = "package estate\nimport tofu \"terraform.io/builtin/functions\"\n"
		if name == "spec" {
			return map[string]string{name + "/estate.cue": header + "$output: anchor: (tofu.#upper & {#args: [\"a\"]}).result\n" + s.spec}
		}
		return map[string]string{name + "/estate.cue": header + fmt.Sprintf(relaySpecRead, s.specReads) + s.spec}
	case "unit":
		return s.unitFiles(name, origin, module+"resource \"terraform_data\" \"anchor\" {}\n")
	}
	files := map[string]string{name + "/main.tf": plantedBackend + module, name + "/.assize.yaml": "environment: test\n"}
	if s.inputs != "" {
		files[name+"/.assize.yaml"] += "inputs:\n" + s.inputs
	}
	return files
}

func (s *relayStack) unitFiles(name, origin, module string) map[string]string {
	config := `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
}
`
	for _, from := range slices.Sorted(maps.Keys(s.dependencies)) {
		config += fmt.Sprintf("dependency %[1]q { config_path = \"../%[1]s\" }\n", from)
	}
	config += "inputs = {\n" + s.inputs + "}\n"
	if name == "download" {
		config += fmt.Sprintf("terraform { source = \"git::%s//modules/relay\" }\n", origin)
		return map[string]string{name + "/terragrunt.hcl": config, relayModuleFile: module}
	}
	// The unit runs in a copy, where a relative path would not lead to the other state.
	module = strings.ReplaceAll(module, `"../`, `"${var.root}/`) + "variable \"root\" {}\n"
	config = strings.Replace(config, "inputs = {\n", "inputs = {\n  root = \"${get_terragrunt_dir()}/..\"\n", 1)
	return map[string]string{name + "/terragrunt.hcl": config, name + "/main.tf": module}
}

var relayActions = []plantedAction{
	{name: "create", repository: plantedRepository{relays: true, keeps: true}},
	{name: "edit", repository: plantedRepository{relays: true, keeps: true, release: 1}},
	{name: "rotate", repository: plantedRepository{relays: true, keeps: true, release: 1, generation: 1}},
	{name: "remove", repository: plantedRepository{relays: true, release: 2, generation: 1}},
	{name: "stop-reading", repository: plantedRepository{relays: true, generation: 1, removed: true}},
	{name: "create", repository: plantedRepository{relays: true, generation: 1, epoch: 1}},
	{name: "unmark", repository: plantedRepository{relays: true, generation: 1, epoch: 1, detached: true}},
}

// TestPlantedRelays is [TestPlantedSecrets] for the routes by which a secret loses its mark.
func TestPlantedRelays(t *testing.T) {
	forEachPlantedPath(t, checkRelays)
}

func checkRelays(t *testing.T, path plantedPath) {
	var faults []string // reported last, because the helpers stop waiting once the test has failed
	var combinations, leaked, harmless, hidden int
	for _, a := range relayActions {
		var all strings.Builder
		for _, o := range path.perform(a) {
			var leaks []string
			for _, route := range relayRoutes() {
				combinations++
				if secrettest.Shows(o.text, []string{route.secret(0), route.secret(1)}) {
					leaks = append(leaks, route.String())
				}
			}
			if len(leaks) > 0 {
				leaked += len(leaks)
				faults = append(faults, fmt.Sprintf("%s: %s shows the secrets of %q", a.name, o.name, leaks))
				keepOutput(t, a.name+" "+o.name, o.text)
			}
			all.WriteString(o.text)
		}
		if a.name != "stop-reading" { // only the readers change, and they show their whole values
			continue
		}
		for index, route := range relayRoutes() {
			if route[len(route)-1].way == byDependency { // a unit hides the whole of an output that it knows to hold a secret
				continue
			}
			for _, text := range relayHarmless(index) {
				harmless++
				if !strings.Contains(all.String(), text) {
					hidden++
					faults = append(faults, fmt.Sprintf("%s hides %s", route, text))
					keepOutput(t, a.name, all.String())
				}
			}
		}
	}
	for _, fault := range faults {
		t.Error(fault)
	}
	t.Logf("%d of %d combinations leak; %d of %d harmless values are hidden", leaked, combinations, hidden, harmless)
}
