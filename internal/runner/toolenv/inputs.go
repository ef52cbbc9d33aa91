package toolenv

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/tfconfig/rootmodule"
)

// Inputs returns the upstream outputs that the tool gets, by variable.
func (l *Layers) Inputs() map[string]string { return l.inputTexts }

// DropInputs takes the upstream outputs away from the tool.
func (l *Layers) DropInputs() {
	l.current = withoutEntries(l.tool().Environ(), l.inputEntries())
	clear(l.inputTexts)
}

// AddInput records an upstream output for [Layers.ExportInputs].
func (l *Layers) AddInput(variable, text string) { l.inputTexts[variable] = text }

// ExportInputs gives the tool the recorded upstream outputs.
func (l *Layers) ExportInputs() { l.Export(l.inputEntries()...) }

func (l *Layers) inputEntries() (env []string) {
	for _, name := range slices.Sorted(maps.Keys(l.inputTexts)) {
		env = append(env, rootmodule.EnvPrefix+name+"="+l.inputTexts[name])
	}
	return env
}
