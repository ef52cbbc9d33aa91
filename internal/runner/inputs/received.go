package inputs

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/outputindex"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/settings"
)

// This file makes a [Set] the [masking.Receiver] of its stack.

// UnmarkedOutputs returns the outputs that have been passed to variables which are not sensitive.
func (s *Set) UnmarkedOutputs() []secret.Reading { return s.unmarked }

// ReceivedVariables returns the output that each input passes.
func (s *Set) ReceivedVariables() rootmodule.Received {
	return outputindex.ReceivedInputs(s.work.Settings.Inputs)
}

// DroppedVariables returns the variables whose input the change removes, or points at another output.
func (s *Set) DroppedVariables(former map[string][]byte) (variables []string) {
	path := filepath.Join(s.work.Root, s.work.Settings.Path, settings.DirectoryFile)
	text, isEdited := former[path]
	if !isEdited {
		return nil
	}
	current, _ := os.ReadFile(path) // the change may delete the file
	before := s.parseInputs(text)
	after := s.parseInputs(current)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		isKept := before[name].Stack.Value == after[name].Stack.Value && before[name].Output.Value == after[name].Output.Value
		if before[name].Stack.Value != "" && !isKept {
			variables = append(variables, name)
		}
	}
	return variables
}

// parseInputs returns the stack's inputs in a directory's settings. Invalid settings have none, because no plan accepts them.
func (s *Set) parseInputs(text []byte) map[string]settings.Input {
	inputs := map[string]settings.Input{}
	dir, err := settings.ParseDirectory(settings.DirectoryFile, text)
	if err != nil {
		return inputs
	}
	maps.Copy(inputs, dir.Inputs)
	for _, instance := range dir.Instances {
		if instance.Name.Value == s.work.Settings.Instance {
			maps.Copy(inputs, instance.Inputs)
		}
	}
	return inputs
}
