package toolenv

import (
	"slices"

	"github.com/assize-iac/assize/internal/tofu"
)

// SetFromUnit gives the tool a NAME=VALUE entry from Terragrunt.
func (l *Layers) SetFromUnit(entry string) {
	l.unitEnv = append(l.unitEnv, entry)
	l.session.Tool.Env = append(slices.Clip(l.session.Tool.Environ()), entry)
}

// UnitEntries returns the NAME=VALUE entries that Terragrunt has set.
func (l *Layers) UnitEntries() []string { return l.unitEnv }

// unitVariables returns the variables that Terragrunt has set.
func (l *Layers) unitVariables() map[string]string {
	if len(l.unitEnv) == 0 {
		return nil
	}
	return tofu.Tool{Env: l.unitEnv}.Matching(func(string) bool { return true })
}

// RestoreUnit reapplies the unit's variables to the session, after the caller has reset its environment.
func (l *Layers) RestoreUnit() {
	l.session.Tool.Env = slices.Concat(l.session.Tool.Environ(), l.unitEnv)
}

// DropUnit takes Terragrunt's entries away from the tool.
func (l *Layers) DropUnit() {
	l.session.Tool.Env = withoutEntries(l.session.Tool.Env, l.unitEnv)
	l.unitEnv = nil
}
