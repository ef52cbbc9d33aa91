package toolenv

import (
	"github.com/assize-iac/assize/internal/tofu"
)

// SetFromUnit gives the tool a NAME=VALUE entry from Terragrunt.
func (l *Layers) SetFromUnit(entry string) {
	l.unitEnv = append(l.unitEnv, entry)
	l.Export(entry)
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

// RestoreUnit adds Terragrunt's variables to the environment again. It is needed when
// Terragrunt set them inside a [Layers.BeginScope] that has ended.
func (l *Layers) RestoreUnit() {
	l.Export(l.unitEnv...)
}

// DropUnit removes the variables that Terragrunt has set from the tool's environment.
func (l *Layers) DropUnit() {
	l.current = withoutEntries(l.current, l.unitEnv)
	l.unitEnv = nil
}
