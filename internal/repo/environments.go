package repo

import (
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// Environments returns the environments that have a stack: in the order of assize.yaml if it lists them, or else sorted.
func (r *Repository) Environments() (names []string) {
	for _, s := range r.Scan.Stacks {
		if s.Stage.Fault == "" {
			names = append(names, s.Environment)
		}
	}
	names = sortedSet(names)
	root := r.Config.Settings
	slices.SortStableFunc(names, func(a, b string) int { return root.StagePosition(a) - root.StagePosition(b) })
	return names
}

// FilterEnvironments returns a test for the keys of the stacks in some environments, or in any if names is empty.
// An environment that no stack has is an error.
func (r *Repository) FilterEnvironments(names []string) (func(key string) bool, error) {
	if len(names) == 0 {
		return func(string) bool { return true }, nil
	}
	known := r.Environments()
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, problem.New(api.NotFound, "no stack has the environment %q%s", strict.Cut(name), strict.Near(name, known)).
				WithHint("%s", describeEnvironments(known))
		}
	}
	selected := map[string]bool{}
	for _, s := range r.Scan.Stacks {
		selected[s.Key.String()] = s.Stage.Fault == "" && slices.Contains(names, s.Environment)
	}
	return func(key string) bool { return selected[key] }, nil
}

func describeEnvironments(known []string) string {
	if len(known) == 0 || slices.Equal(known, []string{settings.DefaultEnvironment}) {
		return "list the environments and their stacks in " + ConfigName + " (docs/guides/environments.md)"
	}
	return "the environments are " + stack.Abbreviate(known, 10)
}

// lintEnvironments returns a warning for each stack without an environment, and for each environment that the
// settings or the exceptions name, but that no stack has.
func (r *Repository) lintEnvironments() (warnings []string) {
	var unplaced []string
	for _, s := range r.Scan.Stacks {
		if s.Stage.Fault != "" {
			unplaced = append(unplaced, s.Key.String())
		}
	}
	if len(unplaced) > 0 {
		warnings = append(warnings, fmt.Sprintf("%s cannot be planned until the stacks of exactly one entry of environments in %s match it", abbreviateNames(unplaced), ConfigName))
	}
	if len(r.Scan.Problems) > 0 { // a stack that cannot be read may have any environment
		return warnings
	}

	known := r.Environments()
	lint := func(setting string, globs ...string) {
		for _, glob := range globs {
			if !slices.ContainsFunc(known, plan.NewGlob(glob).Match) {
				warnings = append(warnings, fmt.Sprintf("%s: no stack has the environment %q%s", setting, strict.Cut(glob), strict.Near(glob, known)))
			}
		}
	}
	root := r.Config.Settings
	for _, s := range root.Stages {
		lint(s.Name.At.String(), s.Name.Value)
	}
	for _, rule := range root.ApprovalRules.Value {
		lint(ConfigName+": approval rule "+rule.ID, rule.Stack["environment"]...)
	}
	if len(root.Stages) > 0 {
		for _, p := range root.Policies {
			for _, selector := range r.Config.listRuleEnvironments(p.Path) {
				lint(fmt.Sprintf("%s:%d", selector.At.File, selector.At.Line), selector.Value)
			}
		}
	}
	// Read the exceptions only from inside the checkout, because a server scans the settings of pull requests.
	name := path.Clean(root.Exceptions.Value)
	if _, err := relativeToRoot(r.Config.Root, resolvePath(r.Config.Root, name)); err == nil && name != "." {
		for _, e := range readExceptions(r.Config.Root, name).Entries {
			lint(e.At, e.Environments...)
		}
	}
	return warnings
}

// listRuleEnvironments returns the environments that the rules of a policy select. It ignores errors, which loading the policy reports.
func (c Config) listRuleEnvironments(policy string) (selectors []settings.Text) {
	names, _ := doublestar.Glob(os.DirFS(c.Root), settings.QuoteGlob(path.Clean(policy))+"/*.{json,yaml,yml}")
	if slices.Contains([]string{".json", ".yaml", ".yml"}, path.Ext(policy)) {
		names = append(names, policy)
	}
	field := func(n strict.Node, name string) (value strict.Node) {
		for _, m := range n.Members {
			if m.Key.Text == name {
				value = m.Value
			}
		}
		return value
	}
	for _, name := range names {
		data, _ := readSettings(resolvePath(c.Root, name), c.Root)
		root, _ := new(strict.Diagnostics).Read(name, data)
		for _, rule := range slices.Concat(root.Items, field(root, "rules").Items) {
			selector := field(field(rule, "stack"), "environment")
			for _, n := range append(selector.Items, selector) {
				if n.Text != "" {
					selectors = append(selectors, settings.Text{Value: n.Text, At: settings.Position{File: name, Line: n.Line}})
				}
			}
		}
	}
	return selectors
}

// LintPatterns returns the warnings about the selectors of stacks and environments in the settings, and the first
// [PatternProblem.Err].
func (r *Repository) LintPatterns(unseen UnseenFiles) (warnings []string, _ error) {
	warnings, err := CheckPatterns(r.PatternProblems(unseen))
	return append(warnings, r.lintEnvironments()...), err
}
