package runner

import (
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/rootmodule"
)

// PinVolatile gives the inputs of a unit that differ on each evaluation the values of an earlier plan.
func (s *Stack) PinVolatile(planned rootmodule.Values) {
	if s.unit != nil {
		s.unit.pinned = planned
		s.restoreVolatile()
	}
}

// restoreVolatile replaces the values that Terragrunt has just computed.
func (s *Stack) restoreVolatile() {
	u := s.unit
	if len(u.pinned) == 0 || len(u.volatile.Inputs) == 0 {
		return
	}
	names := u.volatile.Inputs
	if u.command[0] == "plan" { // a dependency's apply may have changed the others for good reason
		names = u.volatile.Stamps
	}

	m := s.Module()
	inputs := s.unitInputs()
	for _, name := range names {
		_, isInput := inputs[name]
		if value, stored := u.pinned[name]; stored && isInput {
			if text, ok := m.Text(name, value); ok {
				s.setUnitEnv(rootmodule.EnvPrefix + name + "=" + text)
			}
		}
	}
}

// isVolatileFile reports whether Terragrunt generates a configuration file anew each time. An apply uses the plan's copy.
func (s *Stack) isVolatileFile(name string) bool {
	return s.unit != nil && slices.Contains(s.unit.volatile.Files, filepath.ToSlash(name))
}
