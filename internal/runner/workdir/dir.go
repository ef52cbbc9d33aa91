// Package workdir describes the directory in which the tool runs for a stack: its paths, and the modules,
// backend and workspace that init has recorded there. Every part of a runner.Stack builds on it.
package workdir

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Dir is the working directory of one stack or instance. Only Session is required.
type Dir struct {
	// Session returns a session with the stack's present tool, environment, variables and mask.
	// The result does not follow later changes, so call Session again for each command.
	Session func() tofu.Session

	Root     string // the directory of assize.yaml, or the top of the checkout; "" without settings
	Settings settings.Effective
	Mode     settings.Mode
	Revision *Revision // set in a remote run; nil in a checkout, where Git knows the revision
	Private  string    // a directory that replaces the stack's .assize, or ""

	PlanOwner stack.PlanOwner

	Step       func(doing string) // receives the current activity
	UnitSource func() string      // returns the directory of a unit's local module, or ""; a unit requires it

	// unitDir and specDir are the stack's own directory if it is a Terragrunt unit or a CUE
	// specification, for which the tool runs elsewhere. At most one of them is set.
	unitDir, specDir string

	toolDir string         // the directory in which the tool runs now
	pulled  *tofu.Snapshot // the result of the last successful [Dir.PullState]
}

// Enter detects a Terragrunt unit or a CUE specification, and sets the directory in which the tool runs.
func (w *Dir) Enter() error {
	w.toolDir = filepath.Join(w.Root, filepath.FromSlash(w.Settings.Path))
	if w.detectUnit() {
		return nil
	}
	if !disk.IsDirectory(w.toolDir) {
		return problem.New(api.NotFound, "the stack %s has no directory %s", w.Key(), w.toolDir)
	}
	return w.detectSpecification()
}

// ToolDir returns the directory in which the tool runs now.
func (w *Dir) ToolDir() string { return w.toolDir }

// MoveTo makes later commands run in dir, such as the working directory that Terragrunt has chosen.
func (w *Dir) MoveTo(dir string) { w.toolDir = dir }

// Tool returns the stack's program, with the environment that a command would get now.
func (w *Dir) Tool() tofu.Tool { return w.Session().Tool() }

// A Revision is the commit and branch that a stack's files come from. Either can be "".
type Revision struct{ Commit, Branch string }

// Key returns the stack's key.
func (w *Dir) Key() string {
	return stack.Key{Path: cmp.Or(w.Settings.Path, "."), Instance: w.Settings.Instance}.String()
}

// ReportStep updates the progress line, if any.
func (w *Dir) ReportStep(doing string) {
	if w.Step != nil {
		w.Step(doing)
	}
}

// Own returns the directory of the stack's source files. For a Terragrunt unit or a CUE
// specification, the tool runs in another directory.
func (w *Dir) Own() string { return cmp.Or(w.unitDir, w.specDir, w.toolDir) }

// ResolvePath resolves a name against the tool's working directory.
func (w *Dir) ResolvePath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(w.toolDir, name)
}

// ResolveBackend returns a copy of a backend's configuration that means the same state in any directory.
func (w *Dir) ResolveBackend(kind string, config map[string]any) map[string]any {
	resolved := map[string]any{}
	maps.Copy(resolved, config)
	if kind == "local" {
		for key, fallback := range map[string]string{"path": "terraform.tfstate", "workspace_dir": "terraform.tfstate.d"} {
			value, _ := config[key].(string)
			resolved[key] = w.ResolvePath(cmp.Or(value, fallback))
		}
	}
	return resolved
}

// RelativePath returns a slash-separated path from the tool's working directory.
func (w *Dir) RelativePath(file string) string {
	if rel, err := filepath.Rel(w.toolDir, file); filepath.IsAbs(file) && err == nil {
		file = rel
	}
	return filepath.ToSlash(file)
}

// DisplayPath resolves a file name that the user gives relative to the stack's own
// directory. A name below .assize follows that directory if it was relocated.
func (w *Dir) DisplayPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	if below, ok := strings.CutPrefix(filepath.Clean(name), disk.PrivateName+string(filepath.Separator)); ok {
		return filepath.Join(w.PrivateDir(), below)
	}
	return filepath.Join(w.Own(), name)
}

// CheckoutRoot returns the top of the Git checkout, or else the directory of assize.yaml.
func (w *Dir) CheckoutRoot() string {
	return disk.GitTop(cmp.Or(w.Root, w.Own()))
}

// ListFiles names the files in a directory of the stack that match, sorted. Directories are excluded.
func (w *Dir) ListFiles(dir string, match func(name string) bool) ([]string, error) {
	entries, err := os.ReadDir(w.ResolvePath(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, disk.ReadError(dir, err)
	}
	var names []string
	for _, e := range entries {
		if match(e.Name()) && !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}
