// Package login selects the variables and the cloud identities of a generated pipeline's job
// (docs/reference/ci.md#logins).
package login

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Purpose is the work for which a job logs in.
type Purpose string

// The purposes of a login. A job that applies without waiting for approval has the purpose PlanAndApply.
const (
	Plan         Purpose = "plan"
	Apply        Purpose = "apply"
	PlanAndApply Purpose = "plan-and-apply"
)

// LinesSuffix ends the name of the GitHub secret that holds a login's NAME=VALUE lines. The name starts with the
// login's prefix.
const LinesSuffix = "ENV"

// Names are the CI variables of one environment.
type Names struct {
	Plain        string // the variable with the NAME=VALUE lines that are not secret
	Secrets      string // on GitHub, the secret with NAME=VALUE lines
	SecretPrefix string // the prefix of the names of CI variables that each hold a single secret
	PlanPrefix   string
	ApplyPrefix  string
}

// NamesOf returns the names for an environment such as eu-dev.
func NamesOf(environment string) Names {
	prefix := strings.ToUpper(strings.ReplaceAll(environment, "-", "_")) + "_"
	return Names{
		Plain:        prefix + "VARIABLES",
		Secrets:      prefix + "SECRETS",
		SecretPrefix: prefix + "SECRET_",
		PlanPrefix:   prefix + "PLAN_",
		ApplyPrefix:  prefix + "APPLY_",
	}
}

// LoginPrefix returns the prefix of the credentials for a purpose.
func (n Names) LoginPrefix(p Purpose) string {
	if p == Plan {
		return n.PlanPrefix
	}
	return n.ApplyPrefix
}

// A Variable is exported to the later steps of a job.
type Variable struct {
	Name, Value string
	Source      string // the name of the job's environment variable that holds exactly this value, or ""
}

// A Login holds the variables that a job exports.
type Login struct {
	onGitHub bool
	environ  map[string]string // the job's environment before the login
	exported map[string]Variable
	plain    []Variable
	secrets  []string // values that the CI service cannot mask by itself, because each is only a part of a stored secret
	inputs   []string // the names of the TF_VAR_ variables that are stored as secrets
	unusual  []string // variable names, parsed from a secret, that may really be part of a secret value; see [usualName]

	requestedPath string // the file for the OIDC token that the job requests, or ""

	Warnings []string // the warnings never show any part of a secret
}

// Read selects an environment's variables for a purpose. In rising precedence, they are the plain
// variables, the secrets, and the variables of the purpose's login.
func Read(environ []string, environment string, purpose Purpose) (*Login, error) {
	if !slices.Contains([]Purpose{Plan, Apply, PlanAndApply}, purpose) {
		return nil, problem.New(api.Invalid, "invalid --for %.50q: must be %s, %s or %s", purpose, Plan, Apply, PlanAndApply)
	}
	l := &Login{environ: map[string]string{}, exported: map[string]Variable{}}
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		l.environ[name] = value
	}
	l.onGitHub = l.environ["GITHUB_ACTIONS"] == "true"

	names := NamesOf(environment)
	var err error
	if l.plain, err = parseLines(names.Plain, l.environ[names.Plain]); err != nil {
		return nil, err
	}
	secrets, err := l.readGroup(names.Secrets, names.SecretPrefix)
	if err != nil {
		return nil, err
	}
	var planInputs []Variable
	// An unattended job must plan with the same input variables as the pull request's plan.
	if purpose == PlanAndApply {
		if planInputs, err = l.readGroup(names.PlanPrefix+LinesSuffix, names.PlanPrefix); err != nil {
			return nil, err
		}
		planInputs = slices.DeleteFunc(planInputs, func(v Variable) bool { return !strings.HasPrefix(v.Name, rootmodule.EnvPrefix) })
	}
	prefix := names.LoginPrefix(purpose)
	credentials, err := l.readGroup(prefix+LinesSuffix, prefix)
	if err != nil {
		return nil, err
	}

	for _, v := range slices.Concat(l.plain, secrets, planInputs, credentials) {
		l.exported[v.Name] = v
	}
	getenv := func(name string) string { return l.environ[name] }
	for _, name := range slices.Sorted(maps.Keys(l.exported)) {
		if err := RefuseMacro(getenv, cmp.Or(l.exported[name].Source, name), l.exported[name].Value); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// readGroup returns the variables in the NAME=VALUE lines of the secret secretName, followed by the variables whose
// names start with prefix. Only GitHub supports the lines, because GitLab cannot mask a value of several lines.
func (l *Login) readGroup(secretName, prefix string) (group []Variable, err error) {
	if l.onGitHub {
		if group, err = parseLines(secretName, l.environ[secretName]); err != nil {
			return nil, err
		}
		for _, v := range group {
			l.secrets = append(l.secrets, v.Value)
			if !usualName().MatchString(v.Name) {
				l.secrets = append(l.secrets, v.Name)
				l.unusual = append(l.unusual, v.Name)
			}
		}
	} else if hasLines(secretName, prefix, l.environ[secretName]) {
		return nil, problem.New(api.Invalid, "%s is read only on GitHub, because other services cannot mask its lines", secretName).
			WithHint("store each of its values as a masked variable %sNAME, and delete %s", prefix, secretName)
	}
	for _, source := range slices.Sorted(maps.Keys(l.environ)) {
		value := l.environ[source]
		if l.onGitHub && (source == secretName || value == "") { // a workflow passes a missing variable as an empty one
			continue
		}
		if name, found := strings.CutPrefix(source, prefix); found && name != "" {
			group = append(group, Variable{Name: name, Value: value, Source: source})
			if quotedValue().MatchString(value) {
				l.Warnings = append(l.Warnings, "the value of "+source+" is in quotes, which are part of it; remove them unless they belong to the value")
			}
		}
	}
	for _, v := range group {
		l.addSecretInput(v)
	}
	return group, nil
}

// hasLines reports whether a GitLab variable holds NAME=VALUE lines, the form meant for GitHub. A name with the login's
// prefix, such as DEV_PLAN_ENV, may just set the variable ENV, so its value must look like assignments.
func hasLines(name, prefix, value string) bool {
	if strings.HasPrefix(name, prefix) {
		return assignments().MatchString(value)
	}
	return strings.TrimSpace(value) != ""
}

// addSecretInput records a secret TF_VAR_ variable, and treats the parts of its value, such as the strings in a map, as
// secrets too. A part that is also the value of a non-secret variable is exempt.
func (l *Login) addSecretInput(v Variable) {
	if !strings.HasPrefix(v.Name, rootmodule.EnvPrefix) {
		return
	}
	l.inputs = append(l.inputs, v.Name)
	for _, member := range Members(v.Value) {
		if !slices.ContainsFunc(l.plain, func(plain Variable) bool { return plain.Value == member }) {
			l.secrets = append(l.secrets, member)
		}
	}
}

// SecretInputs returns the names of the TF_VAR_ variables that are stored as secrets, separated by spaces.
func (l *Login) SecretInputs() string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(l.inputs))), " ")
}

// Describe lists the names of the exported variables for a job's log. Names that may really be part of a secret value
// are counted instead of shown.
func (l *Login) Describe() string {
	shown := slices.DeleteFunc(l.Names(), func(name string) bool { return slices.Contains(l.unusual, name) })
	if hidden := len(l.exported) - len(shown); hidden > 0 {
		shown = append(shown, fmt.Sprintf("%d whose name is unusual and may be part of a secret", hidden))
	}
	if len(shown) == 0 {
		return "none"
	}
	return strings.Join(shown, ", ")
}

// OnGitHub reports whether the job runs in GitHub Actions, or in a service that imitates it.
func (l *Login) OnGitHub() bool { return l.onGitHub }

// Set exports a value, which must not be a secret.
func (l *Login) Set(name, value string) { l.exported[name] = Variable{Name: name, Value: value} }

// PlainLines returns the plain variables as NAME=VALUE lines.
func (l *Login) PlainLines() string {
	var lines []string
	for _, v := range l.plain {
		lines = append(lines, v.Name+"="+v.Value)
	}
	return strings.Join(lines, "\n")
}

// Names returns the sorted names of the exported variables.
func (l *Login) Names() []string { return slices.Sorted(maps.Keys(l.exported)) }

// lookUp returns the value that a variable has after the login.
func (l *Login) lookUp(name string) string {
	if v, found := l.exported[name]; found {
		return v.Value
	}
	return l.environ[name]
}
