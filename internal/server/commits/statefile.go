package commits

import (
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

func (r *selector) hasCommittedState(s stack.State) bool {
	name := hosted.StateFile(s)
	if !filepath.IsLocal(name) {
		return false
	}
	info, err := os.Lstat(filepath.Join(r.head.Config.Root, name))
	return err == nil && info.Size() > 0
}

// noteCommittedStates warns about local states in Git, which the server never updates.
func (r *selector) noteCommittedStates() {
	var files []string
	for _, m := range r.drafts {
		if name := hosted.StateFile(m.State); r.hasCommittedState(m.State) {
			files = append(files, name)
			m.CommitsState = r.Open && r.head.Changed(name)
		}
	}
	if len(files) > 0 {
		r.out.Warnings = append(r.out.Warnings, "committed state is used only until the stack's first apply here, and is never updated: "+
			stack.Abbreviate(files, 10)+"; after that apply, remove it from Git and read the state with assize state pull")
	}
}
