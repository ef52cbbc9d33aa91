package runner

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/repo/scan"
)

// ReadOutside returns a read of the initialised configuration whose relative path leaves
// root, or nil. Its path is relative to the stack's directory.
func (s *Stack) ReadOutside(root string) (*scan.FileInput, error) {
	workspace, err := s.Session.Workspace()
	if err != nil {
		return nil, err
	}
	m := s.Module()
	inputs, dirs, err := s.scanInputs(workspace, m.WithDefaults(m.Resolve(s.Session.Tool.Variables(), s.Session.Variables)))
	available := append(slices.Collect(maps.Values(dirs)), root) // an installed module can be a link
	for _, in := range inputs {
		if in.Relative && !slices.ContainsFunc(available, func(dir string) bool { return within(dir, in.Path) }) {
			in.Path, err = filepath.Rel(realPath(s.Session.Dir), in.Path)
			return &in, err
		}
	}
	return nil, err
}
