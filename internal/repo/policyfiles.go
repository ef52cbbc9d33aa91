package repo

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
)

// DefinesPolicies reports whether a file is assize.yaml, or one of the policies, data,
// exceptions and tests that it lists. name is relative to the root.
func (c Config) DefinesPolicies(name string) bool {
	if name == ConfigName || name == misnamed || name == c.settingsSource() {
		return true
	}
	// a stack can live in a policy's directory, but its files are not policy files
	if scan.Matters(name) && path.Ext(name) != ".cue" {
		return false
	}
	listed := []string{c.Settings.Exceptions.Value}
	for _, p := range c.Settings.Policies {
		stem := withoutExtension(path.Clean(p.Path))
		listed = slices.Concat(listed, []string{p.Path, stem + "_test"}, p.Data, p.Facts)
		for _, suffix := range policy.RegoTestSuffixes() {
			listed = append(listed, stem+suffix)
		}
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
