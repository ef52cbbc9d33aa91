package checkout

import (
	"path/filepath"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// BoundPaths returns the absolute paths of the files that a stack's saved plan reads, and of its
// downloaded modules if planning wrote into them. Another checkout needs them for the apply.
func (r *Rollout) BoundPaths(k stack.Key) (paths []string) {
	j, err := r.Driver.Open(r.Repository.Config, k, settings.Apply)
	if err != nil {
		return nil // a stack that cannot be opened has no plan
	}
	_, warrant, err := j.savedPreview()
	if err != nil {
		warrant, _ = r.savedWarrant(k) // a deferred stack has no warrant
	}

	for name := range warrant.Binding.Inputs {
		paths = append(paths, filepath.Join(j.Stack.Dir(), name))
	}
	if len(warrant.Binding.Generated) > 0 {
		paths = append(paths, filepath.Join(j.Stack.Session().DataDir(), "modules"))
	}
	return paths
}
