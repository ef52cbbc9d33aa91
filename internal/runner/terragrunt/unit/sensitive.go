package unit

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
)

// SensitiveUses returns the variables, arguments and outputs of the initialised module that
// the sensitive outputs of dependencies reach.
func (u *Unit) SensitiveUses() unitmarks.Uses {
	names := u.sensitiveInputs()
	if len(names) == 0 {
		return unitmarks.Uses{Secrets: u.dependencySecrets(), Former: u.formerUses()}
	}
	tracer := u.traceInputs(names)
	return unitmarks.Uses{Variables: names, Arguments: tracer.Arguments(), Outputs: tracer.Outputs(), Parts: tracer.Parts(),
		Secrets: u.dependencySecrets(), Former: u.formerUses()}
}

func (u *Unit) traceInputs(names []string) *rootmodule.InputTracer {
	return rootmodule.NewInputTracer(u.work.ToolDir(), u.work.Session().DataDir(), u.work.Tool().Name, names)
}

// sensitiveInputs returns the sorted variables that get a sensitive output and are not declared sensitive.
func (u *Unit) sensitiveInputs() (names []string) {
	if u.scanned == nil {
		return nil
	}
	secrets := u.dependencySecrets()
	if !u.outputs.HasSensitive() && !u.expected.HasSensitive() {
		return nil
	}
	variables := u.work.Module().Variables
	inputs := u.storedInputs()
	usesFile := len(u.scanned.Blocks["variables"]) > 0
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if _, inEnvironment := inputs[name]; !inEnvironment && (!usesFile || variables[name].Ephemeral) {
			continue
		}
		holds := func(secret string) bool {
			quoted, _ := json.Marshal(secret) // a string always encodes
			return secret != "" && (inputs[name] == secret || strings.Contains(inputs[name], string(quoted)))
		}
		refers := u.scanned.GetsSecret(name, u.outputs) || u.scanned.GetsSecret(name, u.expected)
		if !variables[name].Sensitive && (refers || slices.ContainsFunc(secrets, holds)) {
			names = append(names, name)
		}
	}
	return names
}

// findInputSecrets returns the values of the inputs that are computed from a sensitive output, so that they are
// masked in the output of hooks. It skips objects, lists and multi-line texts, which have public parts too.
func (u *Unit) findInputSecrets() (texts []string) {
	if !u.outputs.HasSensitive() {
		return nil
	}
	for name, text := range u.storedInputs() {
		isObject := json.Valid([]byte(text)) && strings.ContainsAny(text, "{[")
		hasPublicParts := isObject || strings.Contains(text, "\n")
		if u.scanned.GetsSecret(name, u.outputs) && !hasPublicParts && !secret.IsCommon(text) {
			texts = append(texts, text)
		}
	}
	return texts
}

func (u *Unit) noteOutputs() {
	u.outputs, u.sensitiveValues = u.run.Outputs()
	u.secrets.SetFromDependencies(u.dependencySecrets())
}

// dependencySecrets returns the strings in the sensitive outputs of a unit's dependencies. It omits
// the attributes that are clearly not secret, such as the host in an object with connection details.
func (u *Unit) dependencySecrets() []string {
	collected := secret.Collector{}
	collected.All(u.sensitiveValues)
	return slices.DeleteFunc(rootmodule.Strings(u.sensitiveValues), collected.IsPlain)
}

// SetFormerInputs records the unit's inputs that got a sensitive output in earlier commits.
// The state may still hold those values, so they are masked too.
func (u *Unit) SetFormerInputs(names []string) {
	u.formerInputs = names
}

func (u *Unit) formerUses() unitmarks.FormerUses {
	if len(u.formerInputs) == 0 {
		return unitmarks.FormerUses{Anywhere: u.generatesSecrets()}
	}
	tracer := u.traceInputs(u.formerInputs)
	return unitmarks.FormerUses{Anywhere: slices.Contains(u.formerInputs, scan.AnyInput) || u.generatesSecrets(), Arguments: tracer.Arguments(), Outputs: tracer.Outputs()}
}

// generatesSecrets reports whether the state may hold an earlier value of a secret in a generated file.
func (u *Unit) generatesSecrets() bool {
	return u.scanned != nil && u.scanned.GeneratesSecrets(u.outputs)
}
