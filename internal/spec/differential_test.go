//go:build integration

package spec

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/encoding/yaml"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

var specifications = flag.Int("specifications", 30, "the number of specifications that TestAgreesWithCUE generates, from the seed in SEED")

// batchSize is the number of specifications in one apply.
const batchSize = 250

const standardImports = "package estate\nimport (\"encoding/json\", \"encoding/yaml\", \"list\", network \"net\", \"strings\")\n"

// sharedSources are the resources that generated specifications refer to.
const sharedSources = standardImports + `import (
	"registry.opentofu.org/example/forge"
	"registry.opentofu.org/hashicorp/random"
	tf "terraform.io/builtin/terraform"
	tofu "terraform.io/builtin/functions"
)
$forge: forge.#Provider
$random: random.#Provider
$tf: tf.#Provider
key: $tf.#Resource.terraform_data
base: $tf.#Resource.terraform_data & {input: {names: ["b", key.id], labels: {tier: "web"}}}
pet: $random.#Resource.random_pet & {prefix: string | *"blue", keepers: {team: "shop", uid: key.id}}
web: $forge.#Resource.forge_server & {name: "web", tags: zone: "north"}
net: $tf.#Data.terraform_remote_state & {
	backend: "local"
	config: path: "net.tfstate"
	outputs: {vpc: string, mode: string | *"shared", subnets: [...string], pair: [string, string], ids: {db: string, web: string}, tags: [string]: string, rules: [...{id: string, port: int}], hosts: [string]: {...}}
}
` + components

// upstreamState is the state that sharedSources reads.
const upstreamState = `{"version": 4, "terraform_version": "1.6.0", "serial": 1, "lineage": "net", "resources": [], "outputs": {
	"vpc": {"value": "blue", "type": "string"}, "mode": {"value": "private", "type": "string"},
	"subnets": {"value": ["a", "b", "c"], "type": ["set", "string"]}, "pair": {"value": ["left", "a"], "type": ["list", "string"]},
	"ids": {"value": {"db": "sg-1", "web": "sg-2"}, "type": ["map", "string"]}, "tags": {"value": {"cost": "7", "team": "shop"}, "type": ["map", "string"]},
	"hosts": {"value": {"db": {"ip": "10.0.0.1"}}, "type": ["map", ["object", {"ip": "string"}]]},
	"rules": {"value": [{"id": "r", "port": 80}, {"id": "s", "port": 443}], "type": ["list", ["object", {"id": "string", "port": "number"}]]}}}`

// plainSources stands for sharedSources in CUE alone, once the state's values are added.
const plainSources = standardImports + `
$tf: #Resource: terraform_data: {...}
$tf: #Data: terraform_remote_state: {outputs: net.outputs, ...}
$random: #Resource: random_pet: {keepers?: [string]: string, ...}
tofu: {#root: "", #upper: {#args: [string], result: strings.ToUpper(#args[0])}, #jsondecode: {#args: [string], result: json.Unmarshal(#args[0])}}
` + components

// A sample is one specification.
type sample struct {
	name, body string
	outcome    string // required by testdata/samples.txt; "" for a generated sample
	isFaulty   bool   // CUE rejects it only for the generator's fault, so it must be refused or stopped
	want       any    // the argument of its resource, according to CUE; nil if CUE rejects it
	config     map[string]any
	refusal    error
}

// isLimited reports whether the sample exhausted the compiler's time or memory.
func (s *sample) isLimited() bool { return s.refusal != nil && problem.Code(s.refusal) == api.Limited }

// A result is the state after an apply.
type result struct {
	resources map[string]map[string]any // the attributes, by the names of the resources
	outputs   map[string]struct{ Value any }
}

// TestAgreesWithCUE applies listed and generated specifications with the real tool. Each must be refused, or give its resource
// the value that CUE alone computes from the state's values.
func TestAgreesWithCUE(t *testing.T) {
	t.Parallel()
	seed, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 32)
	tools := readTools(t)
	shared, err := compileText(t, sharedSources, tools)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "net.tfstate"), []byte(upstreamState))
	known := plainSources
	for name, attributes := range applyConfiguration(t, dir, shared).resources {
		text, _ := json.Marshal(attributes)
		known += fmt.Sprintf("%s: %s\n", name, text)
	}
	sharedState, err := os.ReadFile(filepath.Join(dir, "terraform.tfstate"))
	if err != nil {
		t.Fatal(err)
	}

	var limited []string
	runBatch := func(batch []*sample) (refused int) {
		compileSamples(t, batch, tools)
		for _, s := range batch {
			if s.isLimited() {
				limited = append(limited, s.body)
			}
		}
		writeFile(t, filepath.Join(dir, "terraform.tfstate"), sharedState)
		return compareSamples(t, batch, applyConfiguration(t, dir, combineSamples(t, shared, batch)))
	}
	listed := readSamples(t, known)
	runBatch(listed)
	checkStopped(t, dir, listed[slices.IndexFunc(listed, func(s *sample) bool { return s.outcome == "stopped" })])

	refused, faulty, next := 0, 0, seed*1_000_000
	for done := 0; done < *specifications; done += batchSize {
		var batch []*sample
		for ; len(batch) < min(batchSize, *specifications-done); next++ {
			s := generateSample(next, known)
			if s == nil {
				continue
			}
			if s.isFaulty {
				faulty++
			}
			batch = append(batch, s)
		}
		refused += runBatch(batch)
	}
	t.Logf("of %d specifications, %d had a fault, and %d others were refused; %d more were skipped as invalid CUE",
		*specifications, faulty, refused, int(next-seed*1_000_000)-*specifications)
	if refused*3 > *specifications-faulty {
		t.Error("more than a third were refused")
	}
	t.Logf("%d exhausted a limit:\n%s", len(limited), strings.Join(limited, "\n"))
	if len(limited)*1000 > *specifications {
		t.Error("more than one in a thousand exhausted a limit")
	}
}

// generateSample returns the specification of a seed, or nil if it is not valid CUE. That of an odd seed gets faults, if
// it has places for them.
func generateSample(seed uint64, known string) *sample {
	name, body := generate(seed, false)
	s := newSample(name, body, known)
	if s.want == nil {
		return nil
	}
	if _, faulty := generate(seed, true); seed%2 == 1 && faulty != body {
		s = newSample(name, faulty, known)
		s.isFaulty = s.want == nil
	}
	return s
}

func readSamples(t *testing.T, known string) []*sample {
	data, err := os.ReadFile("testdata/samples.txt")
	if err != nil {
		t.Fatal(err)
	}
	var all []*sample
	for i, line := range strings.Split(string(data), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		outcome, rest, _ := strings.Cut(line, " ")
		declarations, input, _ := strings.Cut(rest, "=> ")
		name := fmt.Sprintf("line%d", i+1)
		s := newSample(name, declarations+"\n"+name+": $tf.#Resource.terraform_data & {input: "+input+"}\n", known)
		s.outcome = outcome
		if (s.want == nil) != (outcome == "stopped") {
			t.Errorf("%s\nis listed as %s, but CUE gives %v", s.body, outcome, s.want)
		}
		all = append(all, s)
	}
	return all
}

// checkStopped checks that a condition which does not hold fails the plan.
func checkStopped(t *testing.T, dir string, s *sample) {
	writeConfiguration(t, dir, s.config)
	if err := runTool(t, dir, "plan", "-refresh=false"); err == nil || !strings.Contains(err.Error(), "The value of "+s.name+".input (estate.cue:") {
		t.Errorf("%s\nwas planned with the error %v", s.body, err)
	}
}

// newSample evaluates a specification with CUE alone.
func newSample(name, body, known string) *sample {
	s := &sample{name: name, body: body}
	v := cuecontext.New().CompileString(known + s.body)
	data, err := v.LookupPath(cue.ParsePath(s.name)).MarshalJSON()
	var attributes map[string]any
	if err == nil && v.Validate() == nil && json.Unmarshal(data, &attributes) == nil {
		s.want = argumentOf(attributes)
	}
	return s
}

func argumentOf(attributes map[string]any) any {
	if keepers, isPet := attributes["keepers"]; isPet {
		return keepers
	}
	input, _ := attributes["input"].(map[string]any)
	if document, isEncoded := input["document"].(string); isEncoded {
		return decodeDocument(document)
	}
	return attributes["input"]
}

// decodeDocument returns the data in a JSON or YAML text, or the error.
func decodeDocument(text string) any {
	file, err := yaml.Extract("document", text)
	if err != nil {
		return err
	}
	var data any
	if err := cuecontext.New().BuildFile(file).Decode(&data); err != nil {
		return err
	}
	return data
}

func compileSamples(t *testing.T, batch []*sample, tools []byte) {
	const workers = 2
	var running sync.WaitGroup
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < len(batch); i += workers {
				batch[i].config, batch[i].refusal = compileText(t, sharedSources+batch[i].body, tools)
			}
		})
	}
	running.Wait()
}

// combineSamples returns the shared configuration with the resource of each compiled sample. An output tells whether
// a sample's conditions hold, because one that does not would end the apply of all.
func combineSamples(t *testing.T, shared map[string]any, batch []*sample) map[string]any {
	resources, outputs := map[string]map[string]any{}, map[string]any{}
	for typ, named := range shared["resource"].(map[string]any) {
		resources[typ] = maps.Clone(named.(map[string]any))
	}
	states := maps.Clone(remoteStatesOf(shared))
	for _, s := range batch {
		declared, _ := s.config["output"].(map[string]any)
		conditions := conditionsOf(declared[checksOutput], "precondition")
		if len(conditions) > 0 && s.outcome == "applied" {
			outputs["checks_"+s.name] = declared[checksOutput]
		}
		for name, body := range remoteStatesOf(s.config) {
			if states[name] != nil {
				continue
			}
			block := maps.Clone(body.(map[string]any))
			for _, condition := range conditionsOf(block["lifecycle"], "postcondition") {
				conditions = append(conditions, strings.ReplaceAll(condition, "self.", "data.terraform_remote_state."+name+"."))
			}
			delete(block, "lifecycle")
			states[name] = block
		}
		compiled, _ := s.config["resource"].(map[string]any)
		for typ, named := range compiled {
			for name, body := range named.(map[string]any) {
				if name == s.name {
					block := maps.Clone(body.(map[string]any))
					conditions = append(conditions, conditionsOf(block["lifecycle"], "precondition")...)
					if s.outcome != "applied" {
						delete(block, "lifecycle")
					}
					resources[typ][name] = block
				} else if earlier := resources[typ][name]; earlier != nil && !reflect.DeepEqual(body, earlier) {
					t.Errorf("%s\nchanges the shared resource %s to %v", s.body, name, body)
				}
			}
		}
		if len(conditions) > 0 {
			outputs[s.name] = map[string]any{"value": "${!alltrue([" + strings.Join(conditions, ", ") + "])}"}
		}
	}
	all := maps.Clone(shared)
	all["resource"] = resources
	all["data"] = map[string]any{"terraform_remote_state": states}
	if len(outputs) > 0 {
		all["output"] = outputs
	}
	return all
}

func remoteStatesOf(config map[string]any) map[string]any {
	data, _ := config["data"].(map[string]any)
	states, _ := data["terraform_remote_state"].(map[string]any)
	return states
}

// conditionsOf returns the expressions of a block's preconditions or postconditions.
func conditionsOf(block any, kind string) []string {
	fields, _ := block.(map[string]any)
	conditions, _ := fields[kind].([]any)
	var all []string
	for _, p := range conditions {
		template := p.(map[string]any)["condition"].(string)
		all = append(all, template[len("${"):len(template)-len("}")])
	}
	return all
}

// compareSamples checks the applied resources, and returns the number of refused samples that have no fault.
func compareSamples(t *testing.T, batch []*sample, state result) (refused int) {
	for _, s := range batch {
		outcome := "applied"
		switch got := argumentOf(state.resources[s.name]); {
		case s.refusal != nil:
			outcome = "refused"
			if !s.isFaulty {
				refused++
			}
			checkRefusal(t, s)
		case state.outputs[s.name].Value == true:
			outcome = "stopped"
		case s.isFaulty || !reflect.DeepEqual(got, s.want):
			t.Errorf("%s\nwas applied as %#v, but CUE gives %#v", s.body, got, s.want)
		}
		if s.outcome != outcome && (s.outcome != "" || outcome == "stopped" && !s.isFaulty) {
			t.Errorf("%s\nwas %s, want %s: %v", s.body, outcome, cmp.Or(s.outcome, "applied or refused"), s.refusal)
		}
	}
	return refused
}

func checkRefusal(t *testing.T, s *sample) {
	_, isRefusal := errors.AsType[*Error](s.refusal)
	lacksPosition := !position.MatchString(s.refusal.Error()) && !s.isLimited() // a killed process cannot tell where it was
	if !isRefusal || problem.Hint(s.refusal) == "" || lacksPosition {
		t.Errorf("%s\nis refused without a position or a hint: %v", s.body, s.refusal)
	} else if testing.Verbose() {
		t.Logf("%s\nis refused: %v", s.body, s.refusal)
	}
}

var position = regexp.MustCompile(`estate\.cue:\d+`)

func readTools(t *testing.T) []byte {
	schemas, errSchemas := os.ReadFile("testdata/schema.json")
	functions, errFunctions := os.ReadFile("testdata/functions.json")
	tools, err := json.Marshal(Tools{Schemas: schemas, Functions: functions})
	if err := errors.Join(errSchemas, errFunctions, err); err != nil {
		t.Fatal(err)
	}
	return tools
}

// compileText compiles a specification within the program's limits, and keeps its state in the tool's directory.
func compileText(t *testing.T, text string, tools []byte) (config map[string]any, err error) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "estate.cue"), []byte(text), 0o600); err != nil {
		return nil, err
	}
	e, err := Begin(Root{Dir: dir, Name: "."}, Limits{})
	if err != nil {
		return nil, err
	}
	defer e.Close()
	if err := e.SetTools(tools); err != nil {
		return nil, err
	}
	compiled, err := e.Compile()
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(compiled.Config, &config); err != nil {
		return nil, err
	}
	delete(config["terraform"].(map[string]any), "backend")
	return config, nil
}

func writeConfiguration(t *testing.T, dir string, config map[string]any) {
	text, err := json.MarshalIndent(config, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "main.tf.json"), text)
}

func applyConfiguration(t *testing.T, dir string, config map[string]any) result {
	writeConfiguration(t, dir, config)
	if _, err := os.Stat(filepath.Join(dir, ".terraform")); err != nil {
		if err := runTool(t, dir, "init"); err != nil {
			t.Fatal(err)
		}
	}
	if err := runTool(t, dir, "apply", "-auto-approve", "-refresh=false", "-parallelism=50"); err != nil {
		t.Fatal(err)
	}

	var state struct {
		Outputs   map[string]struct{ Value any }
		Resources []struct {
			Name      string
			Instances []struct{ Attributes map[string]any }
		}
	}
	data, err := os.ReadFile(filepath.Join(dir, "terraform.tfstate"))
	if err := errors.Join(err, json.Unmarshal(data, &state)); err != nil {
		t.Fatal(err)
	}
	all := map[string]map[string]any{}
	for _, r := range state.Resources {
		all[r.Name] = r.Instances[0].Attributes
		for _, dynamic := range []string{"input", "outputs"} { // stored with their types
			if typed, is := all[r.Name][dynamic].(map[string]any); is {
				all[r.Name][dynamic] = typed["value"]
			}
		}
	}
	return result{resources: all, outputs: state.Outputs}
}

func runTool(t *testing.T, dir string, args ...string) error {
	cmd := exec.CommandContext(t.Context(), tooltest.Path(t, "tofu"), append(args, "-no-color")...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "TF_CLI_CONFIG_FILE="+tooltest.Path(t, "tofurc"))
	_, err := cmd.Output()
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		return fmt.Errorf("tofu %s: %w\n%s", args[0], err, exit.Stderr)
	}
	return err
}

func writeFile(t *testing.T, name string, data []byte) {
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
