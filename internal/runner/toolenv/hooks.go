package toolenv

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// SetFromHook gives the tool a NAME=VALUE entry that a hook has written.
func (l *Layers) SetFromHook(hook, entry string) {
	if strings.HasSuffix(hook, "-apply") && strings.HasPrefix(entry, rootmodule.EnvPrefix) {
		l.applyVars = append(l.applyVars, entry)
	} else {
		l.hookEnv = append(l.hookEnv, entry)
	}
	l.Export(entry)
}

// IsFromHook reports whether a hook has set a NAME=VALUE entry. It ignores the TF_VAR_
// entries of an apply's hooks, which cannot affect a plan.
func (l *Layers) IsFromHook(entry string) bool { return slices.Contains(l.hookEnv, entry) }

// RestoreHookVariable gives an input variable the value that the pre-plan hook gave it for a
// saved plan. As during that plan, the value overrides the environment and the settings.
func (l *Layers) RestoreHookVariable(name, text string) {
	entry := rootmodule.EnvPrefix + name + "=" + text
	l.Export(entry)
	l.restoredVars = append(l.restoredVars, entry)
}

// DropRestoredVariables undoes [Layers.RestoreHookVariable], so that the pre-plan hook of a
// replan starts from the same environment as the first time.
func (l *Layers) DropRestoredVariables() {
	restored := l.restoredVars
	l.restoredVars = nil
	for _, entry := range restored {
		name, _, _ := strings.Cut(entry, "=")
		l.Unset(name)
		for _, original := range l.ForMode(l.work.Mode) {
			if strings.HasPrefix(original, name+"=") {
				l.Export(original)
			}
		}
	}
}
