package repo

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/except"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PolicyOptions select policies and configure Rego. If they name no policy, the
// policies in assize.yaml apply.
type PolicyOptions struct {
	BaseDir string // the directory that relative paths start from; "" means the stack's directory
	// Trusted is another checkout's configuration, whose policies, exceptions and checks replace the stack's own.
	Trusted *Config

	Rules, Rego, CUE, Any []string
	Exceptions            []string
	Added                 []string // policies evaluated in addition to those named above, or to those in assize.yaml

	Namespaces, Data []string
	AllNamespaces    bool
	InputShape       string
	Facts            []string
	BuiltinErrors    string
	Combine          bool
}

// Explicit reports whether o names a policy that replaces those in assize.yaml.
func (o PolicyOptions) Explicit() bool { return len(o.Any)+len(o.Rules)+len(o.Rego)+len(o.CUE) > 0 }

// LoadPolicies reads the policies and exceptions for the stack in dir. An
// unreadable file named in o is not an error yet: it gets an errored verdict.
// The caller sets Engines and Now on the result.
func LoadPolicies(dir string, o PolicyOptions) (set.Set, error) {
	base := cmp.Or(o.BaseDir, dir)
	s := set.Set{StackPath: ".", EmptyReason: "no policy was named", Exceptions: o.ReadExceptions(base)}
	for i := range s.Exceptions {
		s.Exceptions[i].Stack = PathInCheckout(dir)
	}
	rego, err := o.RegoOptions(base)
	if err != nil {
		return s, err
	}
	if s.Warnings, err = CheckPatterns(lintExplicitPatterns(dir, s.Exceptions)); err != nil {
		return s, err
	}
	named := s.Exceptions
	switch {
	case o.Explicit():
		s.Policies, err = o.readPolicies(base, named)
	case o.Trusted != nil:
		err = o.Trusted.addPoliciesFor(dir, &s)
	default:
		err = loadConfigured(dir, &s)
	}
	if err != nil {
		return s, err
	}
	added, err := o.readAdded(base, named)
	if err != nil {
		return s, err
	}
	s.Policies = append(s.Policies, added...)
	for i, p := range s.Policies {
		if p.Err != nil {
			continue
		}
		if src, err := p.Source.WithRego(rego); err != nil {
			s.Policies[i].Err = err
		} else {
			s.Policies[i].Source = src
		}
	}
	return s, nil
}

func (o PolicyOptions) readPolicies(dir string, exceptions []except.File) (out []set.Policy, err error) {
	for _, group := range []struct {
		lang  api.Language
		paths []string
	}{{"", o.Any}, {api.Rules, o.Rules}, {api.Rego, o.Rego}, {api.CUE, o.CUE}} {
		for _, path := range SplitPaths(dir, group.paths) {
			src, err := ReadPolicyAs(dir, path, group.lang)
			if path == "" {
				return nil, err // an empty path is a usage error: there is no policy to give a verdict for
			}
			if err != nil {
				src = policy.Source{Path: path, Language: group.lang}
			}
			out = append(out, set.Policy{Source: withoutFiles(src, dir, o.Exceptions...), Err: err, Exceptions: exceptions})
		}
	}
	return out, nil
}

// addedOrigin is the origin of policies that are added from outside assize.yaml. A separate origin keeps their Rego
// from being compiled together with the repository's own, which could weaken them.
const addedOrigin = -1

// readAdded reads the policies in [PolicyOptions.Added]. The exceptions of an assize.yaml do not apply to them.
func (o PolicyOptions) readAdded(dir string, exceptions []except.File) ([]set.Policy, error) {
	added, err := PolicyOptions{Any: o.Added, Exceptions: o.Exceptions}.readPolicies(dir, exceptions)
	for i := range added {
		added[i].Origin = addedOrigin
	}
	return added, err
}

// loadConfigured adds the policies from assize.yaml that apply to the stack in dir.
// Exceptions already in s apply to all of them. Those from an assize.yaml apply only
// to its own policies, so a directory cannot weaken an outer file's
// (docs/reference/exceptions.md#scope).
func loadConfigured(dir string, s *set.Set) error {
	cfg, ok, err := FindConfig(dir)
	if err != nil || !ok {
		return err
	}
	if s.StackPath, err = cfg.RelativeDir(dir); err != nil {
		return err
	}
	cfg.explainUnmatched(s)
	warnings, err := CheckPatterns(cfg.PatternProblems(s.StackPath))
	s.Warnings = append(s.Warnings, warnings...)
	if err != nil {
		return err
	}
	return cfg.AddPolicies(s)
}

// addPoliciesFor adds the policies for a stack of another checkout.
func (c Config) addPoliciesFor(dir string, s *set.Set) error {
	path, err := filepath.Rel(PathInCheckout(c.Root), PathInCheckout(dir))
	if err != nil {
		return err
	}
	s.StackPath = filepath.ToSlash(path)
	c.explainUnmatched(s)
	return c.AddPolicies(s)
}

// AddPolicies adds the configured policies and checks for s.StackPath, which need not exist.
func (c Config) AddPolicies(s *set.Set) error {
	explicit := s.Exceptions
	for origin, policySet := range c.PolicySets(s.StackPath) {
		exceptions := explicit
		dir := filepath.ToSlash(filepath.Join(c.rootFrom(c.governingConfigs()[origin]), s.StackPath))
		if file := policySet.Exceptions.Value; len(explicit) == 0 && file != "" {
			exceptions = []except.File{readExceptions(c.Root, file).About(policySet.Dir)}
			exceptions[0].Stack = dir
			s.Exceptions = append(s.Exceptions, exceptions...)
		}
		for _, p := range policySet.Policies {
			src, err := c.Policy(p)
			if err != nil {
				return err
			}
			src = withoutFiles(src, c.Root, policySet.Exceptions.Value)
			s.Policies = append(s.Policies, set.Policy{Source: src, Exceptions: exceptions, Origin: origin})
		}
		for _, check := range policySet.Checks {
			covers := func(instance string) bool { return check.Covers(stack.Key{Path: dir, Instance: instance}) }
			s.Checks = append(s.Checks, set.Policy{Source: checkSource(check), Exceptions: exceptions, Origin: origin, Covers: covers})
		}
	}
	return nil
}

// PolicyWithoutExceptions is [Config.Policy] without the exceptions file, which may be in the policy's directory.
func (c Config) PolicyWithoutExceptions(p settings.Policy) (policy.Source, error) {
	src, err := c.Policy(p)
	return withoutFiles(src, c.Root, c.Settings.Exceptions.Value), err
}

// withoutFiles removes exception files from a policy directory that contains them.
func withoutFiles(src policy.Source, dir string, paths ...string) policy.Source {
	kept := slices.DeleteFunc(slices.Clone(src.Files), func(f policy.File) bool {
		return slices.ContainsFunc(paths, func(p string) bool { return resolvePath(dir, p) == filepath.Join(resolvePath(dir, src.Path), f.Name) })
	})
	if len(kept) > 0 {
		src.Files = kept
	}
	return src
}

// explainUnmatched sets the reason to show if no listed policy applies.
func (c Config) explainUnmatched(s *set.Set) {
	n := c.Listed()
	if n == 0 {
		return
	}
	lists := ConfigName + " lists"
	if len(c.Outer) > 0 {
		lists = fmt.Sprintf("%s and %s above it list", ConfigName, problem.Count(len(c.Outer), "other", "others"))
	}
	s.EmptyReason = fmt.Sprintf("%s %s, and none applies to the stack %s", lists, problem.Count(n, "policy", "policies"), s.StackPath)
}

// ReadExceptions reads the exception files that o names, relative to dir.
func (o PolicyOptions) ReadExceptions(dir string) (out []except.File) {
	for _, path := range o.Exceptions {
		out = append(out, readExceptions(dir, path))
	}
	return out
}

func readExceptions(dir, path string) except.File {
	data, err := ReadFile(dir, path)
	if err != nil {
		return except.Missing(path, err)
	}
	return except.Load(path, data)
}

// RegoOptions validates the Rego settings and reads the data files, relative to dir.
func (o PolicyOptions) RegoOptions(dir string) (policy.RegoOptions, error) {
	opts := policy.RegoOptions{AllNamespaces: o.AllNamespaces}
	opts.BuiltinErrors, opts.Combine = o.BuiltinErrors, o.Combine
	for _, names := range o.Namespaces {
		opts.Namespaces = append(opts.Namespaces, strings.Split(names, ",")...)
	}
	switch o.InputShape {
	case "auto", "":
	case "root", "plan", "tfplan", "terraform":
		opts.InputShape = o.InputShape
	default:
		return opts, problem.New(api.Invalid, "invalid --input-shape %s: must be auto, root, plan, tfplan or terraform", o.InputShape)
	}
	if !slices.Contains([]string{"", "error", policy.BuiltinErrorsWarn}, o.BuiltinErrors) {
		return opts, problem.New(api.Invalid, "invalid --builtin-errors %s: must be error or warn", o.BuiltinErrors)
	}
	var err error
	if opts.Data, err = readDocuments(dir, o.Data); err != nil {
		return opts, fmt.Errorf("--data: %w", err)
	}
	if opts.Facts, err = readDocuments(dir, o.Facts); err != nil {
		return opts, fmt.Errorf("--facts: %w", err)
	}
	return opts, nil
}

func readDocuments(dir string, paths []string) (all []policy.File, err error) {
	for _, path := range SplitPaths(dir, paths) {
		files, err := ReadData(dir, path)
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

// SplitPaths expands conftest's comma-separated lists, unless a file has that name.
func SplitPaths(dir string, paths []string) (split []string) {
	for _, path := range paths {
		if _, err := os.Lstat(resolvePath(dir, path)); err == nil {
			split = append(split, path)
		} else {
			split = append(split, strings.Split(path, ",")...)
		}
	}
	return split
}
