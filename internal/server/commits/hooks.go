package commits

import (
	"reflect"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/stack"
)

// trustedHooks returns the default branch's hooks if they replace those of a commit, or nil.
func (m *mirror) trustedHooks() (*git.Overlay, error) {
	if m.base.Settings.HooksSource.Value != "default_branch" {
		return nil, nil
	}
	hooks, err := git.ReadOverlay(m.baseDir, stack.HooksDir)
	if err != nil {
		return nil, onDefaultBranch(err)
	}
	return hooks, nil
}

// hookWarnings warns if the hooks in a work tree are not those that run.
func hookWarnings(trusted *git.Overlay, tree string) []string {
	if trusted == nil {
		return nil
	}
	if own, _ := git.ReadOverlay(tree, stack.HooksDir); reflect.DeepEqual(own, trusted) { // unreadable ones differ too
		return nil
	}
	return []string{stack.HooksDir + " differs from the default branch, whose hooks are used (hooks.source)"}
}
