package runner

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/unitmarks"
)

// SensitiveUses follows the sensitive outputs through the initialised module.
func (s *Stack) SensitiveUses() unitmarks.Uses {
	names := s.sensitiveInputs()
	if len(names) == 0 {
		return unitmarks.Uses{Secrets: s.dependencySecrets(), Former: s.formerUses()}
	}
	tracer := s.traceInputs(names)
	return unitmarks.Uses{Variables: names, Arguments: tracer.Arguments(), Outputs: tracer.Outputs(), Parts: tracer.Parts(),
		Secrets: s.dependencySecrets(), Former: s.formerUses()}
}

func (s *Stack) traceInputs(names []string) *rootmodule.InputTracer {
	return rootmodule.NewInputTracer(s.Session.Dir, s.Session.DataDir(), s.Session.Tool.Name, names)
}

// sensitiveInputs returns the sorted variables that get a sensitive output and are not declared sensitive.
func (s *Stack) sensitiveInputs() (names []string) {
	if s.unit == nil || s.unit.scanned == nil {
		return nil
	}
	secrets := s.dependencySecrets()
	if !s.unit.outputs.HasSensitive() && !s.unit.expected.HasSensitive() {
		return nil
	}
	variables := s.Module().Variables
	inputs := s.unitInputs()
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		holds := func(secret string) bool {
			quoted, _ := json.Marshal(secret) // a string always encodes
			return secret != "" && (inputs[name] == secret || strings.Contains(inputs[name], string(quoted)))
		}
		refers := s.unit.scanned.GetsSecret(name, s.unit.outputs) || s.unit.scanned.GetsSecret(name, s.unit.expected)
		if !variables[name].Sensitive && (refers || slices.ContainsFunc(secrets, holds)) {
			names = append(names, name)
		}
	}
	return names
}

// findInputSecrets returns the texts of the inputs that are computed from a sensitive output, for
// the output of hooks. Objects and longer texts have public parts too.
func (s *Stack) findInputSecrets() (texts []string) {
	if !s.unit.outputs.HasSensitive() {
		return nil
	}
	for name, text := range s.unitInputs() {
		isObject := json.Valid([]byte(text)) && strings.ContainsAny(text, "{[")
		hasPublicParts := isObject || strings.Contains(text, "\n")
		if s.unit.scanned.GetsSecret(name, s.unit.outputs) && !hasPublicParts && !secret.IsCommon(text) {
			texts = append(texts, text)
		}
	}
	return texts
}

func (s *Stack) noteOutputs() {
	s.unit.outputs, s.unit.secrets = s.unit.run.Outputs()
	s.maskSecrets()
}

// dependencySecrets returns the strings in the sensitive outputs of a unit's dependencies.
func (s *Stack) dependencySecrets() []string {
	if s.unit == nil {
		return nil
	}
	return rootmodule.Strings(s.unit.secrets)
}

// SetFormerInputs names the inputs of a unit that earlier commits gave a sensitive output.
func (s *Stack) SetFormerInputs(names []string) {
	if s.unit != nil {
		s.unit.formerInputs = names
	}
}

func (s *Stack) formerUses() unitmarks.FormerUses {
	if s.unit == nil || len(s.unit.formerInputs) == 0 {
		return unitmarks.FormerUses{Anywhere: s.generatesSecrets()}
	}
	tracer := s.traceInputs(s.unit.formerInputs)
	return unitmarks.FormerUses{Anywhere: slices.Contains(s.unit.formerInputs, scan.AnyInput) || s.generatesSecrets(), Arguments: tracer.Arguments(), Outputs: tracer.Outputs()}
}

// generatesSecrets reports whether the state may hold an earlier value of a secret in a generated file.
func (s *Stack) generatesSecrets() bool {
	return s.unit != nil && s.unit.scanned != nil && s.unit.scanned.GeneratesSecrets(s.unit.outputs)
}
