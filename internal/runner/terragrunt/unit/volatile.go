package unit

import (
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/tfconfig/rootmodule"
)

// PinVolatile gives the inputs of a unit that differ on each evaluation the values of an earlier plan.
func (u *Unit) PinVolatile(planned rootmodule.Values) {
	u.pinned = planned
	u.restoreVolatile()
}

// restoreVolatile replaces the values that Terragrunt has just computed.
func (u *Unit) restoreVolatile() {
	if len(u.pinned) == 0 || len(u.volatile.Inputs) == 0 {
		return
	}
	names := u.volatile.Inputs
	if u.command[0] == "plan" { // a dependency's apply may have changed the others for good reason
		names = u.volatile.Stamps
	}

	m := u.work.Module()
	inputs := u.storedInputs()
	for _, name := range names {
		_, isInput := inputs[name]
		if value, stored := u.pinned[name]; stored && isInput {
			if text, ok := m.Text(name, value); ok {
				u.env.SetFromUnit(rootmodule.EnvPrefix + name + "=" + text)
			}
		}
	}
}

// IsVolatileFile reports whether Terragrunt generates a configuration file anew each time. An apply uses the plan's copy.
func (u *Unit) IsVolatileFile(name string) bool {
	return slices.Contains(u.volatile.Files, filepath.ToSlash(name))
}
