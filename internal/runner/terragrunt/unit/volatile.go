package unit

import (
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// PinVolatile makes the unit's volatile inputs keep the values that an earlier plan stores.
// An input is volatile if it differs on each evaluation, as timestamp() does.
func (u *Unit) PinVolatile(planned rootmodule.Values) {
	u.pinned = planned
	u.restoreVolatile()
}

// restoreVolatile replaces the values that Terragrunt has just computed for volatile inputs
// with the values from [Unit.PinVolatile].
func (u *Unit) restoreVolatile() {
	if len(u.pinned) == 0 || len(u.volatile.Inputs) == 0 {
		return
	}
	names := u.volatile.Inputs
	if u.command[0] == "plan" {
		// A replan reuses only the earlier time stamps and random IDs. Other inputs are computed again, because the
		// apply of a dependency may have changed them.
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

// IsVolatileFile reports whether Terragrunt generates a configuration file with different
// content each time. An apply uses the copy in the plan file.
func (u *Unit) IsVolatileFile(name string) bool {
	return slices.Contains(u.volatile.Files, filepath.ToSlash(name))
}
