package ci

import (
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/ci/login"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/redact"
)

// PlainVariable holds the NAME=VALUE lines of the variables that a pipeline has exported as no secrets.
const PlainVariable = "ASSIZE_PLAIN_VARIABLES"

// MaskedVariable holds the names of the TF_VAR_ variables that a pipeline has exported from secrets. Its own
// name must not look like that of a secret, or messages would mask these names.
const MaskedVariable = "ASSIZE_MASKED_VARIABLES"

// Variables are the TF_VAR_ values of a job. A CI service masks only its logs, and does not tell a job
// which variables are secrets.
type Variables struct {
	names      []string            // the names of the input variables that are not empty
	values     map[string]string   // the values that are long enough to mask, by input variable
	plainLines string              // the lines of [PlainVariable], each between line feeds
	members    map[string][]string // the parts of the values that [MaskedVariable] names, by input variable
}

// ReadVariables returns the variables in a job's environment.
func ReadVariables(environ []string) Variables {
	v := Variables{values: map[string]string{}, members: map[string][]string{}}
	var masked []string
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if name == PlainVariable {
			v.plainLines = "\n" + strings.ReplaceAll(value+"\n", "\r\n", "\n")
		}
		if name == MaskedVariable {
			masked = strings.Fields(value)
		}
		input, found := strings.CutPrefix(name, rootmodule.EnvPrefix)
		if found && value != "" { // a workflow passes a missing secret as an empty value
			v.names = append(v.names, input)
		}
		if found && len(value) >= login.MaskedMin {
			v.values[input] = value
		}
	}
	for input, value := range v.values {
		if slices.Contains(masked, rootmodule.EnvPrefix+input) {
			v.members[input] = login.Members(value)
		}
	}
	return v
}

// Names returns the sorted names of the input variables that the job sets.
func (v Variables) Names() []string { return slices.Sorted(slices.Values(v.names)) }

// ListStored returns the sorted names of the variables that a module's plan stores. An ephemeral one
// may differ between a plan and its apply.
func ListStored(m *rootmodule.Module) []string {
	names := slices.Sorted(maps.Keys(m.Variables))
	return slices.DeleteFunc(names, func(name string) bool { return m.Variables[name].Ephemeral })
}

// PossibleSecrets returns the values of all input variables, and the parts of those that are stored as secrets.
// Comments and reports omit all of them until the configuration shows which are not secret.
func (v Variables) PossibleSecrets() secret.Catalog {
	texts := slices.Collect(maps.Values(v.values))
	for _, members := range v.members {
		texts = append(texts, members...)
	}
	slices.Sort(texts)
	return secret.Given(texts...)
}

// ExceptPlain returns the catalog without the values that only non-secret variables hold. It decides once for all
// modules, because a value can reach the plans of other stacks through outputs.
func (v Variables) ExceptPlain(possible secret.Catalog, modules iter.Seq[*rootmodule.Module]) secret.Catalog {
	if len(v.values) == 0 {
		return possible
	}
	declaredPublic, declaredSecret := map[string]bool{}, map[string]bool{}
	for m := range modules {
		for name, variable := range m.Variables {
			declaredPublic[name] = declaredPublic[name] || variable.Public
			declaredSecret[name] = declaredSecret[name] || variable.Sensitive || variable.Ephemeral
		}
	}

	plain, hidden := map[string]bool{}, map[string]bool{}
	plainMembers, hiddenMembers := map[string]bool{}, map[string]bool{}
	for name, value := range v.values {
		members := hiddenMembers
		// Match the value as well as the name, because a secret of the same name replaces a plain variable.
		isListed := strings.Contains(v.plainLines, "\n"+rootmodule.EnvPrefix+name+"="+value+"\n")
		if (isListed || declaredPublic[name]) && !declaredSecret[name] && !isCredential(name, value) {
			plain[value] = true
			members = plainMembers
		} else {
			hidden[value] = true
		}
		for _, member := range v.members[name] {
			members[member] = true
		}
	}
	return possible.Except(func(text string) bool {
		isPlain := plain[text] || plainMembers[text] && !hiddenMembers[text]
		return isPlain && !hidden[text]
	})
}

// StoredSecrets returns the values in withheld that `assize ci login` has exported from the CI service's secrets, and
// their parts, such as the strings in a map. Assize masks them in the job's log itself, because GitLab masks only whole
// values of one word.
func (v Variables) StoredSecrets(withheld secret.Catalog) []string {
	stored := map[string]bool{}
	for name, members := range v.members {
		stored[v.values[name]] = true
		for _, member := range members {
			stored[member] = true
		}
	}
	return slices.DeleteFunc(withheld.Texts(), func(text string) bool { return !stored[text] })
}

// isCredential reports whether a variable is named as a credential, or spells one out.
func isCredential(name, value string) bool {
	return redact.Attribute.IsSecret(name) || strings.Contains(value, "PRIVATE KEY-----") || secret.AssignsCredential(value)
}

// RootModules reads the root module of each stack. For a Terragrunt unit, it also reads the unit's source module, if
// the source is local.
func RootModules(r *repo.Repository) iter.Seq[*rootmodule.Module] {
	return func(yield func(*rootmodule.Module) bool) {
		seen := map[[2]string]bool{}
		for _, s := range r.Scan.Stacks {
			dirs := []string{s.Key.Path}
			for _, call := range s.Calls {
				if s.Unit != "" && call.Name == "source" && call.Kind == stack.LocalModule {
					dirs = append(dirs, call.Key)
				}
			}
			for _, dir := range dirs {
				id := [2]string{dir, s.Tool}
				if !seen[id] && !yield(rootmodule.Load(filepath.Join(r.Config.Root, filepath.FromSlash(dir)), s.Tool)) {
					return
				}
				seen[id] = true
			}
		}
	}
}

// ExceptStackNames drops the values that name a stack's directory or instance. A comment shows these
// anyway, and its hints need them.
func ExceptStackNames(possible secret.Catalog, keys []string) secret.Catalog {
	names := map[string]bool{}
	for _, key := range keys {
		for name := range strings.FieldsFuncSeq(key, func(r rune) bool { return r == '/' || r == ':' }) {
			names[name] = true
		}
	}
	return possible.Except(func(value string) bool { return names[value] }).Keeping(keys)
}

// A SecretSearch collects the possible secrets that occur in a job's plans. Only those may be listed in the plan file,
// which contains them anyway; it must not gain others, such as the value of an ephemeral variable. It is safe for
// concurrent use.
type SecretSearch struct {
	mu      sync.Mutex
	missing []string
	found   []string
}

// NewSecretSearch returns a search that has found none of the possible secrets yet.
func NewSecretSearch(possible secret.Catalog) *SecretSearch {
	return &SecretSearch{missing: possible.Texts()}
}

// ScanPlan searches a plan's JSON for the secret values that have not been found in an earlier plan.
func (s *SecretSearch) ScanPlan(planJSON []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.missing) == 0 {
		return
	}

	text := string(planJSON)
	var missing []string
	for _, value := range s.missing {
		if secret.Given(value).ForMessage()(text) == text {
			missing = append(missing, value)
		} else {
			s.found = append(s.found, value)
		}
	}
	s.missing = missing
}

// Found returns the values found so far, in sorted order.
func (s *SecretSearch) Found() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(s.found)))
}
