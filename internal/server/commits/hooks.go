package commits

import (
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// trustedHooks returns the default branch's hooks if the hooks.source setting makes them replace a commit's own hooks.
// Otherwise it returns nil.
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

// hookWarnings warns if the hooks in a work tree differ from the trusted hooks, which run in their place.
func hookWarnings(trusted *git.Overlay, tree string) []string {
	if trusted == nil {
		return nil
	}
	if own, _ := git.ReadOverlay(tree, stack.HooksDir); reflect.DeepEqual(own, trusted) { // unreadable hooks count as different
		return nil
	}
	return []string{stack.HooksDir + " differs from the default branch, whose hooks are used (hooks.source)"}
}

// changesHooks reports whether the change can alter what a hook does. The scan does not know which files a hook runs.
func (r *selector) changesHooks() bool {
	_, absent := os.Lstat(filepath.Join(r.HeadDir, stack.HooksDir))
	return slices.ContainsFunc(r.head.ChangedPaths(), func(name string) bool {
		isHook := strings.HasPrefix(name+"/", path.Dir(stack.HooksDir)+"/")
		mayBeScript := !tfconfig.IsNative(name) && !slices.Contains([]string{".md", ".tfvars"}, path.Ext(name))
		return isHook || (absent == nil && mayBeScript)
	})
}
