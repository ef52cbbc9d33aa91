package repo

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
)

// DefinesPolicies reports whether a file is assize.yaml, or one of the policies, data,
// exceptions and tests that it lists. name is relative to the root.
func (c Config) DefinesPolicies(name string) bool {
	if name == ConfigName || name == misnamed || name == c.settingsSource() {
		return true
	}
	return slices.ContainsFunc(c.Settings.Policies, func(p settings.Policy) bool {
		stem := withoutExtension(path.Clean(p.Path))
		tests := []string{stem + "_test"}
		for _, suffix := range policy.RegoTestSuffixes() {
			tests = append(tests, stem+suffix)
		}
		return isPolicyFile(name, slices.Concat([]string{p.Path}, p.Data, p.Facts, tests))
	}) || isPolicyFile(name, []string{c.Settings.Exceptions.Value})
}

// ListEditedPolicies returns the policies whose code, data or exceptions are among the changed files.
func (c Config) ListEditedPolicies(changed []string) (edited []settings.Policy) {
	for _, p := range c.Settings.Policies {
		sources := slices.Concat([]string{p.Path, c.Settings.Exceptions.Value}, p.Data, p.Facts)
		if slices.ContainsFunc(changed, func(name string) bool { return isPolicyFile(name, sources) }) {
			edited = append(edited, p)
		}
	}
	return edited
}

// isPolicyFile reports whether a changed path belongs to one of the files and directories that a policy lists.
func isPolicyFile(name string, listed []string) bool {
	// a stack can live in a policy's directory, but its files are not policy files
	if scan.Matters(name) && path.Ext(name) != ".cue" {
		return false
	}
	return slices.ContainsFunc(listed, func(entry string) bool {
		switch clean := path.Clean(entry); {
		case entry == "":
			return false
		case clean == ".":
			return strings.HasSuffix(name, ".rego")
		default:
			return isInside(clean, name) || isInside(name, clean) // the changed path can be a submodule that contains the policy
		}
	})
}

// ChangedPaths returns what the last call of [Repository.Affected] found, including ignored paths.
func (r *Repository) ChangedPaths() []string { return r.paths }

// MissingPaths returns the files in which commit has changes that the checkout lacks.
func (r *Repository) MissingPaths(ctx context.Context, commit string) ([]string, error) {
	missing, err := r.checkout.Missing(ctx, commit, git.Event{})
	return missing.Paths, err
}
