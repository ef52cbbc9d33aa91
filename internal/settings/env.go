package settings

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A Variable is the value of an environment variable at one level: either one value for all modes or
// one per mode. nil leaves the variable as it is.
type Variable struct {
	Plan, Apply, Drift *Text
	At                 Position
}

var variableName = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*$`)

// reserved lists the variable prefixes that files may not set, because Assize and the CI service
// own them.
var reserved = []string{"ASSIZE_", "GITHUB_", "ACTIONS_", "RUNNER_"}

// wrongVariable explains why a name cannot be set (docs/reference/configuration.md#environment-variables).
func wrongVariable(name string) string {
	if !variableName().MatchString(name) {
		return fmt.Sprintf("invalid environment variable name %q: use letters, digits and underscores, with no leading digit", strict.Cut(name))
	}
	upper := strings.ToUpper(name)
	for _, prefix := range reserved {
		if strings.HasPrefix(upper, prefix) {
			return fmt.Sprintf("%s is reserved: it begins with %s", name, prefix)
		}
	}
	if upper == "PATH" || upper == "HOME" {
		return name + " is reserved"
	}
	return ""
}

// CanSetVariable reports whether name is valid and not reserved.
func CanSetVariable(name string) bool { return wrongVariable(name) == "" }

func (r *reader) readEnv() map[string]Variable {
	r.shape.Set("env", variablesSchema(variableName().String(), string(Plan), string(Apply), string(Drift)))
	env := map[string]Variable{}
	for _, m := range r.readMembers("env") {
		name := m.Key.Text
		if wrong := wrongVariable(name); wrong != "" {
			r.Fault(m.Key, "env: %s", wrong)
		}
		env[name] = r.readVariable("env."+strict.Cut(name), m)
	}
	return env
}

func (r *reader) readVariable(called string, m strict.Member) Variable {
	v := Variable{At: r.positionOf(m.Key)}
	if m.Value.Kind != strict.Object {
		t := r.readValue(called, m.Value)
		v.Plan, v.Apply, v.Drift = t, t, t
		return v
	}
	modes := newReader(r.Diagnostics, r.File, r.keyPath(called), m.Value)
	modes.Fields([]string{string(Plan), string(Apply), string(Drift)})
	for mode, to := range map[Mode]**Text{Plan: &v.Plan, Apply: &v.Apply, Drift: &v.Drift} {
		if n, ok := modes.Got[string(mode)]; ok {
			*to = r.readValue(called+"."+string(mode), n)
		}
	}
	return v
}

// readValue reads one value, which may be empty and may be a template. Errors never quote it.
func (r *reader) readValue(called string, n strict.Node) *Text {
	t := r.textOf(n)
	if n.Kind != strict.Text {
		r.Fault(n, "%s is %s, want a string%s", called, n.Kind, inQuotes(n))
	} else if wrong := t.validate(nil); wrong != "" {
		r.Fault(n, "%s: %s", called, hideSecretTemplate(called, n.Text, wrong))
	}
	return &t
}
