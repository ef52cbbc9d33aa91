package unitrun

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/support/redact"
)

// Terragrunt passes a sensitive output on as an ordinary value, so the next unit can publish it in an
// ordinary output. Assize treats that second output as sensitive too (docs/reference/terragrunt.md#secrets).

// An inheritance finds the sensitive outputs of a unit's upstreams, direct or not.
type inheritance struct {
	unit    *Unit
	tool    string
	sources map[string]*rootmodule.Source

	known  Outputs // the upstreams' outputs that have been read
	marked Outputs // the cached results of [inheritance.outputsOf]
}

func (h *inheritance) reset(known Outputs) { h.known, h.marked = known, Outputs{} }

func (h *inheritance) sourceOf(u *Unit) *rootmodule.Source {
	if h.sources[u.Dir] == nil {
		var dirs []string
		for _, dir := range u.ModuleDirs() {
			dirs = append(dirs, u.absolutePath(dir))
		}
		h.sources[u.Dir] = rootmodule.ReadSource(h.tool, dirs)
	}
	return h.sources[u.Dir]
}

// An outputName names an output of the unit in dir. An empty name stands for all the unit's outputs.
type outputName struct{ dir, name string }

func (u *Unit) referencedOutputs() (all []outputName) {
	for _, ref := range u.Refs() {
		for _, dir := range possibleDirs(u.findDependency(ref.Dependency)) {
			all = append(all, outputName{dir, ref.Key})
		}
	}
	return all
}

// indirectOutputs returns the outputs that the unit's direct and indirect upstreams refer to in their own dependencies.
func (h *inheritance) indirectOutputs() (all []outputName) {
	dirs := h.unit.Upstreams()
	for i := 0; i < len(dirs); i++ {
		other := h.unit.upstreamUnits()[dirs[i]]
		if other == nil {
			continue
		}
		for _, output := range other.referencedOutputs() {
			all = append(all, output)
			if !slices.Contains(dirs, output.dir) {
				dirs = append(dirs, output.dir)
			}
		}
	}
	return all
}

// outputsOf returns the outputs that an upstream is known to have or that its module declares.
// An output is marked as sensitive if it derives from a secret that the upstream receives.
func (h *inheritance) outputsOf(dir string) map[string]Output {
	if outputs, done := h.marked[dir]; done {
		return outputs
	}
	outputs, other := map[string]Output{}, h.unit.upstreamUnits()[dir]
	maps.Copy(outputs, h.known[dir])
	h.marked[dir] = outputs
	if other == nil {
		return outputs
	}
	source := h.sourceOf(other)
	for name, sensitive := range source.Outputs {
		if _, known := outputs[name]; !known {
			outputs[name] = Output{Sensitive: sensitive}
		}
	}
	received := h.receivedBy(other)
	if !received.HasSensitive() {
		return outputs
	}
	var inputs []string
	for name, declared := range source.Variables {
		if !declared && other.GetsSecret(name, received) { // the tool itself tracks the variables that are declared sensitive
			inputs = append(inputs, name)
		}
	}
	traced, copies := source.OutputsUsing(inputs), secret.Collector{}
	copies.Uncommon(other.Secrets(received))
	index := copies.Index()
	for name, output := range outputs {
		output.Sensitive = output.Sensitive || slices.Contains(traced, name) || index.In(output.Value)
		outputs[name] = output
	}
	return outputs
}

// receivedBy returns the dependency outputs that the unit u refers to, each with its sensitivity.
func (h *inheritance) receivedBy(u *Unit) Outputs {
	received := Outputs{}
	for _, used := range u.referencedOutputs() {
		if received[used.dir] == nil {
			received[used.dir] = map[string]Output{}
		}
		outputs := h.outputsOf(used.dir)
		if output, exists := outputs[used.name]; exists {
			received[used.dir][used.name] = output
		} else if used.name == "" {
			maps.Copy(received[used.dir], outputs)
		} else if len(h.known[used.dir]) == 0 {
			received[used.dir][used.name] = Output{Sensitive: redact.Output.IsSecret(used.name)}
		}
	}
	return received
}

// markOutputs returns the outputs that Terragrunt has read, marked as sensitive if they derive
// from a secret. behind has the values of the sensitive outputs of indirect upstreams.
func (h *inheritance) markOutputs(given Outputs) (marked Outputs, behind []any) {
	marked = Outputs{}
	for dir, outputs := range given {
		marked[dir] = maps.Clone(outputs)
		other := h.unit.upstreamUnits()[dir]
		if other == nil || len(other.Refs()) == 0 {
			continue
		}
		for name := range outputs {
			marked[dir][name] = h.outputsOf(dir)[name]
		}
	}
	for _, used := range h.indirectOutputs() {
		for name, output := range h.outputsOf(used.dir) {
			if used.name == "" || used.name == name {
				behind = append(behind, Outputs{used.dir: {name: output}}.sensitiveValues()...)
			}
		}
	}
	return marked, behind
}

// findUnread returns the sorted indirect upstreams whose outputs must be read, because they are or may be sensitive.
// In most repositories the result is empty, because local modules and earlier reads show that there is no secret.
func (h *inheritance) findUnread() (dirs []string) {
	indirect := h.indirectOutputs()
	for _, used := range indirect {
		other := h.unit.upstreamUnits()[used.dir]
		if other == nil {
			continue
		}
		outputs := h.outputsOf(used.dir)
		output, exists := outputs[used.name]
		if used.name == "" {
			output.Sensitive, exists = Outputs{used.dir: outputs}.HasSensitive(), other.Source.Module != ""
		}
		if output.Sensitive || !exists && len(h.known[used.dir]) == 0 {
			dirs = append(dirs, used.dir)
		}
	}
	slices.Sort(dirs)
	dirs = slices.Compact(dirs)
	// The units that pass a secret on are read too, because a copy of a secret can be recognised only by its value.
	for i := 0; i < len(dirs); i++ {
		for _, used := range indirect {
			other := h.unit.upstreamUnits()[used.dir]
			if other != nil && !slices.Contains(dirs, used.dir) && slices.Contains(other.Upstreams(), dirs[i]) {
				dirs = append(dirs, used.dir)
			}
		}
	}
	slices.Sort(dirs)
	return slices.DeleteFunc(dirs, func(dir string) bool { return slices.Contains(h.unit.Upstreams(), dir) })
}
