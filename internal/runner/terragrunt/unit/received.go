package unit

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/outputindex"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// This file makes a [Unit] the [masking.Receiver] of its stack.

// UnmarkedOutputs returns the dependency outputs that Terragrunt has read, apart from the sensitive ones.
func (u *Unit) UnmarkedOutputs() (readings []secret.Reading) {
	for _, dir := range slices.Sorted(maps.Keys(u.outputs)) {
		for _, name := range slices.Sorted(maps.Keys(u.outputs[dir])) {
			if output := u.outputs[dir][name]; !output.Sensitive {
				readings = append(readings, secret.Reading{Name: name, Value: output.Value, Output: true})
			}
		}
	}
	return readings
}

// ReceivedVariables returns the dependency outputs that each variable of the module gets.
func (u *Unit) ReceivedVariables() rootmodule.Received {
	if u.scanned == nil {
		return nil
	}
	return outputindex.ReceivedByUnit(u.scanned.Unit, slices.Collect(maps.Keys(u.work.Module().Variables)))
}

// DroppedVariables returns nil, because [Unit.SetFormerInputs] covers them.
func (u *Unit) DroppedVariables(rootmodule.Version) []string { return nil }
