package inputs

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/settings"
)

// This file makes a [Set] the [masking.Receiver] of its stack.

// UnmarkedOutputs returns the outputs that have been passed to variables which are not sensitive.
func (s *Set) UnmarkedOutputs() []secret.Reading { return s.unmarked }

// ReceivedVariables returns the output that each input passes.
func (s *Set) ReceivedVariables() rootmodule.Received {
	received := rootmodule.Received{}
	for _, in := range s.work.Settings.Inputs {
		received[in.Variable] = []string{in.Output}
	}
	return received
}

// DroppedVariables returns the variables whose input the change removes, or points at another output.
func (s *Set) DroppedVariables(former rootmodule.Version) (variables []string) {
	path := filepath.Join(s.work.Root, s.work.Settings.Path, settings.DirectoryFile)
	current, _ := os.ReadFile(path) // the change may delete the file
	after := s.parseInputs(current)
	for _, text := range findFormerSettings(former, path) {
		for name, before := range s.parseInputs(text) {
			isKept := before.Stack.Value == after[name].Stack.Value && before.Output.Value == after[name].Output.Value
			if before.Stack.Value != "" && !isKept {
				variables = append(variables, name)
			}
		}
	}
	slices.Sort(variables)
	return slices.Compact(variables)
}

// findFormerSettings returns the texts that the settings file at path may have had, if the change edits it. A directory
// with a new file may be a renamed one, so any settings file that the change deletes may have been its own.
func findFormerSettings(former rootmodule.Version, path string) (texts [][]byte) {
	if former[path] != nil {
		return [][]byte{former[path]}
	}
	hasNewFile := false
	for name, text := range former {
		hasNewFile = hasNewFile || text == nil && filepath.Dir(name) == filepath.Dir(path)
		if filepath.Base(name) != settings.DirectoryFile {
			continue
		}
		if _, err := os.Stat(name); err != nil {
			texts = append(texts, text)
		}
	}
	if !hasNewFile {
		return nil
	}
	return texts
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
