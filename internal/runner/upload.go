package runner

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
)

// ReadOutside returns a read of the initialised configuration whose relative path leaves
// root, or nil. Its path is relative to the stack's directory.
// A read of one of the edited files, which are in the working directory, counts too.
func (s *Stack) ReadOutside(root string, edited ...string) (*scan.FileInput, error) {
	workspace, err := s.Session.Workspace()
	if err != nil {
		return nil, err
	}
	m := s.Module()
	inputs, dirs, err := s.scanInputs(workspace, m.WithDefaults(m.Resolve(s.Session.Tool.Variables(), s.Session.Variables)))
	available := append(slices.Collect(maps.Values(dirs)), root) // an installed module can be a link
	for _, in := range inputs {
		readsOneFile := in.Pattern == "" && !in.Guessed && !in.Mentioned
		readsEdited := readsOneFile && filepath.Dir(in.Path) == disk.RealPath(s.Session.Dir) && slices.Contains(edited, filepath.Base(in.Path))
		if readsEdited || (in.Relative && !slices.ContainsFunc(available, func(dir string) bool { return disk.IsInside(dir, in.Path) })) {
			in.Path, err = filepath.Rel(disk.RealPath(s.Session.Dir), in.Path)
			return &in, err
		}
	}
	return nil, err
}
