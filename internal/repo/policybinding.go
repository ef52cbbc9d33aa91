package repo

import (
	"fmt"
	"path"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PolicySets returns the policy sets for the stack at place, which is slash-separated and relative to
// the root: the outermost assize.yaml's first, the governing one's last
// (docs/reference/configuration.md#policies).
func (c Config) PolicySets(stackDir string) (policySets []settings.PolicySet) {
	for _, file := range c.governingConfigs() {
		policySets = append(policySets, file.Settings.PolicySet(file.rootFrom(c), path.Join(c.rootFrom(file), stackDir)))
	}
	return policySets
}

// StackPolicySets is [Config.PolicySets] without the checks of other instances.
func (c Config) StackPolicySets(k stack.Key) (policySets []settings.PolicySet) {
	for _, file := range c.governingConfigs() {
		own := stack.Key{Path: path.Join(c.rootFrom(file), k.Path), Instance: k.Instance}
		policySets = append(policySets, file.Settings.WithChecksOf(own).PolicySet(file.rootFrom(c), own.Path))
	}
	return policySets
}

// Listed returns how many policies the configuration lists, whether they bind or not.
func (c Config) Listed() (n int) {
	for _, file := range c.governingConfigs() {
		n += len(file.Settings.Policies)
	}
	return n
}

// Policy reads a policy of one of the policy sets.
func (c Config) Policy(p settings.Policy) (policy.Source, error) {
	src, err := ReadPolicy(c.Root, p.Path)
	if err != nil {
		return src, err
	}
	src.Enforcement = p.Enforcement
	opts, err := PolicyOptions{
		Namespaces: p.Namespaces, AllNamespaces: p.AllNamespaces, InputShape: p.InputShape, BuiltinErrors: p.BuiltinErrors,
	}.RegoOptions(c.Root)
	if err == nil {
		opts.Data, err = readDocuments(c.Root, p.Data)
	}
	if err == nil {
		opts.Facts, err = readDocuments(c.Root, p.Facts)
	}
	if err != nil {
		return src, fmt.Errorf("policy %s: %w", p.Path, err)
	}
	if src.Language != api.Rego && !opts.IsZero() {
		return src, problem.New(api.Invalid, "policy %s is a %s policy, but its entry in %s has Rego settings", p.Path, src.Language, ConfigName).
			WithHint("remove data, facts, namespaces, all_namespaces, input_shape and builtin_errors from the entry")
	}
	return src.WithRego(opts)
}

// governingConfigs returns the configurations whose policies bind: the outermost first.
func (c Config) governingConfigs() []Config { return append(c.Outer[:len(c.Outer):len(c.Outer)], c) }

// rootFrom returns the slash-separated path to c's root from that of another configuration in the same
// chain, or "" if they are equal.
func (c Config) rootFrom(other Config) string {
	rel, err := filepath.Rel(other.Root, c.Root)
	if err != nil || rel == "." { // both roots are absolute, so a relative path exists
		return ""
	}
	return filepath.ToSlash(rel)
}
