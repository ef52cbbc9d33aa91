package runner

import (
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// DiffHiddenCode returns the source edits behind documents, such as IAM policies, whose values are unknown in the stack's
// new plan. root is the directory of the repository. readPlan is called only if the code of such a document has changed.
func (s *Stack) DiffHiddenCode(root string, former codeedit.Former, readPlan func() (*plan.Plan, error)) ([]codeedit.Diff, error) {
	if len(former) == 0 {
		return nil, nil
	}
	code, closeCode, err := s.openCode(root)
	if err != nil {
		return nil, err
	}
	defer closeCode()
	edits := codeedit.Find(code, former)
	if len(edits) == 0 {
		return nil, nil
	}

	p, err := readPlan()
	if err != nil {
		return nil, err
	}
	return codeedit.Show(edits, p, s.Console.Recorder.Secrets().Text), nil
}

// openCode returns the configuration that was planned, which can read the files of the repository at root until closeCode is called.
func (s *Stack) openCode(root string) (code codeedit.Stack, closeCode func() error, _ error) {
	modules, err := s.Work.InstalledModules()
	if err != nil {
		return code, nil, err
	}
	sources, err := s.Work.Sources()
	if err != nil {
		return code, nil, err
	}
	files, err := os.OpenRoot(root) // a link must not lead to a file outside the repository
	if err != nil {
		return code, nil, err
	}

	fromRoot := diagnostic.Relative(root, s.Work.ToolDir())
	dirs := map[string]string{}
	for _, m := range modules {
		if !m.Downloaded {
			dirs[m.Key] = fromRoot(m.Dir)
		}
	}
	isVarFile := func(name string) bool {
		isNamed := slices.ContainsFunc(s.Work.VarFiles(), func(file string) bool { return fromRoot(file) == name })
		return isNamed || path.Dir(name) == dirs[""] && tfconfig.IsAutoVarFile(path.Base(name))
	}
	read := func(name string) []byte {
		if info, err := files.Stat(filepath.FromSlash(name)); err != nil || !info.Mode().IsRegular() {
			return nil
		}
		content, _ := files.ReadFile(filepath.FromSlash(name)) // an unreadable file shows as deleted
		return content
	}
	return codeedit.Stack{Sources: sources, Dirs: dirs, Read: read, IsVarFile: isVarFile}, files.Close, nil
}
