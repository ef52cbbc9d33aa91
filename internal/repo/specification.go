package repo

import (
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// specification matches the package clause of a CUE specification.
var specification = lazy.Regexp(`(?m)^\s*package\s+estate\b`)

// outsideSpecification refuses a CUE policy, in the directory home, among the files of a specification:
// it would be part of the configuration that it checks (docs/concepts/policy.md#unsupported-cue). This
// applies to any stack, however the policy was selected.
func outsideSpecification(src policy.Source, home string) error {
	if src.Language != api.CUE {
		return nil
	}
	seen := map[string]bool{}
	for _, f := range src.Files {
		dir := filepath.Join(home, filepath.Dir(filepath.FromSlash(f.Name)))
		if !seen[dir] && isSpecification(dir) {
			return problem.New(api.Invalid, "policy %s sits in the root directory, whose .cue files are the specification; keep policies outside it", src.Path)
		}
		seen[dir] = true
	}
	return nil
}

// isSpecification reports whether the CUE files directly in dir are a specification.
func isSpecification(dir string) bool {
	// The caller has already read the directory, so the error is ignored. A glob would misread brackets in dir.
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".cue" {
			continue
		}
		if data, err := readAtMost(filepath.Join(dir, e.Name()), maxPolicyBytes); err == nil && specification().Match(data) {
			return true
		}
	}
	return false
}
