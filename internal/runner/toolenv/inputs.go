package toolenv

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// Inputs returns the upstream outputs that the tool gets, by variable.
func (l *Layers) Inputs() map[string]string { return l.inputTexts }

// DropInputs removes the TF_VAR_ entries with upstream outputs from the tool's environment.
func (l *Layers) DropInputs() {
	l.current = withoutEntries(l.tool().Environ(), l.inputEntries())
	clear(l.inputTexts)
}

// AddInput records an upstream output for [Layers.ExportInputs].
func (l *Layers) AddInput(variable, text string) { l.inputTexts[variable] = text }

// ExportInputs adds the recorded upstream outputs to the tool's environment, as TF_VAR_ entries.
func (l *Layers) ExportInputs() { l.Export(l.inputEntries()...) }

func (l *Layers) inputEntries() (env []string) {
	for _, name := range slices.Sorted(maps.Keys(l.inputTexts)) {
		env = append(env, rootmodule.EnvPrefix+name+"="+l.inputTexts[name])
	}
	return env
}
