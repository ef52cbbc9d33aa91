//go:build integration && unix

package modeltest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file answers the calls that testdata/tool forwards.

// A call is one run of the tool.
type call struct {
	dir, data string
	variables string // the TF_VAR_ entries, separated by spaces
	args      []string
}

// stack returns the key of the stack, which also ends the path of a preview's directory.
func (c call) stack() string { return filepath.Base(filepath.Dir(c.dir)) + "/" + filepath.Base(c.dir) }

func (c call) planFile() string {
	for _, arg := range c.args {
		if file, ok := strings.CutPrefix(arg, "-out="); ok {
			return file
		}
	}
	return c.args[len(c.args)-1]
}

// serveTool answers one call at a time, until the listener is closed.
func (w *world) serveTool(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}

		if request, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
			fields := strings.Split(strings.TrimSuffix(request, "\n"), "\x00")
			output, exit, err := w.runTool(call{fields[0], fields[1], fields[2], fields[3:]})
			if err != nil {
				w.running.toolFailed = true
				output, exit = err.Error(), 1
			}
			fmt.Fprintf(conn, "%c%s", exit, output)
		}
		conn.Close()
	}
}

func (w *world) runTool(c call) (output string, exit int, err error) {
	if w.faults[c.stack()] == c.args[0] {
		return "", 0, diagnostic{"Service unavailable", "The fault was injected."}
	}

	switch c.args[0] {
	case "version":
		return encode(document{"terraform_version": toolVersion}), 0, nil
	case "providers":
		return schemaJSON(), 0, nil
	case "output":
		return encode(outputsJSON(w.states[w.stacks[c.stack()].state].outputs)), 0, nil
	case "init":
		if w.stacks[c.stack()] == nil { // only the backend, for reading outputs
			return "", 0, nil
		}
		backend := document{"type": "local", "config": document{"path": statePath(w.stacks[c.stack()].state), "workspace_dir": nil}}
		writeFile(filepath.Join(c.dir, ".terraform", "terraform.tfstate"), encode(document{"version": 3, "backend": backend}))
		return "", 0, nil
	case "state":
		name := w.findState(c)
		switch c.args[1] {
		case "rm":
			w.releaseObjects(name, c.args)
		case "push":
			w.pushState(name, readFile(c.args[len(c.args)-1]))
			return "", 0, nil
		}
		return stateJSON(name, w.states[name]), 0, nil
	case "plan":
		exit, err := w.toolPlan(c)
		return "", exit, err
	case "show":
		return w.toolShow(c), 0, nil
	case "apply":
		return "", 0, w.toolApply(w.openPlan(c.planFile()))
	}
	panic(fmt.Sprintf("the stand-in tool does not implement %q", c.args))
}

// toolPlan writes a plan file, which has a line that makes it unique and then the plan's JSON.
func (w *world) toolPlan(c call) (exit int, err error) {
	if w.stacks[c.stack()] == nil {
		writeFile(c.planFile(), "reads\n"+w.planReads(c.dir))
		return 0, nil
	}

	p := &plan{
		number: len(w.plans), stack: c.stack(), config: w.stacks[c.stack()].clone(), madeBy: w.running,
		invokes: slices.Contains(c.args, invokeFlag[1:]),
		destroy: slices.Contains(c.args, "-destroy"), previewed: previewedOutputs(c.dir), staged: readStaged(c.data),
	}
	if p.config.inputs {
		p.passed = passedOutputs(c, p.config)
		if strings.Contains(c.dir, "/mirror/") {
			p.previewed = p.passed
		}
	}
	w.notePreview(p)
	if err := w.computePlan(p); err != nil {
		return 0, err
	}

	content := fmt.Sprintf("plan %d\n%s", len(w.plans), planJSON(p))
	w.plans[content] = p
	writeFile(c.planFile(), packPlan(p, content))
	if p.hasChanges() {
		return 2, nil
	}
	return 0, nil
}

func (w *world) toolShow(c call) string {
	if c.planFile() == "-json" { // no file
		return shownStateJSON(w.states[w.stacks[c.stack()].state])
	}

	content := readPlanEntry(c.planFile(), modelEntry)
	if p := w.plans[content]; p != nil && p.madeBy == w.running {
		w.running.plans[p.stack] = p
	}

	_, shown, _ := strings.Cut(content, "\n")
	return shown
}

func (w *world) toolApply(p *plan) error {
	if w.faults[p.stack] == "lock" {
		return diagnostic{"Error acquiring the state lock", "Lock Info:\n  ID: 1"}
	}

	w.checkApply(p)
	p.applied = true
	defer w.writeStates()
	defer w.checkNothingLost()

	if w.faults[p.stack] == "halfway" {
		w.applyChanges(p, p.changes[:(len(p.changes)+1)/2])
		return diagnostic{"Quota exceeded", "The fault was injected."}
	}

	w.applyPlan(p)
	w.running.applied = append(w.running.applied, p)
	return nil
}

var (
	overriddenRead = regexp.MustCompile(`(?s)data "terraform_remote_state" "(\w+)" \{(.*?)\n\}`)
	plannedOutput  = regexp.MustCompile(`"(\w+)" = (?:"(.*)"|.*uuid\(\))`)
)

// previewedOutputs returns the outputs that a preview's override file sets, by state.
func previewedOutputs(dir string) map[string]outputs {
	override, _ := os.ReadFile(filepath.Join(dir, "assize_preview_override.tf")) // only a preview has it

	all := map[string]outputs{}
	for _, block := range overriddenRead.FindAllStringSubmatch(string(override), -1) {
		values := outputs{}
		for _, output := range plannedOutput.FindAllStringSubmatch(block[2], -1) {
			values[output[1]] = output[2]
			if output[2] == "" {
				values[output[1]] = unknown
			}
		}
		all[stateOfLabel(block[1])] = values
	}
	return all
}

// passedOutputs returns the values that the tool's variables have, by state.
func passedOutputs(c call, of *config) map[string]outputs {
	all, code := map[string]outputs{}, readFile(filepath.Join(c.dir, "main.tf"))
	for entry := range strings.FieldsSeq(c.variables) {
		name, value, _ := strings.Cut(strings.TrimPrefix(entry, "TF_VAR_"), "=")
		if !strings.Contains(code, "var."+name) { // a preview has replaced it
			value = unknown
		}
		e := of.resources[name].value
		if all[e.state] == nil {
			all[e.state] = outputs{}
		}
		all[e.state][e.output] = value
	}
	return all
}

// planReads plans the configuration that an apply generates to read upstream outputs again.
func (w *world) planReads(dir string) string {
	var generated struct {
		Variable map[string]struct {
			Default map[string]struct{ Config struct{ Path string } }
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.tf.json"))
	must(err)
	must(json.Unmarshal([]byte(readFile(files[0])), &generated))

	var reads []document
	for name, read := range generated.Variable["assize_reads"].Default {
		state := stateOfLabel(strings.TrimSuffix(filepath.Base(read.Config.Path), ".tfstate"))
		reads = append(reads, readJSON(name, read.Config.Path, w.states[state].outputs))
	}
	return encode(document{"prior_state": document{"values": valuesJSON(reads, nil)}})
}
